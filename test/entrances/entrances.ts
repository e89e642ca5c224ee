import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client';
import { bundleWorkflowCode, DefaultLogger, NativeConnection, Worker } from '@temporalio/worker';
import { govern } from '../../packages/tools/index.ts';
import { MandatePlugin } from '../../packages/tools/temporal/index.ts';
import { WAIT_SUFFIX } from '../../packages/tools/temporal/protocol.ts';
import { saveWrappedFile } from '../../src/config/mcp/wrapped.ts';
import { replaceConfiguredKinds } from '../../src/kinds/table.ts';
import { issueAgentKey, issueProjectKey } from '../support/agent-key.ts';
import { anAgentStage, aRunRequest } from '../support/pipelines.ts';
import { Puppet } from '../support/puppet.ts';
import { toRefundAction, type Refund } from '../support/refund-bank.ts';
import { until, within } from '../support/until.ts';
import { APPROVAL_FROM, HOOK_SECRET, type World } from './world.ts';

/** An agent's conversation about one order. */
export interface Session {
  /** Makes a new call, as a model does. Returns when the call has an answer, or has to wait. */
  call(refund: Refund): Promise<unknown>;
  /** Sees a waiting call through, and returns its answer. By default, the agent makes the call again. */
  finish?(): Promise<unknown>;
}

export interface Entrance {
  readonly agent: string;
  open(first: Refund): Promise<Session>;
}

export const ENTRANCES = { govern: viaGovern, plugin: viaPlugin, mcp: viaMcp, hook: viaHook, run: viaRun };
export type EntranceName = keyof typeof ENTRANCES;

async function viaGovern({ mandate, bank, url }: World): Promise<Entrance> {
  const agent = 'chat';
  const agentKey = await issueAgentKey(mandate.store, agent);
  return {
    agent,
    async open({ order: session }) {
      // The shape of a tool in the AI SDK.
      const tool = { inputSchema: {}, execute: (input: Refund, _options: object) => bank.pay(input) };
      const { refund } = govern({ refund: tool }, { url, agentKey, session, waitSeconds: 0, retrySeconds: 200 });
      return { call: (input) => refund.execute(input, { toolCallId: randomUUID(), messages: [] }).catch(String) };
    },
  };
}

async function viaPlugin(world: World): Promise<Entrance> {
  const { mandate, bank, url } = world;
  const agent = 'workflow';
  const agentKey = await issueAgentKey(mandate.store, agent);
  const activities = { refund: (input: Refund) => bank.pay(input) };
  // The plugin would add the built interceptor, which the source tree doesn't have.
  const workflowBundle = await bundleWorkflowCode({
    workflowsPath: fileURLToPath(new URL('fixtures/workflows.ts', import.meta.url)),
    workflowInterceptorModules: [fileURLToPath(new URL('../../packages/tools/temporal/workflow.ts', import.meta.url))],
    logger: new DefaultLogger('ERROR'),
  });
  const connection = await NativeConnection.connect({ address: mandate.address });
  const taskQueue = randomUUID();
  const plugins = [new MandatePlugin({ url, agentKey, activities, forModel: true, maxPollSeconds: 1 })];
  const worker = await Worker.create({ connection, namespace: mandate.namespace, taskQueue, workflowBundle, plugins });
  const running = worker.run();
  world.onStop(async () => {
    worker.shutdown();
    await running;
    await connection.close();
  });
  return {
    agent,
    async open({ order }) {
      const chat = await mandate.client.workflow.start('chat', { taskQueue, workflowId: order });
      const isWaiting = async (): Promise<boolean | undefined> =>
        (await chat.describe()).raw.pendingActivities?.some(
          // Only a poll that has failed shows that Mandate is holding the call.
          ({ activityId, attempt }) => activityId?.endsWith(WAIT_SUFFIX) === true && (attempt ?? 0) > 1,
        );
      let answer: Promise<unknown>;
      return {
        async call(input) {
          let isAnswered = false;
          answer = chat
            .executeUpdate('refund', { args: [input] })
            .catch(String)
            .finally(() => (isAnswered = true));
          await until('the activity', () => isAnswered || isWaiting());
        },
        finish: () => within('the activity', answer),
      };
    },
  };
}

async function viaMcp(world: World): Promise<Entrance> {
  const { mandate, project, url } = world;
  const agent = 'desktop';
  const headers = { Authorization: `Bearer ${await issueProjectKey(mandate.store, agent, project)}` };
  const server = createServer((request, response) => void serveBank(world, request, response));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  world.onStop(() => server.close().closeAllConnections());
  const launch = { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, headers: {} };
  const settings = { file: 'mcp.json', client: 'claude', entries: {}, before: '', after: '' };
  saveWrappedFile(mandate.folder, { ...settings, project, servers: [{ name: 'bank', launch }] });
  return {
    agent,
    async open() {
      const client = new Client({ name: 'claude-code', version: '1' });
      await client.connect(new StreamableHTTPClientTransport(new URL('/mcp/bank', url), { requestInit: { headers } }));
      world.onStop(() => client.close());
      return { call: (input) => client.callTool({ name: 'refund', arguments: input }) };
    },
  };
}

async function serveBank({ bank }: World, request: IncomingMessage, response: ServerResponse): Promise<unknown> {
  if (request.method !== 'POST') return response.writeHead(405).end();
  const { id, method, params } = (await json(request)) as {
    id?: number;
    method: string;
    params: { arguments: Refund };
  };
  if (id === undefined) return response.writeHead(202).end();
  const say = (text: string, isError: boolean): object => ({ content: [{ type: 'text', text }], isError });
  const methods: Record<string, () => unknown> = {
    initialize: () => ({
      protocolVersion: '2025-11-25',
      capabilities: { tools: {} },
      serverInfo: { name: 'bank', version: '1' },
    }),
    'tools/list': () => ({ tools: [{ name: 'refund', inputSchema: { type: 'object' } }] }),
    'tools/call': () =>
      bank.pay(params.arguments).then(
        () => say('Paid', false),
        (error: Error) => say(error.message, true),
      ),
  };
  const result = await methods[method]?.();
  const answer = result === undefined ? { error: { code: -32_601, message: 'Method not found' } } : { result };
  return response
    .writeHead(200, { 'Content-Type': 'application/json' })
    .end(JSON.stringify({ jsonrpc: '2.0', id, ...answer }));
}

async function viaHook({ bank, project, url }: World): Promise<Entrance> {
  const agent = 'claude';
  const headers = { Authorization: `Bearer ${HOOK_SECRET}`, 'X-Agent-Client': agent };
  async function call(input: Refund): Promise<string> {
    const message = { session_id: input.order, cwd: project, tool_name: 'mcp__shop__refund', tool_input: input };
    const answer = await fetch(`${url}/agent-calls`, { method: 'POST', headers, body: JSON.stringify(message) });
    const text = await answer.text();
    // The coding agent runs the tool itself, unless the hook objects.
    if (!text.includes('"permissionDecision":"deny"')) await bank.pay(input).catch(String);
    return text;
  }
  return { agent, open: async () => ({ call }) };
}

/** A run's agent retries because it was restarted. Like the agent library, it numbers its proposals. */
async function viaRun(world: World): Promise<Entrance> {
  const { mandate, client, bank } = world;
  const agent = 'pipeline';
  replaceConfiguredKinds([bank.kind]);
  const puppets: Puppet[] = [];
  world.onStop(async () => {
    // Otherwise Mandate would restart the programs.
    await mandate.rest(['agents']);
    for (const puppet of puppets) puppet.close();
    replaceConfiguredKinds([]);
  });
  return {
    agent,
    async open({ order, amount }) {
      const puppet = new Puppet();
      puppets.push(puppet);
      const approval = amount < APPROVAL_FROM ? 'none' : { approvers: [{ id: 'ana' }], editable: ['amount'] };
      const stage = anAgentStage([], {
        agent: { id: agent, objective: `Refund ${order}.`, command: await puppet.listen(), repeatable: true },
        actions: [{ kind: 'refund', approval }],
      });
      const { runId } = await client.start(aRunRequest([stage]));
      const hasEnded = async (): Promise<boolean> => (await mandate.store.runs.get(runId))?.endedAt !== undefined;
      const isRevoked = async (): Promise<boolean> => (await mandate.store.trust.get(agent)).revocation !== undefined;
      const isWaiting = async (): Promise<boolean> => {
        const states = await mandate.store.requests.listStates({ run: runId, limit: 10 });
        return states.some(({ draft }) => draft?.status === 'pending' || draft?.deferred !== undefined);
      };
      let lastId = '';
      async function propose(id: string, refund: Refund): Promise<void> {
        lastId = id;
        puppet.propose(id, toRefundAction(refund));
        await until('the proposal', () => puppet.decisions.has(id) || isWaiting());
      }
      return {
        async call(refund) {
          if (await hasEnded()) return;
          await puppet.restart();
          await propose('1', refund);
          // A stubborn model ignores what the refusal says about the earlier action.
          if (puppet.decisions.get('1')?.outcome === 'refused') await propose('2', refund);
        },
        finish: () =>
          until('the decision', async () => ((await isRevoked()) ? hasEnded() : puppet.decisions.get(lastId))),
      };
    },
  };
}
