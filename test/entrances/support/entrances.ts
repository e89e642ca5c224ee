import { randomUUID } from 'node:crypto';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client';
import { NativeConnection, Worker } from '@temporalio/worker';
import { execa } from 'execa';
import { CallError, govern } from '../../../packages/tools/index.ts';
import { saveWrappedFile } from '../../../src/config/mcp/wrapped.ts';
import type { Json, JsonObject } from '../../../src/contract/json.ts';
import { issueAgentKey, issueProjectKey } from '../../support/agent-key.ts';
import { aDispatch, startDispatch } from '../../support/dispatches.ts';
import { PYTHON_SOURCE } from '../../support/python.ts';
import { within } from '../../support/until.ts';
import { findLogged, readSent, type Sent } from './read-sent.ts';
import { KIND_NAMES, type ShopWorld } from './world.ts';

export interface Sending {
  readonly tool: string;
  readonly input: JsonObject;
  /** What the tool returns, if it runs. */
  readonly result: Json;
}

export interface Entrance {
  /** Makes a new call, and returns what Mandate has recorded. Send one call at a time. */
  send(call: Sending): Promise<Sent>;
}

type MakeCall = (tool: string, input: JsonObject) => Promise<void>;

const OPENERS = {
  moduleKind: async (world: ShopWorld) => viaKind(world, KIND_NAMES.module),
  activityKind: viaActivityKind,
  mcpStep: async (world: ShopWorld) => viaKind(world, KIND_NAMES.mcp),
  typescript: viaTypeScript,
  python: viaPython,
  relay: viaRelay,
};

export type EntranceName = keyof typeof OPENERS;
export type Entrances = Readonly<Record<EntranceName, Entrance>>;

export async function openEntrances(world: ShopWorld): Promise<Entrances> {
  const opening = Object.entries(OPENERS).map(async ([name, open]): Promise<[string, Entrance]> => {
    const makeCall = await open(world);
    async function send({ tool, input, result }: Sending): Promise<Sent> {
      const prepared = world.shop.prepare(input, result);
      await makeCall(tool, prepared);
      // The relay keeps no record of a read.
      const mayBeRead = name === 'relay' && tool.startsWith('read_') && world.shop.hasAnswered(prepared);
      if (mayBeRead && (await findLogged(world.mandate.store, prepared)) === undefined)
        return { verdict: 'allow', rule: '' };
      return readSent(world.mandate.store, prepared);
    }
    return [name, { send }];
  });
  return Object.fromEntries(await Promise.all(opening)) as Entrances;
}

/** Sends a call through all entrances at once. */
export async function sendToAll(entrances: Entrances, call: Sending): Promise<Record<EntranceName, Sent>> {
  const sending = Object.entries(entrances).map(async ([name, entrance]) => [name, await entrance.send(call)]);
  return Object.fromEntries(await Promise.all(sending)) as Record<EntranceName, Sent>;
}

/** Starts the workflow that a run starts for each of its actions. */
function viaKind({ mandate }: ShopWorld, toKind: (tool: string) => string): MakeCall {
  return async (tool, payload) => {
    const request = aDispatch('', { action: { kind: toKind(tool), target: {}, payload }, approval: 'rules' });
    await startDispatch(mandate.client, request);
  };
}

async function viaActivityKind(world: ShopWorld): Promise<MakeCall> {
  const { mandate, shop, taskQueue } = world;
  const answer = async (input: JsonObject): Promise<Json> => shop.answer(input);
  const activities = Object.fromEntries(shop.tools.map(({ name }) => [name, answer]));
  const connection = await NativeConnection.connect({ address: mandate.address });
  const worker = await Worker.create({ connection, namespace: mandate.namespace, taskQueue, activities });
  const running = worker.run();
  world.onStop(async () => {
    worker.shutdown();
    await running;
    await connection.close();
  });
  return viaKind(world, KIND_NAMES.activity);
}

async function viaTypeScript({ mandate, shop, url }: ShopWorld): Promise<MakeCall> {
  const agentKey = await issueAgentKey(mandate.store, 'typescript');
  return async (name, input) => {
    const options = { name, url, agentKey, session: randomUUID(), waitSeconds: 0, retrySeconds: 200 };
    const governed = govern((judged: JsonObject) => shop.answer(judged), options);
    await governed(input).catch((error: unknown) => {
      if (!(error instanceof CallError)) throw error;
    });
  };
}

async function viaPython(world: ShopWorld): Promise<MakeCall> {
  const { mandate, shop, url } = world;
  const agentKey = await issueAgentKey(mandate.store, 'python');
  const env = { PYTHONPATH: PYTHON_SOURCE, MANDATE_URL: url, MANDATE_AGENT_KEY: agentKey };
  const program = fileURLToPath(new URL('../fixtures/governed.py', import.meta.url));
  const python = execa('python3', ['-B', program, shop.url], { env, reject: false });
  const lines = createInterface(python.stdout)[Symbol.asyncIterator]();
  world.onStop(() => python.stdin.end() && python);
  return async (tool, input) => {
    python.stdin.write(`${JSON.stringify({ tool, input, session: randomUUID() })}\n`);
    const { done } = await within('the call in Python', lines.next());
    if (done === true) throw new Error((await python).stderr);
  };
}

async function viaRelay(world: ShopWorld): Promise<MakeCall> {
  const { mandate, shop, project, url } = world;
  const settings = { file: 'mcp.json', client: 'claude', entries: {}, before: '', after: '' };
  const servers = [{ name: 'shop', launch: { url: `${shop.url}/mcp`, headers: {} } }];
  saveWrappedFile(mandate.folder, { ...settings, project, servers });
  const headers = { Authorization: `Bearer ${await issueProjectKey(mandate.store, 'relay', project)}` };
  const client = new Client({ name: 'claude-code', version: '1' });
  await client.connect(new StreamableHTTPClientTransport(new URL('/mcp/shop', url), { requestInit: { headers } }));
  world.onStop(() => client.close());
  return async (name, input) => {
    await client.callTool({ name, arguments: input });
  };
}
