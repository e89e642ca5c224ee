import { describe, expect, it } from 'vitest';
import { emptyStage } from '../../../src/policy/erasure/run.ts';
import type { StoredArtifact } from '../../../src/contract/agent/agent.ts';
import type { RunLifecycle } from '../../../src/policy/run/run-lifecycle.ts';
import type { RunRecord } from '../../../src/policy/run/record.ts';
import { prepareStageInput } from '../../../src/policy/run/step.ts';
import { aGate, anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { changeRun as change, openRun } from '../../support/run-lifecycle.ts';

const DOCS: StoredArtifact = { name: 'docs', digest: 'sha256:00', size: 1, path: '/artifacts/00' };

function begun(...stages: Parameters<typeof aRunRequest>[0]): RunRecord {
  return openRun(aRunRequest(stages)).run;
}

const typesOf = ({ facts }: RunLifecycle): string[] => facts.map(({ type }) => type);
const statuses = ({ stages }: RunRecord): string[] => stages.map(({ status }) => status);

const named = (name: string, title?: string) => ({ ...aGate(title === undefined ? {} : { title }), name });

describe('a run', () => {
  it('runs its stages in order and ends after the last one', () => {
    const first = openRun(aRunRequest([named('one'), named('two')], { items: ['notes'] }));
    const second = change(first.run, (run) => run.applyStageEnd('stages[0]', { status: 'completed' }));
    const ended = change(second.run, (run) => run.applyStageEnd('stages[1]', { status: 'completed' }));

    expect(typesOf(first)).toEqual(['run.started', 'item.opened', 'stage.started']);
    expect(first.run.stages).toMatchObject([{ status: 'running', requestId: 'request-1' }, { status: 'pending' }]);
    expect(typesOf(second)).toEqual(['stage.ended', 'stage.started']);
    expect(typesOf(ended)).toEqual(['stage.ended', 'run.ended']);
    expect(ended.run).toMatchObject({ status: 'completed', endedAt: '2026-01-31T13:00:00.000Z' });
  });

  it('ends with a failed stage, and skips the ones after it', () => {
    const failed = { status: 'failed', run: 'rejected', error: 'no' } as const;
    const { run } = change(begun(named('one'), named('two')), (each) => each.applyStageEnd('stages[0]', failed));

    expect(run).toMatchObject({ status: 'rejected', stages: [{ error: 'no' }, { status: 'skipped' }] });
  });

  it('records the end of a stage once, even if it is reported again', () => {
    const run = begun(named('one'), named('two'));
    const once = change(run, (each) => each.applyStageEnd('stages[0]', { status: 'completed' }));
    const again = change(once.run, (each) => each.applyStageEnd('stages[0]', { status: 'completed' }));

    expect(again.run).toEqual(once.run);
    expect(again.facts).toEqual([]);
  });
});

describe('templates', () => {
  const publish = [anAgentStage([], { artifacts: ['docs'] }), named('publish', 'Publish {{artifacts.docs}}')];

  it('can use the outputs of earlier stages', () => {
    const { run } = change(begun(...publish), (each) =>
      each.applyStageEnd('stages[0]', { status: 'completed', artifacts: [DOCS] }),
    );

    const [, gate] = run.stages;
    expect(gate && prepareStageInput(run, gate)).toMatchObject({
      ok: true,
      step: { requestId: 'request-1', request: { title: 'Publish /artifacts/00' } },
    });
  });

  it('fail a stage that needs a missing artifact, and name the artifact', () => {
    const { run } = change(begun(...publish), (each) => each.applyStageEnd('stages[0]', { status: 'completed' }));

    expect(run).toMatchObject({
      status: 'failed',
      stages: [{ status: 'completed' }, { error: expect.stringMatching(/^\{\{artifacts\.docs\}\} is not defined/) }],
    });
  });

  it.each([
    ['for a message', 20, 60_000],
    ['for the memory', 660, 900_000],
  ])('fail the stage if they make it too long %s', (_, times, length) => {
    const objective = '{{inputs.text}}'.repeat(times);
    const stage = anAgentStage();
    const request = aRunRequest([{ ...stage, agent: { ...stage.agent, objective } }], {
      inputs: { text: { type: 'string' } },
    });
    const { run } = openRun({ ...request, inputs: { text: 'x'.repeat(length) } });

    expect(run.stages).toMatchObject([{ error: expect.stringContaining('Stage work exceeds 1000000 characters') }]);
  });
});

describe('an operator', () => {
  const gus = { by: 'gus', reason: 'lunch' };

  it('pauses a run once, and no stage starts until it is resumed', () => {
    const paused = change(begun(named('one'), named('two')), (run) => {
      expect(run.pauseRun(gus)).toMatchObject({ outcome: 'accepted' });
      expect(run.pauseRun({ by: 'ada', reason: 'me too' })).toMatchObject({
        outcome: 'unchanged',
        message: expect.stringMatching(/^gus already paused the run at .*: lunch\./),
      });
      run.applyStageEnd('stages[0]', { status: 'completed' });
    });
    const resumed = change(paused.run, (run) => void run.resumeRun({ by: 'ada', reason: 'back' }));

    expect(statuses(paused.run)).toEqual(['completed', 'pending']);
    expect(typesOf(paused)).toEqual(['run.paused', 'run.paused', 'stage.ended']);
    expect(paused.run.pause).toMatchObject({ by: 'gus', reason: 'lunch; ada: me too' });
    expect(statuses(resumed.run)).toEqual(['completed', 'running']);
    expect(resumed.run.pause).toBeUndefined();
  });

  it.each(['revoked', 'cancelled'] as const)(
    'ends a run as %s, stops its running stages and holds its effects',
    (as) => {
      const stopped = change(begun(anAgentStage(), named('two')), (run) => void run.beginStoppingRun({ as, ...gus }));
      const resumed = change(stopped.run, (run) => {
        expect(run.resumeRun(gus)).toMatchObject({ outcome: 'unchanged' });
      });
      const ended = change(resumed.run, (run) =>
        run.applyStageEnd('stages[0]', { status: 'failed', run: 'failed', error: 'it was stopped' }),
      );

      expect(stopped.run).toMatchObject({ status: 'running', stopping: { as, by: 'gus' }, pause: { by: 'gus' } });
      expect(ended.run).toMatchObject({ status: as, stages: [{ status: 'failed' }, { status: 'skipped' }] });
      expect(ended.run.pause).toBeUndefined();
    },
  );

  it('cannot pause a run that is being cancelled', () => {
    const stopped = change(
      begun(anAgentStage()),
      (run) => void run.beginStoppingRun({ as: 'cancelled', by: 'ada', reason: 'a mistake' }),
    );
    const paused = change(stopped.run, (run) => {
      expect(run.pauseRun(gus)).toMatchObject({
        outcome: 'unchanged',
        message: expect.stringMatching(/^Run \S+ was cancelled and is ending, so it cannot be paused\./),
      });
    });

    expect(paused.facts).toEqual([]);
  });

  it('ends a paused run immediately if no stage is running', () => {
    const paused = change(begun(named('one'), named('two')), (run) => {
      run.pauseRun(gus);
      run.applyStageEnd('stages[0]', { status: 'completed' });
    });

    const { run } = change(paused.run, (each) => void each.beginStoppingRun({ as: 'cancelled', ...gus }));

    expect(run).toMatchObject({ status: 'cancelled', stages: [{ status: 'completed' }, { status: 'skipped' }] });
  });
});

it('invalid messages are recorded up to a limit, then only counted', () => {
  const { run, facts } = change(begun(named('one')), (each) => {
    for (let sent = 0; sent < 250; sent += 1) each.refuseMessage('pause', 'nobody');
  });

  expect(facts).toHaveLength(200);
  expect(run.refused).toBe(250);
});

it('a run that is restored from its result keeps its warnings, and retention removes its summaries', () => {
  const open = begun(named('one'));
  const warnings = [{ code: 'agent_interrupted', stage: 'one', text: 'Interrupted.' }] as const;
  const stages = open.stages.map((stage) => ({ ...stage, summary: 'Refunded Ada.', result: { name: 'Ada' } }));
  const { run, facts } = change(open, (each) => each.restoreEnd({ status: 'completed', stages, warnings }));
  const [emptied] = run.stages.map(emptyStage);

  expect(facts).toMatchObject([{ type: 'run.ended', body: { warnings } }]);
  expect(emptied).toMatchObject({ warnings });
  expect(emptied).not.toHaveProperty('summary');
  expect(emptied).not.toHaveProperty('result');
});
