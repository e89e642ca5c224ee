import { expect, it } from 'vitest';
import type { RunRequest } from '../../../src/client.ts';
import { validateRunRequest } from '../../../src/policy/run/admission.ts';
import { aCondition, aGate, anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { openRun, statusesOf } from '../../support/run-lifecycle.ts';

const INPUTS = {
  files: { type: 'list' as const, default: ['a', 'b'] },
  severity: { type: 'string' as const, default: 'high' },
  count: { type: 'number' as const, default: 2 },
};

type Variables = NonNullable<RunRequest['pipeline']['variables']>;

function aRequest(variables: Variables, ...stages: Parameters<typeof aRunRequest>[0]): RunRequest {
  return aRunRequest(stages.length > 0 ? stages : [aGate()], { inputs: INPUTS, variables });
}

function faultsOf(request: unknown): string[] {
  const admitted = validateRunRequest(JSON.parse(JSON.stringify(request)), 'r1');
  return admitted.ok ? [] : admitted.faults.map(({ path, message }) => `${path}: ${message}`);
}

it('variables are evaluated in order, and can be used by conditions and templates', () => {
  const variables = {
    release: 'docs {{run.id}}',
    people: ['ana', '{{run.requester}}'],
    number: { cel: 'size(inputs.files) + 1' },
    isUrgent: { cel: 'inputs.severity == "high" && variables.number > 2' },
  };
  const asked = { ...aGate({ title: 'Release {{variables.release}}?' }), name: 'asked' };
  const { run } = openRun(aRequest(variables, aCondition('variables.isUrgent', [asked], [aGate()])));

  expect(run.variables).toEqual({ release: 'docs run-1', people: ['ana', 'gus'], number: 3, isUrgent: true });
  expect(statusesOf(run)).toEqual({ if: 'running', asked: 'running', ask: 'skipped' });
});

it('stages can iterate over a list in a variable', () => {
  const each = { ...aGate({ approvers: [{ id: '{{who}}' }] }), name: 'each' };
  const stage = { kind: 'forEach' as const, name: 'all', in: 'variables.people', as: 'who', stages: [each] };
  const { run } = openRun(aRequest({ people: { cel: '["ana", inputs.severity]' } }, stage));

  expect(Object.keys(statusesOf(run))).toEqual(['all', 'each[0]', 'each[1]']);
});

it('inputs are never treated as templates', () => {
  const request = { ...aRequest({ title: '{{inputs.severity}}' }), inputs: { severity: '{{run.id}}' } };

  expect(validateRunRequest(request, 'r1')).toMatchObject({ variables: { title: '{{run.id}}' } });
});

it.each<[string, Variables, string]>([
  ['names a later one', { a: '{{variables.b}}', b: 'x' }, 'a: {{variables.b}} is not defined; available: nothing'],
  ['names a stage', { a: { cel: 'stages.ask.status == "x"' } }, 'a.cel: stages.ask.status is not defined; available: '],
  ['misspells an input', { a: { cel: 'inputs.fiels' } }, 'a.cel: inputs.fiels is not defined; did you mean inputs'],
  ['mixes types', { a: { cel: 'inputs.severity > 3' } }, `a.cel: can't apply ">"`],
  ['returns no number', { a: { cel: '1 / (inputs.count - 2)' } }, 'a.cel: returns Infinity, which is not a number'],
  ['misspells cel', { a: { cell: 'true' } as never }, 'a.cell: unknown field; did you mean cel?'],
  ['is an object', { a: null as never }, 'a: must be text, a number, true, false, a list, or an expression as { cel'],
  [
    'becomes too large',
    { a: 'x'.repeat(9_000), b: '{{variables.a}}'.repeat(9) },
    'b: the variables have more than 65536 characters in total; pass long texts as files',
  ],
])('a variable is rejected before the run starts if it %s', (_, variables, fault) => {
  expect(faultsOf(aRequest(variables))).toContainEqual(expect.stringContaining(`pipeline.variables.${fault}`));
});

it('a variable that would exceed the memory is rejected without being evaluated', () => {
  const many = Array.from({ length: 2_500 }, () => '{{inputs.severity}}{{inputs.severity}}');
  const request = { ...aRequest({ many }), inputs: { severity: 'x'.repeat(200_000) } };

  expect(faultsOf(request)).toEqual([expect.stringContaining('pipeline.variables.many: the variables have more than')]);
});

it('variables have known types, and a mistake in one is reported once', () => {
  const condition = (text: string) => aCondition(text, [aGate()]);
  const variables = { urgent: { cel: 'inputs.count > 1' }, bad: { cel: 'inputs.x' }, worse: { cel: 'variables.bad' } };

  expect(faultsOf(aRequest({ urgent: variables.urgent }, condition('variables.urgent > 3')))).toEqual([
    `pipeline.stages[0].if: can't apply ">" to a boolean and a number`,
  ]);
  expect(faultsOf(aRequest({ urgent: variables.urgent }, condition('variables.urgnet')))).toEqual([
    'pipeline.stages[0].if: variables.urgnet is not defined; did you mean variables.urgent?',
  ]);
  expect(faultsOf(aRequest(variables, condition('variables.worse'), anAgentStage()))).toHaveLength(1);
});
