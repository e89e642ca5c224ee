import { describe, expect, it } from 'vitest';
import type { RunRequest } from '../../../src/client.ts';
import type { RunRecord } from '../../../src/policy/run/record.ts';
import { aCondition, aGate, anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { changeRun, endStages, openRun, statusesOf } from '../../support/run-lifecycle.ts';

type Stage = RunRequest['pipeline']['stages'][number];

const named = (name: string): Stage => ({ ...aGate(), name });
const side = (branches: readonly string[][], settings: object = {}): Stage => ({
  kind: 'parallel',
  name: 'side',
  branches: branches.map((names) => names.map(named)),
  ...settings,
});
const begun = (...stages: readonly Stage[]): RunRecord => openRun(aRunRequest(stages)).run;

describe('branches', () => {
  it('run in parallel, and the run continues after all have ended', () => {
    const run = begun(side([['a', 'a2'], ['b']]), named('last'));
    const half = endStages(run, { a: 'completed', b: 'completed' });
    const whole = endStages(half, { a2: 'completed' });

    expect(statusesOf(run)).toEqual({ side: 'running', a: 'running', a2: 'pending', b: 'running', last: 'pending' });
    expect(statusesOf(half)).toMatchObject({ side: 'running', a2: 'running', last: 'pending' });
    expect(statusesOf(whole)).toMatchObject({ side: 'completed', last: 'running' });
    expect(endStages(whole, { last: 'completed' }).status).toBe('completed');
  });

  it('respect the maximum concurrency', () => {
    const run = begun(side([['a'], ['b'], ['c']], { concurrency: 2 }));

    expect(statusesOf(run)).toMatchObject({ a: 'running', b: 'running', c: 'pending' });
    expect(statusesOf(endStages(run, { b: 'completed' }))).toMatchObject({ a: 'running', c: 'running' });
  });

  it('fail with the first failed branch, after the others were stopped', () => {
    const run = begun(side([['a'], ['b', 'b2'], ['c']], { concurrency: 2 }), named('last'));
    const failing = endStages(run, { a: { status: 'failed', run: 'rejected', error: 'no' }, b: 'completed' });
    const alone = endStages(run, { a: { status: 'failed', run: 'rejected', error: 'no' } });
    const stopped = endStages(alone, {
      b: { status: 'failed', run: 'cancelled', error: 'The request was cancelled.' },
    });

    // It ended at the same moment. Nothing new starts next to a failure.
    expect(failing).toMatchObject({ status: 'rejected' });
    expect(statusesOf(alone)).toMatchObject({ side: 'running', b: 'running', b2: 'skipped', c: 'skipped' });
    expect(stopped).toMatchObject({ status: 'rejected' });
    expect(statusesOf(stopped)).toMatchObject({ side: 'failed', b: 'failed', last: 'skipped' });
    expect(stopped.stages.find(({ name }) => name === 'side')?.error).toBe('a: no');
    expect(stopped.stages.find(({ name }) => name === 'b')?.error).toBe('Stopped because stage side failed.');
  });

  it('all run to their end in the mode settleAll, and the run continues', () => {
    const run = begun(side([['a', 'a2'], ['b']], { mode: 'settleAll' }), named('last'));
    const half = endStages(run, { a: 'failed' });

    expect(statusesOf(half)).toMatchObject({ side: 'running', a: 'failed', a2: 'skipped', b: 'running' });
    expect(statusesOf(endStages(half, { b: 'completed' }))).toMatchObject({ side: 'completed', last: 'running' });
  });

  it('end with the run if one of them cancels it, even in the mode settleAll', () => {
    const run = begun(side([['a'], ['b']], { mode: 'settleAll' }), named('last'));
    const cancelling = endStages(run, {
      a: { status: 'failed', run: 'cancelled', error: 'No decision before the deadline.' },
    });

    expect(cancelling).toMatchObject({ status: 'running', stopping: { as: 'cancelled', by: null } });
    expect(endStages(cancelling, { b: 'failed' })).toMatchObject({ status: 'cancelled' });
  });

  it('wait while the run is paused, and continue afterwards', () => {
    const paused = changeRun(
      begun(side([['a', 'a2'], ['b']])),
      (run) => void run.pauseRun({ by: 'gus', reason: 'x' }),
    ).run;
    const half = endStages(paused, { a: 'completed', b: 'completed' });
    const resumed = changeRun(half, (run) => void run.resumeRun({ by: 'gus', reason: 'x' })).run;

    expect(statusesOf(half)).toMatchObject({ side: 'running', a2: 'pending' });
    expect(statusesOf(resumed)).toMatchObject({ a2: 'running' });
  });

  it('end with a cancelled or revoked run, together with the surrounding stages', () => {
    const stopping = { as: 'revoked', by: 'gus', reason: 'enough' } as const;
    const stopped = changeRun(begun(side([['a', 'a2'], ['b']])), (run) => void run.beginStoppingRun(stopping)).run;
    const ended = endStages(endStages(stopped, { a: 'completed' }), { b: 'failed' });

    expect(statusesOf(stopped)).toMatchObject({ side: 'running', a: 'running', a2: 'skipped' });
    expect(ended.status).toBe('revoked');
    expect(statusesOf(ended)).toMatchObject({ side: 'failed', a: 'completed', b: 'failed' });
  });

  it('have all ended if the workflow of the run was closed from outside', () => {
    const { run, facts } = changeRun(begun(side([['a', 'a2'], ['b']]), named('last')), (each) =>
      each.endExternallyClosedRun(),
    );

    expect(run.status).toBe('cancelled');
    expect(Object.values(statusesOf(run))).toEqual(['failed', 'failed', 'skipped', 'failed', 'skipped']);
    expect(facts.filter(({ type }) => type === 'run.ended')).toHaveLength(1);
  });

  it('can be nested', () => {
    const inner = { ...side([['a'], ['b']]), name: 'inner' };
    const run = begun({ kind: 'parallel', name: 'outer', branches: [[inner, named('after')], [named('c')]] });
    const failing = endStages(run, { a: 'failed' });

    expect(statusesOf(run)).toMatchObject({ inner: 'running', a: 'running', b: 'running', after: 'pending' });
    // The outer stage fails only after the inner one has ended.
    expect(statusesOf(failing)).toMatchObject({ inner: 'running', c: 'running', after: 'pending' });
    const outer = endStages(failing, { b: 'failed' });
    expect(outer.stages[0]).toMatchObject({ status: 'running', endsRun: 'failed', error: 'inner: a: it broke' });
    expect(statusesOf(outer)).toMatchObject({ inner: 'failed', b: 'failed', after: 'skipped', c: 'running' });
  });
});

describe('a condition', () => {
  const choice = (condition: string): Stage => aCondition(condition, [named('yes')], [named('no')]);
  const review = anAgentStage([], { name: 'review', artifacts: ['verdict'] });

  it.each([
    ['high', { yes: 'running', no: 'skipped' }],
    ['low', { yes: 'skipped', no: 'running' }],
  ])('selects a branch by the output of an earlier stage: %s', (severity, expected) => {
    const run = begun(review, choice('stages.review.outputs.verdict.severity == "high"'), named('last'));
    const chosen = endStages(run, { review: { status: 'completed', outputs: { verdict: { severity } } } });

    expect(statusesOf(chosen)).toMatchObject({ ...expected, last: 'pending' });
    expect(statusesOf(endStages(chosen, { yes: 'completed', no: 'completed' }))).toMatchObject({
      if: 'completed',
      last: 'running',
    });
  });

  it('can use the status of a stage', () => {
    const both: Stage = { kind: 'parallel', name: 'both', mode: 'settleAll', branches: [[named('a')], [named('b')]] };
    const run = begun(both, choice('stages.a.status == "failed" && stages.a.error.contains("broke")'));

    expect(statusesOf(endStages(run, { a: 'failed', b: 'completed' }))).toMatchObject({ yes: 'running' });
  });

  it('fails its stage if an output is missing, and names the output', () => {
    const run = begun(review, choice('stages.review.outputs.verdict.severity == "high"'));
    const failed = endStages(run, { review: 'completed' });

    expect(failed.status).toBe('failed');
    expect(failed.stages[1]?.error).toMatch(
      /^if: stages\.review\.outputs\.verdict\.severity is not defined; available: nothing/,
    );
  });

  it('without an else completes if it is false', () => {
    const run = begun(aCondition('run.requester == "ana"', [named('yes')]), named('last'));

    expect(statusesOf(run)).toEqual({ if: 'completed', yes: 'skipped', last: 'running' });
  });
});
