import { expect, it } from 'vitest';
import { Pipeline } from '../../../src/contract/run/pipeline.ts';
import type { RunWarning } from '../../../src/contract/run/run.ts';
import { findRestartStage, listMissedActions } from '../../../src/policy/run/missed-actions.ts';
import { createStageRecord, type StageRecord } from '../../../src/policy/run/record.ts';
import { listAllStages } from '../../../src/policy/run/stage-paths.ts';
import { aCondition, aGate, anAgentStage } from '../../support/pipelines.ts';

type Warning = Partial<RunWarning>;

const work = anAgentStage();
const other = anAgentStage([], { name: 'other' });
const FAILED: Warning = { code: 'action_failed' };
const REFUSED: Warning = { code: 'action_not_run' };
const parallel = (...branches: object[][]) => ({ kind: 'parallel', name: 'both', mode: 'settleAll', branches });
const forEach = (...stages: object[]) => ({ kind: 'forEach', name: 'each', in: '[1, 2]', stages });
const gate = (condition: string) => ({ kind: 'gate', name: 'check', condition });

/** Returns a run whose stages have all completed, and whose last stage named `work` has this warning. */
function complete(stages: object[], warning: Warning) {
  const pipeline = Pipeline.parse({ name: 'test', stages });
  const all = listAllStages(pipeline, 2).map((each): StageRecord => ({
    ...createStageRecord(each),
    status: 'completed',
  }));
  const record = all.findLast(({ name }) => name.startsWith('work'))!;
  const warned = {
    ...record,
    warnings: [{ code: 'action_failed' as const, stage: record.name, text: '', ...warning }],
  };
  return { pipeline, warned, records: all.map((each) => (each === record ? warned : each)) };
}

it.each<[string, object[], Warning, boolean]>([
  ['an unknown outcome', [work], { code: 'action_unfinished' }, true],
  ['an unknown outcome that was made up for', [work, other], { code: 'action_unfinished', isMadeUpFor: true }, false],
  ['a repeat', [work, other], { code: 'action_repeated' }, false],
  ['a refusal beside another branch', [parallel([work], [other])], REFUSED, false],
  ['a refusal before the rest of its branch', [parallel([work, other])], REFUSED, true],
  ['a refusal in a branch before another stage', [parallel([work]), other], REFUSED, true],
  ['a refusal in a list', [forEach(work)], REFUSED, false],
  ['a refusal before the rest of its entry', [forEach(work, other)], REFUSED, true],
  ['a refusal beside the branch not taken', [aCondition('true', [work], [other])], REFUSED, false],
  ['a failure that a gate reads', [work, gate('size(stages["work"].actions) == 1')], FAILED, false],
  ['a failure whose warning a gate reads', [work, gate('size(stages.work.warnings) == 0')], FAILED, false],
  ['a failure read through its parent', [parallel([work]), gate('size(stages.both.actions) == 1')], FAILED, false],
  ['a failure read in a list', [forEach(work), gate('stages.work.all(w, size(w.actions) == 1)')], FAILED, false],
  ['a failure if only its status is read', [work, gate('stages.work.status == "completed"')], FAILED, true],
  ['a failure if only an output is read', [work, gate('stages.work.outputs.actions == 1')], FAILED, true],
  [
    "a failure if another stage's actions are read",
    [other, work, gate('size(stages.other.actions) == 1')],
    FAILED,
    true,
  ],
])('judges whether a stage has missed an action after %s', (_, stages, warning, isMissed) => {
  const { pipeline, warned } = complete(stages, warning);

  expect(listMissedActions(pipeline, warned)).toHaveLength(isMissed ? 1 : 0);
});

it.each([
  ['git_push', 1],
  ['github_pull_request', 0],
])("only counts a coding agent's push: %s", (kind, count) => {
  const coder = { ...work, agent: { id: 'coder', adapter: 'claude', objective: 'Fix it.' } };
  const { pipeline, warned } = complete([coder, aGate()], { ...FAILED, kind });

  expect(listMissedActions(pipeline, warned)).toHaveLength(count);
});

it('restarts at the top-level stage around a missed action', () => {
  const { pipeline, records } = complete([other, parallel([work]), aGate()], FAILED);

  expect(findRestartStage(pipeline, records)?.name).toBe('both');
});
