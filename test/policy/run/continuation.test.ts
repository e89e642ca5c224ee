import { expect, it } from 'vitest';
import { createRunContinuedFromStage, createRunRecord, type RunRecord } from '../../../src/policy/run/record.ts';
import { aGate, anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { changeRun, endStages, openRun, statusesOf } from '../../support/run-lifecycle.ts';

const named = (name: string) => ({ ...aGate(), name });
const side = { kind: 'parallel' as const, name: 'side', branches: [[named('a')], [named('b')]] };

function ended(): RunRecord {
  const run = openRun(aRunRequest([anAgentStage([], { name: 'plan' }), side, named('publish'), named('last')])).run;
  const planned = endStages(run, { plan: { status: 'completed', outputs: { files: ['a'] } } });
  return endStages(endStages(planned, { a: 'completed', b: 'completed' }), { publish: 'failed' });
}

const fresh = ({ request, variables }: RunRecord): RunRecord =>
  createRunRecord(
    { runId: 'run-2', workflowId: 'run/run-2', execution: 'x' },
    { request, inputs: request.inputs, variables },
    'now',
  );

it('a run continues from a stage of an earlier one, with the outputs of the stages before it', () => {
  const earlier = ended();
  const continued = createRunContinuedFromStage('publish', earlier, fresh(earlier));
  if (!continued.ok) throw new Error(continued.message);
  const { run } = changeRun(continued.run, () => undefined);

  expect(statusesOf(run)).toEqual({
    plan: 'completed',
    side: 'completed',
    a: 'completed',
    b: 'completed',
    publish: 'running',
    last: 'pending',
  });
  expect(run.stages[0]?.outputs).toEqual({ files: ['a'] });
});

it.each([
  ['a', `"a" is not a top-level stage of the pipeline; choose from plan, side, publish, last`],
  ['publsih', `"publsih" is not a top-level stage of the pipeline; did you mean publish?`],
  ['last', 'the earlier stage "publish" didn\'t complete (failed); start from that stage'],
])('a run cannot continue from %s', (from, message) => {
  const earlier = ended();

  expect(createRunContinuedFromStage(from, earlier, fresh(earlier))).toEqual({ ok: false, message });
});
