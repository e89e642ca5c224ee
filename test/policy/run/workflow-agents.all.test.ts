import { expect, it } from 'vitest';
import { parseWrittenConfig } from '../../../src/config/file.ts';
import { AgentSpec, AgentStage, ErrorBudget } from '../../../src/contract/run/pipeline.ts';
import { validateRunRequest } from '../../../src/policy/run/admission.ts';
import { aRunRequest } from '../../support/pipelines.ts';

const REFUSED = {
  stage: { repository: {}, baseline: ['package.json'] },
  agent: {
    adapter: 'codex',
    command: ['node'],
    sandbox: true,
    environment: ['KEY'],
    repeatable: true,
    heartbeatSeconds: 5,
  },
  budget: { maxUsd: 1, maxTokens: 1, maxCalls: 1, overseerAgent: { id: 'chief', command: ['node'] } },
};

it("refuses each field that Mandate can't enforce for a workflow", () => {
  const agent = { id: 'oncall', workflow: 'oncall', objective: 'Help.', ...REFUSED.agent, budget: REFUSED.budget };
  const result = validateRunRequest(
    aRunRequest([AgentStage.parse({ kind: 'agent', name: 'work', agent, ...REFUSED.stage })]),
    'run-1',
  );
  const faults = new Map((result.ok ? [] : result.faults).map(({ segments, message }) => [segments.at(-1), message]));

  expect(new Set(faults.keys())).toEqual(new Set(Object.values(REFUSED).flatMap(Object.keys)));
  expect(faults.get('sandbox')).toBe(
    `remove this field, which doesn't work with "workflow": Mandate can't confine your worker`,
  );
});

// A new field fails this test until someone has decided what it means for a workflow.
it.each([
  ['stage', AgentStage, 'kind name agent plan preflight actions reads scope task verify artifacts'],
  ['agent', AgentSpec, 'id workflow model objective tier timeoutSeconds minConfidence budget'],
  ['budget', ErrorBudget, 'maxRounds maxErrors maxSameError maxProcedureViolations downgrade overseer findings'],
] as const)('accepts only known fields of the %s', (part, { shape }, accepted) => {
  expect(Object.keys(shape).filter((name) => !(name in REFUSED[part]))).toEqual(accepted.split(' '));
});

it.each([
  [['mandate'], "one of Mandate's task queues"],
  [['mandate-effects'], "one of Mandate's task queues"],
  [['ops', 'billing'], 'listed twice'],
])('refuses to register a workflow on %j', (queues, cause) => {
  expect(() =>
    parseWrittenConfig({ workflows: queues.map((taskQueue) => ({ name: 'oncall', taskQueue })) }, '/'),
  ).toThrow(cause);
});
