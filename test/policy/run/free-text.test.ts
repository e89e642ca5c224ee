import { describe, expect, it } from 'vitest';
import { ExpandedPipeline } from '../../../src/contract/run/short-pipeline.ts';
import { findFreeTextFaults } from '../../../src/policy/run/free-text.ts';
import { aCondition, aGate, anAgentStage, SHORT_PIPELINE } from '../../support/pipelines.ts';

const BOUNDED = {
  team: { type: 'string', choices: ['ana', 'bob'] },
  count: { type: 'number' },
  isUrgent: { type: 'boolean' },
  teams: { type: 'list', entries: { type: 'string', choices: ['ana'] } },
};
const INPUTS = {
  ...BOUNDED,
  note: { type: 'string' },
  'team.note': { type: 'string' },
  code: { type: 'string', pattern: 'A-*' },
  notes: { type: 'list' },
  order: { type: 'object', fields: { id: { type: 'number' }, note: { type: 'string' } } },
};
const VARIABLES = {
  owner: '{{inputs.team}}',
  lead: { cel: "inputs.count > 5.0 ? 'ana' : variables.owner" },
  quoted: 'Re: {{inputs.note}}',
  copied: { cel: 'variables.quoted' },
  indexed: { cel: "inputs['note']" },
  listed: ['{{run.id}}'],
};

function findFaults(stages: readonly unknown[], others: object = { inputs: INPUTS, variables: VARIABLES }): string[] {
  return findFreeTextFaults(ExpandedPipeline.parse({ name: 'test', stages, ...others })).map(({ path }) => path);
}
const askFor = (name: string) => aGate({ approvers: [{ id: `{{${name}}}` }] });
const withAgent = (fields: object) => ({ ...anAgentStage(), agent: { ...anAgentStage().agent, ...fields } });

describe('as an approver', () => {
  it.each([
    'inputs.team',
    'inputs.count',
    'inputs.isUrgent',
    'inputs.order.id',
    'run.requester',
    'variables.owner',
    'variables.lead',
    'stages.work.agentId',
  ])('%s is allowed', (name) => {
    expect(findFaults([anAgentStage(), askFor(name)])).toEqual([]);
  });

  it.each([
    'inputs',
    'inputs.note',
    'inputs.team.note',
    'inputs.code',
    'inputs.notes',
    'inputs.order',
    'inputs.order.note',
    'run',
    'run.id',
    'variables.quoted',
    'variables.copied',
    'variables.indexed',
    'variables.listed',
    'stages.work.outputs.owner',
  ])('%s is refused', (name) => {
    expect(findFaults([anAgentStage(), askFor(name)])).toEqual(['pipeline.stages[1].approval.approvers[0].id']);
  });

  it("a stage's output is allowed only if no agent gets free text", () => {
    const ask = askFor('stages.work.outputs.owner');

    expect(findFaults([anAgentStage(), ask], { inputs: BOUNDED })).toEqual([]);
    expect(findFaults([withAgent({ objective: '{{run.id}}' }), ask], { inputs: BOUNDED })).toHaveLength(1);
  });

  it("a stage's output is refused if the starter can answer an agent's questions", () => {
    const approval = { approvers: [{ id: 'ana' }] };
    const plan = { agent: true, exact: true, replan: true, approval };
    const find = (budget: object) =>
      findFaults([{ ...withAgent({ budget }), plan }, askFor('stages.work.outputs.owner')], { inputs: BOUNDED });

    expect(find({})).toHaveLength(1);
    expect(find({ overseer: approval })).toEqual([]);
  });

  it('an entry is as free as its list', () => {
    const forEach = (list: string) => ({ kind: 'forEach', name: 'all', in: list, stages: [askFor('item')] });

    expect(findFaults([forEach('inputs.teams')])).toEqual([]);
    expect(findFaults([forEach('inputs.notes')])).toEqual(['pipeline.stages[0].stages[0].approval.approvers[0].id']);
  });

  it('free text is reported where the short form has it', () => {
    const pipeline = ExpandedPipeline.parse({ ...SHORT_PIPELINE, inputs: INPUTS, approvers: ['{{inputs.note}}'] });

    expect(findFreeTextFaults(pipeline)).toMatchObject([{ path: 'pipeline.approvers[0]' }]);
  });
});

const NOTE = '{{inputs.note}}';

it.each([
  ['scope', anAgentStage([], { scope: [{ repo: NOTE }] })],
  ['scope[0].task', anAgentStage([], { scope: [{ task: NOTE }] })],
  ['command', withAgent({ command: ['echo', NOTE] })],
  ['environment', withAgent({ environment: [NOTE] })],
  ['workflow', withAgent({ workflow: NOTE })],
  ['sandbox.hosts', withAgent({ sandbox: { hosts: [NOTE] } })],
  ['verify', anAgentStage([], { verify: [{ name: 'test', command: [NOTE] }] })],
  ['baseline', anAgentStage([], { baseline: [NOTE] })],
  ['repository.path', anAgentStage([], { repository: { path: NOTE } })],
  ['escalation', aGate({ escalation: [{ afterSeconds: 60, to: [{ id: NOTE }] }] })],
])('refuses free text in %s', (field, stage) => {
  expect(findFaults([stage])).toEqual([expect.stringContaining(field)]);
});

it('allows free text in an objective, a title and a condition', () => {
  const stages = [withAgent({ objective: NOTE }), aCondition("inputs.note == 'x'", [aGate({ title: NOTE })])];

  expect(findFaults(stages)).toEqual([]);
});

it('refuses a path without choices, at any depth', () => {
  const inputs = {
    chosen: { type: 'path', choices: ['a.txt'] },
    file: { type: 'path', default: 'a.txt' },
    files: { type: 'list', entries: { type: 'object', fields: { file: { type: 'path' } } } },
  };

  expect(findFaults([aGate()], { inputs })).toEqual(['pipeline.inputs.file', 'pipeline.inputs.files']);
});
