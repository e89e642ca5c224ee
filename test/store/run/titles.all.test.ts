import { expect, it } from 'vitest';
import { readRunReport } from '../../../src/activities/run/read-report.ts';
import { reportMarkdown } from '../../../src/cli/run/report-text.ts';
import { formatRunName } from '../../../src/policy/display-names.ts';
import { prepareStageInput } from '../../../src/policy/run/step.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';
import { aGate, anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { openOn } from '../../support/requests.ts';
import { openRun } from '../../support/run-lifecycle.ts';
import { RunOnStore } from '../../support/run-on-store.ts';

const TITLE = 'Offboard {{inputs.employee}}';

function offboard(employee: string, title?: string, stageNames = ['work']) {
  const agent = { ...anAgentStage().agent, objective: 'Remove the access\nof {{inputs.employee}}.' };
  const plan = { agent: true as const, approval: { approvers: [{ id: 'ana' }] } };
  const stages = stageNames.map((name) => anAgentStage([], { name, agent, plan }));
  const request = aRunRequest(stages, {
    ...(title && { title }),
    inputs: { employee: { type: 'string' }, password: { type: 'string' } },
    variables: { login: 'admin/{{inputs.password}}' },
  });
  return { ...request, inputs: { employee, password: 'swordfish' } };
}

it.each([
  [['work'], 'Plan: Offboard Jonas'],
  [['files', 'mail'], 'Plan: Offboard Jonas (files)'],
])('names the first plan of the stages %j', (stageNames, title) => {
  const { run } = openRun(offboard('Jonas', TITLE, stageNames));

  expect(prepareStageInput(run, run.stages[0]!)).toMatchObject({ input: { stage: { plan: { approval: { title } } } } });
});

it('names a written plan after the pipeline if the run has no title', () => {
  const { run } = openRun(offboard('Jonas'));

  expect(prepareStageInput(run, run.stages[0]!)).toHaveProperty('input.stage.plan.approval.title', 'Plan: test');
});

it('names a gate after its run', () => {
  const { run } = openRun(aRunRequest([aGate()], { title: 'Release 2.0' }));

  expect(prepareStageInput(run, run.stages[0]!)).toHaveProperty('step.request.title', 'Continue: Release 2.0 (ask)');
});

it('keeps the title that 0.6.0 gave to a gate, so that it reopens after a reset', () => {
  const { label: _label, ...run } = openRun(aRunRequest([anAgentStage(), aGate()])).run;

  expect(prepareStageInput(run, run.stages[1]!)).toHaveProperty('step.request.title', 'Gate ask of test');
});

it('shows the part of a long objective that tells runs apart', () => {
  const objective = `${'Follow the handbook. '.repeat(8)}Then offboard {{inputs.employee}}.`;
  const plan = { agent: true as const, exact: true, approval: { approvers: [{ id: 'ana' }] } };
  const stage = anAgentStage([], {
    actions: [{ kind: 'webhook', approval: 'none' }],
    agent: { id: 'hr', workflow: 'offboard', objective },
    plan,
  });
  const request = aRunRequest([stage], { inputs: { employee: { type: 'string' } } });

  const { run } = openRun({ ...request, inputs: { employee: 'Jonas' } });

  const shown = '… Follow the handbook. Then offboard Jonas.';
  expect(run.label?.objective).toBe(shown);
  expect(prepareStageInput(run, run.stages[0]!)).toHaveProperty('input.stage.plan.approval.title', `Plan: ${shown}`);
});

it('refuses a title that uses a name which is unknown at the start', () => {
  expect(() => openRun(offboard('Jonas', '{{stages.work.status}}'))).toThrow(/title.*is not defined/);
});

it('redacts credentials and secret inputs, even if a variable has copied them', () => {
  const { label } = openRun(offboard('ghp_abcdefgh12', `${TITLE} {{inputs.password}} {{variables.login}}`)).run;

  expect(label?.title).toBe('Offboard [removed] [removed] admin/[removed]');
  expect(label?.searchText).not.toMatch(/ghp_|swordfish/);
});

describeOnEachDatabase('the name of a run', (fresh) => {
  it.each([
    [TITLE, 'Offboard Özil "Mo"'],
    [undefined, 'test: Remove the access of Özil "Mo".'],
  ])('finds the run and its requests with the title %s', async (title, name) => {
    const store = await openFresh(fresh);
    for (const [index, employee] of ['Özil "Mo"', 'Jonas\0'].entries()) {
      await new RunOnStore(store, `run-${index}`).open(offboard(employee, title));
      await openOn(store, { run: `run-${index}` });
    }
    const query = { search: 'ÖZIL "mo', limit: 10 };

    expect(formatRunName((await store.runs.readNames(['run-0', 'run-1'])).get('run-0')!)).toBe(name);
    expect(await store.runs.listRuns(query)).toMatchObject([{ runId: 'run-0' }]);
    expect(await store.requests.listInbox(query)).toMatchObject([{ runId: 'run-0' }]);
    expect(await store.requestTable.count(query)).toBe(1);
    expect(await store.runs.listRuns({ search: 'swordfish', limit: 10 })).toEqual([]);
  });

  it.each([TITLE, undefined])('stays text, and is pruned with the run, with the title %s', async (title) => {
    const store = await openFresh(fresh);
    const run = new RunOnStore(store, 'r');
    await run.open(offboard('<i>Jonas</i>', title));
    await run.end({ 'stages[0]': { status: 'completed' } });
    const page = new PageWorld(store);
    await page.people('ana');
    const cookie = await page.signIn('ana');
    for (const path of ['/runs', '/runs/r', '/runs/r/report', '/runs/r/stages/work']) {
      const html = await (await page.get(path, cookie)).text();
      expect(html).toMatch(/(Offboard|access of) &lt;i&gt;Jonas/);
      expect(html).not.toContain('<i>Jonas');
    }
    expect(reportMarkdown(await readRunReport('r', store))).toMatch(/^(Title|Objective): `.*Jonas.*`$/m);

    await store.pruning.pruneRuns({ from: '', before: '9999' }, { isDryRun: false, nowMs: Date.now() });

    expect(JSON.stringify(await store.runs.get('r'))).not.toMatch(/jonas|offboard/i);
  });
});
