import { expect, it } from 'vitest';
import { RunInput } from '../../../src/contract/run/run.ts';
import { validateRunRequest } from '../../../src/policy/run/admission.ts';
import { createRunRecord } from '../../../src/policy/run/record.ts';
import { isSameStart } from '../../../src/policy/run/same-start.ts';
import { listAllStages } from '../../../src/policy/run/stage-paths.ts';
import { prepareStageInput } from '../../../src/policy/run/step.ts';

const aStage = (name: string, agent: object = {}) => ({
  kind: 'agent',
  name,
  agent: { id: name, adapter: 'claude', objective: 'Fix it.', ...agent },
});
const aRequest = (stages: object[]) => ({ pipeline: { name: 'fix', stages }, requester: 'gus' });

it('gives a sandbox to each coding agent of a new run that has no setting', () => {
  const admitted = validateRunRequest(
    aRequest([
      { kind: 'parallel', name: 'both', branches: [[aStage('branch')]] },
      { kind: 'forEach', name: 'all', in: '[1]', stages: [aStage('entry')] },
      // oxlint-disable-next-line unicorn/no-thenable
      { kind: 'condition', name: 'maybe', if: 'true', then: [aStage('yes')], else: [aStage('no')] },
      aStage('free', { sandbox: false }),
      aStage('online', { sandbox: { hosts: ['example.org'] } }),
      aStage('program', { adapter: 'command', command: ['true'] }),
    ]),
    'run',
  );
  if (!admitted.ok) throw new Error(JSON.stringify(admitted.faults));

  const stages = listAllStages(admitted.request.pipeline, 1);
  const sandboxes = stages.flatMap(({ stage }) => (stage.kind === 'agent' ? [stage.agent.sandbox] : []));
  expect(sandboxes).toEqual([true, true, true, true, false, { hosts: ['example.org'] }, undefined]);
});

it('leaves a run that was stored without a sandbox as it is, and recognizes a repetition of its start', () => {
  const request = aRequest([aStage('work')]);
  const name = { runId: 'run', workflowId: 'run/run', execution: 'first' };
  const stored = { request: RunInput.parse(request), inputs: {}, variables: {} };
  const run = createRunRecord(name, stored, '2020-01-01T00:00:00.000Z');

  const prepared = prepareStageInput(run, run.stages[0]!);

  expect(prepared).toHaveProperty('input.stage.agent.id', 'work');
  expect(prepared).not.toHaveProperty('input.stage.agent.sandbox');
  expect(isSameStart(request, run, undefined)).toBe(true);
});
