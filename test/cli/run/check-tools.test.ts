import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { findUnusableTools, listSessionWarnings, listToolWarnings } from '../../../src/cli/run/check-tools.ts';
import { ModelSettings } from '../../../src/contract/agent/model.ts';
import { listRunServers, PINS_FILE, RunServers } from '../../../src/contract/dispatch/mcp-server.ts';
import { Pipeline, type AgentStage } from '../../../src/contract/run/pipeline.ts';

async function check({ model = 'openai/any', kinds = ['webhook'], properties = {} }) {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'check-tools-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const pins = { 'crm/show': { inputSchema: { type: 'object', properties } } };
  writeFileSync(path.join(folder, PINS_FILE), JSON.stringify(pins));
  const mcpServers = listRunServers(RunServers.parse({ crm: { command: ['crm'], read: ['show'] } }), folder);
  const config = { mcpServers, models: { default: ModelSettings.parse(model) } };
  const agent = { id: 'clerk', workflow: 'built-in', objective: 'Work.' };
  const actions = kinds.map((kind) => ({ kind, approval: 'none' }));
  const pipeline = Pipeline.parse({
    name: 'job',
    stages: [{ kind: 'agent', name: 'work', agent, actions, reads: ['crm'] }],
  });
  const errors = (await findUnusableTools(pipeline, config)).map(({ message }) => message);
  return { errors, warnings: listToolWarnings(pipeline.stages[0] as AgentStage, config) };
}

const listKinds = (count: number) => Array.from({ length: count }, (_, index) => `kind_${index}`);

it("counts reads and the agent's own tools toward OpenAI's limit", async () => {
  expect(await check({ kinds: listKinds(123) })).toEqual({ errors: [], warnings: [] });
  expect((await check({ kinds: listKinds(124) })).errors).toEqual([expect.stringContaining('are 125 tools')]);
});

it('only warns of that limit for another provider', async () => {
  expect(await check({ model: 'anthropic/any', kinds: listKinds(124) })).toEqual({
    errors: [],
    warnings: [expect.stringContaining('are 125 tools')],
  });
});

it.each([
  [{ kinds: ['a'.repeat(65)] }, 'longer than 64 characters'],
  [{ kinds: ['finish'] }, 'its own tool named finish'],
  [{ properties: { id: {}, ID: {} } }, "crm/show can't be used"],
])('refuses a tool that can never work: %j', async (settings, problem) => {
  expect((await check(settings)).errors).toEqual([expect.stringContaining(problem)]);
});

it.each([
  ['a local server', { command: ['crm'] }, 'customer', [/one customer stops the whole plan, because the server crm/]],
  ['a remote server', { url: 'https://crm.example' }, 'customer', [/stops the whole plan, if the server crm/]],
  ['a stateless server', { command: ['crm'], stateless: true }, 'customer', []],
  ['a plan without items', { command: ['crm'] }, undefined, []],
])('says whether sessions keep items from continuing: %s', (_, server, item, expected) => {
  const servers = RunServers.parse({
    crm: { ...server, actions: ['note'] },
    docs: { command: ['docs'], read: ['show'] },
  });
  const stage = { plan: { item }, actions: [{ kind: 'crm/note' }], reads: ['docs'] } as unknown as AgentStage;

  const warnings = listSessionWarnings(stage, { mcpServers: listRunServers(servers, os.tmpdir()), models: {} });

  expect(warnings).toEqual(expected.map((pattern) => expect.stringMatching(pattern)));
});
