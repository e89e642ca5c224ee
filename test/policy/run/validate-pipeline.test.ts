import { describe, expect, it } from 'vitest';
import type { Kind } from '../../../src/contract/dispatch/kinds.ts';
import { Pipeline } from '../../../src/contract/run/pipeline.ts';
import { validateRunRequest, validatePipelineWithoutInputs } from '../../../src/policy/run/admission.ts';
import { aGate, anAgentStage, aRunRequest, DONE } from '../../support/pipelines.ts';

type Admitted = ReturnType<typeof validateRunRequest>;

function admit(...stages: Parameters<typeof aRunRequest>[0]): Admitted {
  const type = 'string' as const;
  const inputs = { approver: { type, default: '{{run.requester}}' }, notes: { type, default: 'one\ntwo' } };
  return validateRunRequest(aRunRequest(stages, { inputs }), 'r1');
}

function faultsOf(admitted: Admitted): string[] {
  return admitted.ok ? [] : admitted.faults.map(({ path, message }) => `${path}: ${message}`);
}

const ASKED = { approvers: [{ id: 'ana' }] };
const anAgent = (overrides: object): ReturnType<typeof anAgentStage> => {
  const stage = anAgentStage([DONE], {});
  return { ...stage, agent: { ...stage.agent, ...overrides } };
};
const anAction = (kind: Kind, approval: object): ReturnType<typeof anAgentStage> =>
  anAgentStage([DONE], { actions: [{ kind, approval: { ...ASKED, ...approval } }] });

describe('an impossible approval', () => {
  it.each([
    ['of more people than are asked', aGate({ rule: { quorum: 2 } }), /^p.* given 2, but the only .*: "ana"; add/],
    [
      'of a group without members',
      aGate({ rule: { quorum: { legal: 1 } } }),
      /given {"legal":1}, but no approver is in the group "legal"/,
    ],
    [
      'of its requester',
      aGate({ approvers: [{ id: '{{inputs.approver}}' }] }),
      /: given 1, but none of the approvers may decide; add approvers; "gus" starts the run and does not count as an approver unless rule\.requesterMayDecide is set$/,
    ],
    [
      'of the agent itself',
      anAction('ledger_done', { approvers: [{ id: 'worker-1' }] }),
      /actions\[0\].*: given 1, but none of the approvers may decide; add approvers; "worker-1" is the acting agent and does not count as an approver$/,
    ],
    [
      'of one person twice',
      aGate({ approvers: [{ id: 'ana' }, { id: 'ana' }], rule: { quorum: 2 } }),
      /given 2, but the only .*: "ana"; add/,
    ],
    [
      'of a plan',
      anAgentStage([DONE], { plan: { agent: true, approval: { ...ASKED, rule: { quorum: 3 } } } }),
      /^pipeline\.stages\[0\]\.plan\.approval\.rule\.quorum: given 3/,
    ],
  ])('prevents the run from starting: one %s', (_, stage, fault) => {
    const faults = faultsOf(admit(stage));

    expect(faults).toEqual([expect.stringMatching(fault)]);
    expect(faults[0]).toMatch(/^pipeline\.stages\[0\]\..*approval\.rule\.quorum: given /);
  });

  it('does not affect valid ones', () => {
    const stages = [
      aGate({ approvers: [{ id: '{{inputs.approver}}' }], rule: { requesterMayDecide: true } }),
      { ...aGate({ approvers: [{ id: 'ana', groups: ['legal'] }], rule: { quorum: { legal: 1 } } }), name: 'again' },
      anAction('ledger_done', { onTimeout: 'approve' }),
    ];

    expect(faultsOf(admit(...stages))).toEqual([]);
  });
});

describe('a timeout', () => {
  it('cannot approve irreversible actions', () => {
    const [fault] = faultsOf(admit(anAction('webhook', { onTimeout: 'approve' })));

    expect(fault).toMatch(
      /^pipeline\.stages\[0\]\.actions\[0\]\.approval\.onTimeout: must not be approve for an irreversible/,
    );
  });
});

describe('a pipeline', () => {
  it.each([
    [
      'an approver who is a bare name',
      { kind: 'gate', name: 'ask', approval: { approvers: ['ana'] } } as never,
      'pipeline.stages[0].approval.approvers[0]: a person or group must have the form { id: PERSON } or { group: GROUP }, given "ana"',
    ],
    [
      "a variable that is Mandate's own",
      anAgent({ environment: ['LANG', 'temporal_api_key'] }),
      'pipeline.stages[0].agent.environment[1]: temporal_api_key is refused: variables that begin with',
    ],
    [
      'a duplicate artifact',
      anAgentStage([DONE], { artifacts: ['site', 'notes', 'site'] }),
      'pipeline.stages[0].artifacts[2]: artifact "site" is listed twice; remove one entry',
    ],
    [
      'an unclosed placeholder',
      anAgent({ objective: 'Tell {{run.requester}} of {{run.id.' }),
      'pipeline.stages[0].agent.objective: {{ is never closed; close it with }}, as in {{run.id}}',
    ],
  ])('is rejected for %s', (_, stage, fault) => {
    expect(faultsOf(admit(stage))).toEqual([expect.stringContaining(fault)]);
  });

  it('is accepted if an input puts a line break into a title', () => {
    expect(admit(aGate({ title: 'Publish {{inputs.notes}}' })).ok).toBe(true);
  });

  const each = (overrides: object) => ({
    kind: 'forEach' as const,
    name: 'each',
    in: 'inputs.approver',
    stages: [aGate()],
    ...overrides,
  });

  it.each([
    [
      'a gate that is always open',
      { kind: 'gate' as const, name: 'open' },
      'pipeline.stages[1]: gate "open" would always be open; add an approval, ',
    ],
    [
      'a vote of an unknown stage',
      { kind: 'gate' as const, name: 'open', votes: { of: ['wrok'] } },
      'pipeline.stages[1].votes.of[0]: stages.wrok is not defined; did you mean stages.work?',
    ],
    [
      'a vote of an agent without this output',
      { kind: 'gate' as const, name: 'open', votes: { of: ['work'] } },
      'pipeline.stages[1].votes.of[0]: stage "work" produces no vote; add vote to the stage',
    ],
    ['a list of another type', each({}), 'pipeline.stages[1].in: must return a list, returns a string'],
    [
      'an entry with a name that is already used',
      each({ in: '["a"]', as: 'inputs' }),
      'pipeline.stages[1].as: the name "inputs" is already used',
    ],
    [
      'an unknown name inside a list',
      each({ in: '["a"]', stages: [aGate({ title: '{{itme}}' })] }),
      'pipeline.stages[1].stages[0].approval: {{itme}} is not defined; did you mean item?',
    ],
    [
      'a branch that refers to a parallel one',
      {
        kind: 'parallel' as const,
        name: 'side',
        branches: [[anAgentStage([], { name: 'beside' })], [aGate({ title: '{{stages.beside.status}}' })]],
      },
      'pipeline.stages[1].branches[1][0].approval: {{stages.beside.status}} is not defined; available: stages.work.status',
    ],
  ])('is rejected for %s', (_, stage, fault) => {
    expect(faultsOf(admit(anAgentStage(), stage))).toEqual([expect.stringContaining(fault)]);
  });

  it('is rejected for duplicate votes and an impossible quorum', () => {
    const review = anAgentStage([], { name: 'review', artifacts: ['vote'] });
    const gate = (votes: { of: string[]; quorum?: number }) => ({ kind: 'gate' as const, name: 'open', votes });
    const reviews = each({ in: '["a", "b"]', stages: [review] });

    expect(faultsOf(admit(review, gate({ of: ['review', 'review'] })))).toEqual([
      'pipeline.stages[1].votes.of[1]: stage "review" is listed twice; remove one entry',
    ]);
    expect(faultsOf(admit(review, gate({ of: ['review'], quorum: 2 })))).toEqual([
      'pipeline.stages[1].votes.quorum: the quorum must be at most 1, the number of voters, given 2',
    ]);
    expect(faultsOf(admit(reviews, gate({ of: ['review'], quorum: 2 })))).toEqual([]);
  });

  it('with ten thousand stages is rejected immediately', () => {
    const branches = Array.from({ length: 100 }, () => Array.from({ length: 100 }, aGate));
    const began = process.cpuUsage();

    expect(faultsOf(admit({ kind: 'parallel', name: 'side', branches }))).toEqual([
      'pipeline.stages: a pipeline must have at most 500 stages, including nested stages, given 10001',
    ]);
    // Processor time, since the machine may be busy.
    expect(process.cpuUsage(began).user).toBeLessThan(10_000_000);
  });

  it('is rejected for an unclosed template in a default', () => {
    const inputs = { who: { type: 'string' as const, default: '{{run.id}' } };
    const admitted = validateRunRequest(aRunRequest([aGate()], { inputs }), 'r1');

    expect(faultsOf(admitted)).toEqual([expect.stringMatching(/^pipeline\.inputs\.who\.default: {{ is never closed/)]);
  });

  it('is checked for invalid defaults, which do not matter to runs with other inputs', () => {
    const inputs = {
      count: { type: 'number' as const, default: 'a' },
      run: { type: 'string' as const, default: '{{run.id}}', choices: ['r1'] },
      files: {
        type: 'list' as const,
        default: [],
        entries: { type: 'object' as const, fields: { size: { type: 'number' as const, default: '{{run.id}}' } } },
      },
    };
    const request = aRunRequest([aGate()], { inputs });
    const faults = validatePipelineWithoutInputs(Pipeline.parse(request.pipeline), { approvalRules: {} });

    expect(faults.map(({ path, message }) => `${path}: ${message}`)).toEqual([
      'pipeline.inputs.count.default: the value must be a number, given "a"',
      'pipeline.inputs.files.entries.fields.size.default: the value must be a number, given "{{run.id}}"',
    ]);
    expect(validateRunRequest({ ...request, inputs: { count: 1 } }, 'r1')).toMatchObject({ ok: true });
  });

  it('explains how to make a kind known to running processes', () => {
    const pipeline = Pipeline.parse(aRunRequest([anAction('wire_money', {})]).pipeline);
    const [fault] = validatePipelineWithoutInputs(pipeline, { approvalRules: {} });

    expect(fault?.message).toMatch(/given "wire_money"; define the kind .* then restart Mandate/);
  });
});
