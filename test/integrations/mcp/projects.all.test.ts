import { mkdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createCalls } from '../../../src/integrations/calls/gate.ts';
import { createMandate } from '../../../src/client.ts';
import { saveWrappedFile } from '../../../src/config/mcp/wrapped.ts';
import { createAgentRules } from '../../../src/rules/agent-rules.ts';
import { createSource } from '../../../src/rules/source-file.ts';
import { createMcpEntrance, type McpEntrance } from '../../../src/server/mcp/entrance.ts';
import { startPageServer, type PageServer } from '../../../src/server/server.ts';
import { issueAgentKey } from '../../support/agent-key.ts';
import { HookWorld } from '../../support/hook-world.ts';
import { withVersion } from '../../support/with-version.ts';

const BANK = fileURLToPath(new URL('fixtures/bank.mjs', import.meta.url));
const BUDGET = 'wait: 1s\nallow: [{ tool: pay, budget: { sum: input.amount, max: 100, per: 24h } }]';
const PROJECTS = {
  open: { rules: 'extends: built-in\nallow: [{ tool: pay }]', names: ['bank', 'till'] },
  strict: { rules: 'deny: [{ tool: pay }]', names: ['bank'] },
  thrifty: { rules: BUDGET, names: ['purse'] },
  frugal: { rules: BUDGET, names: ['wallet'] },
  stashed: {
    rules: 'wait: 1s\ndeny: [{ tool: pay, when: input.amount > 800 }]\nallow: [{ tool: pay }]',
    names: ['safe'],
  },
};

let world: HookWorld;
let mcp: McpEntrance;
let server: PageServer;

const getFolder = (name: string): string => join(realpathSync(world.project), name);

beforeAll(async () => {
  world = await HookWorld.start();
  const { config, client, store, folder: dataFolder } = world.mandate;
  for (const [name, { rules, names }] of Object.entries(PROJECTS)) {
    const project = getFolder(name);
    mkdirSync(project);
    writeFileSync(join(project, 'mandate.rules.yaml'), withVersion(rules));
    const servers = names.map((name) => ({ name, launch: { command: process.execPath, args: [BANK], env: {} } }));
    const file = join(project, '.mcp.json');
    saveWrappedFile(dataFolder, { file, project, client: 'claude', servers, entries: {}, before: '', after: '' });
  }
  const rules = createAgentRules(store);
  const calls = createCalls({
    ...config,
    client,
    store,
    user: 'ana',
    trustNamespace: true,
    limits: { limits: undefined, perAgent: undefined },
    loadRules: rules.load,
    loadAppliedRules: rules.loadApplied,
  });
  const env = { ...process.env, CODEX_HOME: getFolder('codex') };
  mcp = createMcpEntrance({ store, calls, limits: undefined, log: () => undefined, dataFolder, env });
  const options = { store, calls, mcp, mandate: createMandate(client), operators: undefined };
  server = await startPageServer({ ...options, cancelStandingApproval: async () => undefined }, '127.0.0.1', 0);
});
afterAll(async () => {
  await mcp.close();
  await server.close();
  await world.stop();
});

/** Connects with a new key that was created in a project's folder. */
async function connect(agent: string, name: string, project = agent) {
  const { store } = world.mandate;
  const folder = getFolder(project);
  const place = agent in PROJECTS ? { file: join(folder, 'mandate.rules.yaml') } : { folder };
  await store.rules.save({ ...createSource(agent, 'file', null), ...place }, { by: null }, 0);
  const requestInit = { headers: { Authorization: `Bearer ${await issueAgentKey(store, agent)}` } };
  const client = new Client({ name: 'claude-code', version: '1' });
  onTestFinished(() => client.close());
  await client.connect(new StreamableHTTPClientTransport(new URL(`/mcp/${name}`, server.localUrl), { requestInit }));
  return async (tool: string, input: Record<string, unknown> = {}) =>
    JSON.stringify(await client.callTool({ name: tool, arguments: input }));
}

async function pay(agent: string, name: string, more = {}, project = agent): Promise<string> {
  return (await connect(agent, name, project))('pay', { to: agent, ...more });
}

it('gives each key the server and the rules of its own project', async () => {
  expect(await pay('open', 'bank')).toContain('pay open 0 done');
  expect(await pay('strict', 'bank')).toContain('Denied by rule pay');
});

it.each([
  ['strict', 'till'],
  ['elsewhere', 'till'],
  ['elsewhere', 'bank'],
])("tells a key of %s no more about another project's %s than about a missing server", async (agent, name) => {
  const readRefusal = (server: string) => pay(agent, server).catch(String);

  expect(await readRefusal(name)).toContain(`The project of ${agent} has no MCP server with this name.`);
  expect(await readRefusal(name)).toBe(await readRefusal('missing'));
});

it('counts all clients of a project in its budget, and no other project', async () => {
  expect(await pay('first', 'purse', { amount: 60 }, 'thrifty')).toContain('pay first 60 done');
  expect(await pay('second', 'purse', { amount: 41 }, 'thrifty')).toContain('Waiting');
  expect(await pay('second', 'purse', { amount: 40 }, 'thrifty')).toContain('pay second 40 done');
  expect(await pay('frugal', 'wallet', { amount: 100 })).toContain('pay frugal 100 done');
});

it("doesn't list the open requests of a key's other sessions", async () => {
  const [ana, ben] = [await connect('thrifty', 'purse'), await connect('thrifty', 'purse')];
  expect(await ana('pay', { to: 'marked', amount: 500 })).toContain('Waiting');

  expect(await ben('mandate_check_request')).toContain('No request is open.');
  expect(await ana('mandate_check_request')).toContain('marked');
});

it('refuses to read a file with credentials, as a run does', async () => {
  const call = await connect('open', 'bank');

  expect(await call('balance', { path: '.env' })).toContain('Denied by rule leak-secrets');
  expect(await call('balance', { path: '.env.example' })).not.toContain('Denied');
});

it('keeps the restrictions of a rules file that has vanished, and ends its permissions', async () => {
  expect(await pay('third', 'safe', { amount: 20 }, 'stashed')).toContain('pay third 20 done');

  rmSync(join(getFolder('stashed'), 'mandate.rules.yaml'));
  expect(await pay('third', 'safe', { amount: 900 }, 'stashed')).toContain('Denied by rule pay');
  expect(await pay('third', 'safe', { amount: 21 }, 'stashed')).toContain('Waiting');

  writeFileSync(join(getFolder('stashed'), 'mandate.rules.yaml'), '');
  expect(await pay('third', 'safe', { amount: 901 }, 'stashed')).toContain('Denied by rule pay');
});

it("protects a client's settings where the server's variables have moved them", async () => {
  expect(await pay('open', 'bank', { path: join(getFolder('codex'), 'config.toml') })).toContain('change-guardrails');
});
