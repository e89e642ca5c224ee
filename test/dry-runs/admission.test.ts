import { expect, it } from 'vitest';
import { RunInput } from '../../src/contract/run/run.ts';
import { validateRunRequest } from '../../src/policy/run/admission.ts';
import { aGate } from '../support/pipelines.ts';

const SHORT = { name: 'care', objective: 'Look after Anna.', actions: ['webhook'], approvers: ['ana'] };
const { pipeline } = RunInput.parse({ pipeline: SHORT, requester: 'sam' });
const [stage] = pipeline.stages;
if (stage?.kind !== 'agent') throw new Error('The short form has no agent stage.');

const CHECKS = [{ name: 'tests', command: ['npm', 'test'] }];

function listFaults(stages: readonly object[], dryRun: true | undefined, runId = 'care-1'): string[] {
  const request = JSON.parse(JSON.stringify({ pipeline: { ...pipeline, stages }, requester: 'sam', dryRun }));
  const result = validateRunRequest(request, runId);
  return result.ok ? [] : result.faults.map(({ path }) => path);
}

it.each([
  ['a check before the work', [{ ...stage, preflight: CHECKS }]],
  ['a check after the work', [{ ...stage, verify: CHECKS }]],
  ['a lock', [{ ...stage, task: 'anna' }]],
  ['a second stage', [stage, aGate()]],
  ['only a gate', [aGate()]],
  ["a user's workflow", [{ ...stage, agent: { ...stage.agent, workflow: 'oncall' } }]],
  ['no plan', [{ ...stage, plan: undefined, actions: [] }]],
])('refuses a dry run of a valid pipeline with %s', (_, stages) => {
  expect(listFaults(stages, undefined)).toEqual([]);
  expect(listFaults(stages, true)).toEqual(['dryRun']);
});

it("accepts a dry run of the built-in agent, except under a schedule's ID", () => {
  expect(listFaults([stage], true)).toEqual([]);
  expect(listFaults([stage], true, 'care-2020-01-01T02:00:00Z')).toEqual(['dryRun']);
});
