import { afterAll, expect, it, onTestFinished } from 'vitest';
import { openCli } from '../cli/support/mandate-cli.ts';
import { until } from '../support/until.ts';
import { CALLS, createProject, FACT, listEffects, openTeam, startScriptedModel } from './world.ts';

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
  const [release, asked] = [team.model.hold(), team.model.asked];
  const interrupted = cli.start(['plan', 'care', ...INPUT], laptop('sam'));
  await until('a model call', () => team.model.asked > asked);
  interrupted.kill('SIGINT');
  const { exitCode } = await interrupted.ended();
  release();

  const steps = [{ kind: 'crm/rename', payload: { name: 'anna' }, verdict: 'ask', facts: [{ text: FACT }] }];
  for (const plan of [byName, byFile])
    expect(plan).toMatchObject({ steps, refused: [], needsApproval: true, tokens: expect.any(Number) });
  expect(asking).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('Which Anna do you mean?') });
  expect(exitCode).toBe(130);
  expect(await team.as('sam').runs({ limit: 1 })).toMatchObject([{ status: 'cancelled' }]);
  expect(team.listTraces()).toEqual([]);
});
