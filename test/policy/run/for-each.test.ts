import { expect, it } from 'vitest';
import type { RunRequest } from '../../../src/client.ts';
import type { RunRecord } from '../../../src/policy/run/record.ts';
import { prepareStageInput } from '../../../src/policy/run/step.ts';
import { aCondition, aGate, anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { endStages, openRun, statusesOf } from '../../support/run-lifecycle.ts';

type Stage = RunRequest['pipeline']['stages'][number];

const agent = (name: string, objective = 'Do it.', artifacts: string[] = []): Stage => {
  const stage = anAgentStage([], { name, artifacts });
  return { ...stage, agent: { ...stage.agent, objective } };
};
const plan = agent('plan', 'Plan.', ['files']);
const each = (overrides: Partial<Extract<Stage, { kind: 'forEach' }>> = {}): Stage => ({
  kind: 'forEach',
  name: 'reviews',
  in: 'stages.plan.outputs.files',
  as: 'file',
  stages: [
    agent('review', 'Review {{file.path}}.', ['found']),
    { ...aGate({ title: '{{stages.review.status}}' }), name: 'look' },
  ],
  ...overrides,
});

/** The run after its plan has produced a list of files. */
function planned(files: unknown, ...stages: readonly Stage[]): RunRecord {
  const run = openRun(aRunRequest([plan, ...stages])).run;
  return endStages(run, { plan: { status: 'completed', outputs: { files: files as never } } });
}

const FILES = [{ path: 'a.ts' }, { path: 'b.ts' }];

it('each entry of a list has its own stages', () => {
  const run = planned(FILES, each(), { ...aGate(), name: 'last' });
  const second = run.stages.find(({ name }) => name === 'review[1]');
  const half = endStages(run, { 'review[1]': 'completed' });

  expect(statusesOf(run)).toEqual({
    plan: 'completed',
    reviews: 'running',
    last: 'pending',
    'review[0]': 'running',
    'look[0]': 'pending',
    'review[1]': 'running',
    'look[1]': 'pending',
  });
  expect(second?.path).toBe('stages[1].each[1][0]');
  // The name is stable, so that the stage is found again after a reset.
  expect(second && prepareStageInput(run, second)).toMatchObject({
    input: { stage: { name: 'review[1]', agent: { objective: 'Review b.ts.' } } },
  });
  expect(statusesOf(half)).toMatchObject({ 'look[0]': 'pending', 'look[1]': 'running' });
  expect(statusesOf(endStages(half, { 'look[1]': 'completed', 'review[0]': 'completed' }))).toMatchObject({
    last: 'pending',
  });
});

it('stages after a list can use the outputs for all its entries', () => {
  const condition = 'stages.review.all(r, r.outputs.found.ok)';
  const choice = aCondition(condition, [agent('yes')]);
  const found = (ok: boolean, path: string) => ({
    status: 'completed' as const,
    outputs: { found: { ok } },
    artifacts: [{ name: 'found', digest: 'sha256:00', size: 1, path }],
  });
  const one = each({ stages: [agent('review', 'Review.', ['found'])] });

  const run = planned(FILES, one, choice);
  const ended = endStages(run, { 'review[0]': found(true, '/a'), 'review[1]': found(true, '/b') });
  const yes = ended.stages.at(-1);

  expect(yes).toMatchObject({ name: 'yes', status: 'running' });
  expect(yes && prepareStageInput(ended, yes)).toMatchObject({
    input: {
      artifacts: [
        { name: 'found[0]', path: '/a' },
        { name: 'found[1]', path: '/b' },
      ],
    },
  });
  expect(statusesOf(endStages(run, { 'review[0]': found(true, ''), 'review[1]': found(false, '') }))).toMatchObject({
    yes: 'skipped',
  });
  // `all` is true for an empty list.
  expect(statusesOf(planned([], one, choice))).toMatchObject({ reviews: 'completed', if: 'running' });
});

it('lists can be nested', () => {
  const lines = each({
    name: 'lines',
    in: 'file.lines',
    as: 'line',
    stages: [agent('line-review', '{{file.path}}:{{line}}')],
  });
  const run = planned(
    [
      { path: 'a', lines: [1, 2] },
      { path: 'b', lines: [7] },
    ],
    each({ stages: [lines] }),
  );
  const last = run.stages.at(-1);

  expect(last).toMatchObject({ name: 'line-review[1][0]', status: 'running' });
  expect(last && prepareStageInput(run, last)).toMatchObject({
    input: { stage: { agent: { objective: 'b:7' } } },
  });
});

it.each([
  [
    'has another type',
    'a.ts',
    {},
    'The field "in" of stage reviews must return a list. Correct the expression: stages.plan.outputs.files',
  ],
  [
    'is too long',
    [1, 2, 3],
    { max: 2 },
    'Stage reviews has a list of 3 entries, more than its maximum of 2. Raise the field "max", or shorten the list: stages.plan.outputs.files',
  ],
  [
    'would make the run too large',
    Array.from({ length: 100 }, () => ({ path: 'x' })),
    { stages: ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => agent(name)) },
    'With the 100 entries of stage reviews, the run would have more than 500 stages. Shorten the list: stages.plan.outputs.files',
  ],
])('a list that %s fails its stage', (_, files, overrides, error) => {
  const run = planned(files, each(overrides));

  expect(run.status).toBe('failed');
  expect(run.stages[1]).toMatchObject({ status: 'failed', error });
});
