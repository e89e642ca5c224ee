import { writeFile } from 'node:fs/promises';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { openCli } from '../cli/support/mandate-cli.ts';
import { until } from '../support/until.ts';
import { CALLS, createProject, FACT, JOB, listEffects, openTeam, startScriptedModel } from './world.ts';

const cli = await openCli();
afterAll(() => cli.remove());

const INPUT = ['--input', 'customer=anna'];

it('shows a plan with its facts without a server, and cancels the dry run at Ctrl-C', async () => {
  const model = await startScriptedModel();
  const project = await createProject(model.url);
  onTestFinished(() => model.close());
  onTestFinished(() => project.remove());
  const env = { MANDATE_CONFIG: project.config };
  const plan = () => cli.start(['plan', 'care.yaml', ...INPUT], env, project.locate('.'));
  model.calls = [CALLS.read, CALLS.allowed, CALLS.denied, CALLS.asked];

  const planned = await plan().ended();
  const [release, asked] = [model.hold(), model.asked];
  const interrupted = plan();
  await until('a model call', () => model.asked > asked);
  interrupted.kill('SIGINT');
  const { exitCode } = await interrupted.ended();
  release();

  expect(planned).toMatchObject({ exitCode: 0 });
  expect(planned.stdout).toMatch(new RegExp(`1\\. .*2\\. .*Tier: +${FACT}.*customers are kept.*ask for approval`, 's'));
  expect(exitCode).toBe(130);
  expect(await cli.json(['runs'], env)).toMatchObject([{ status: 'cancelled' }, { status: 'completed' }]);
  expect(listEffects(project)).toEqual([]);
});

it("plans on a team's server, by name for a starter and by file for an operator", async () => {
  const team = await openTeam();
  onTestFinished(() => team.close());
  const laptop = (person: 'sam' | 'olga') => ({ MANDATE_URL: team.url, MANDATE_TOKEN: team.tokens[person] });
  team.model.calls = [CALLS.asked];

  const byName = await cli.json(['plan', 'care', ...INPUT], laptop('sam'));
  const byFile = await cli.json(['plan', team.project.locate('care.yaml'), ...INPUT], laptop('olga'));
  team.model.calls = [CALLS.question];
  const asking = await cli.run(['plan', 'care', ...INPUT], { env: laptop('sam') });
  const { address, namespace, folder } = team.mandate;
  const onServer = {
    TEMPORAL_ADDRESS: address,
    TEMPORAL_NAMESPACE: namespace,
    MANDATE_DATA: folder,
    MANDATE_CONFIG: team.project.config,
    MANDATE_TOKEN: team.tokens.sam,
  };
  const exitCodes = [];
  for (const env of [laptop('sam'), onServer]) {
    const [release, asked] = [team.model.hold(), team.model.asked];
    const interrupted = cli.start(['plan', 'care', ...INPUT], env);
    await until('a model call', () => team.model.asked > asked);
    interrupted.kill('SIGINT');
    exitCodes.push((await interrupted.ended()).exitCode);
    release();
  }

  const steps = [{ kind: 'crm/rename', payload: { name: 'anna' }, verdict: 'ask', facts: [{ text: FACT }] }];
  for (const plan of [byName, byFile])
    expect(plan).toMatchObject({ steps, refused: [], needsApproval: true, tokens: expect.any(Number) });
  expect(asking).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('Which Anna do you mean?') });
  expect(exitCodes).toEqual([130, 130]);
  expect(await team.as('sam').runs({ limit: 2 })).toMatchObject([{ status: 'cancelled' }, { status: 'cancelled' }]);
  expect(team.listTraces()).toEqual([]);
});

it("says in the terminal and in the web UI that the model can't be reached", async () => {
  const team = await openTeam();
  onTestFinished(() => team.close());
  team.model.close();

  const planning = cli.start(['plan', 'care', ...INPUT], { MANDATE_URL: team.url, MANDATE_TOKEN: team.tokens.sam });
  await planning.sees(/Can't reach the model/);
  const [run] = await team.as('sam').runs({ limit: 1 });
  const page = await team.pages.get(`/runs/${run?.runId}/plan`, await team.pages.signIn('sam'));
  planning.kill('SIGINT');
  await planning.ended();

  expect(await page.text()).toMatch(/waiting for the agent.{1,6}s model to be available/);
});

it("tells only operators in the form that the pipeline's file is invalid", async () => {
  const team = await openTeam();
  onTestFinished(() => team.close());
  const readForm = async (person: string) =>
    (await team.pages.get('/pipelines/care', await team.pages.signIn(person))).text();

  await writeFile(team.project.locate('care.yaml'), JSON.stringify({ ...JOB, aprovers: [] }));

  await until('the notice', async () => /last valid version.*aprovers/s.test(await readForm('olga')));
  expect(await readForm('sam')).not.toContain('aprovers');
});
