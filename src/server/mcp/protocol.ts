// Only the SDK's low-level server can offer the tools of another server. It is marked as deprecated for other uses.
/* oxlint-disable typescript/no-deprecated */
import { randomUUID } from 'node:crypto';
import { CLIENT_INFO_META_KEY, Server } from '@modelcontextprotocol/server';
import type {
  CallToolResult,
  Implementation,
  Notification,
  Progress,
  ServerCapabilities,
  ServerContext,
} from '@modelcontextprotocol/server';
import { ProtocolError } from '@modelcontextprotocol/client';
import { readKnownServer } from '../../config/mcp/files.ts';
import { summarizeIssues } from '../../contract/issues.ts';
import { JsonObject } from '../../contract/json.ts';
import {
  CHECK_REQUEST,
  GATEWAY_CHECK,
  identifyClient,
  listOfferedTools,
  OWN_PROFILE,
  REQUEST_APPROVAL,
} from '../../contract/mcp.ts';
import type { ServerProfile } from '../../contract/mcp.ts';
import { errorMessage } from '../../contract/text.ts';
import { checkAgentKey } from '../api/agent-key.ts';
import { ServerUnavailable } from './connect.ts';
import { checkRequest, requestApproval } from './own-tools.ts';
import { admitReading, NotRead, read } from './reading.ts';
import { callServerTool } from './server-tools.ts';
import { refuse } from './session.ts';
import type { Exchange, McpSession } from './session.ts';
import type { Upstream } from './upstream.ts';

const PASSED_ON = {
  resources: [
    'resources/list',
    'resources/templates/list',
    'resources/read',
    'resources/subscribe',
    'resources/unsubscribe',
  ],
  prompts: ['prompts/list', 'prompts/get'],
  completions: ['completion/complete'],
  logging: ['logging/setLevel'],
} as const;

/** What differs between the pipe and HTTP. */
export interface McpChannel {
  /** Whether the JSON-RPC ids are unique in the session, so that a repeated request can be recognised. */
  readonly hasStableIds: boolean;
  /** The name of the client, if an earlier connection has received it. */
  readonly clientName?: string | undefined;
  /** Returns a further signal that ends the wait for a request. */
  readonly watch?: (id: string | number) => AbortSignal;
}

/** Returns the MCP server that a client talks to. */
export async function createMcpServer(session: McpSession, channel: McpChannel): Promise<Server> {
  const { upstream } = session;
  const { serverInfo, capabilities, instructions } =
    upstream === undefined ? OWN_PROFILE : await findProfile(upstream, session);
  const server = new Server(serverInfo, { capabilities, ...(instructions !== undefined && { instructions }) });
  const toExchange = (context: ServerContext): Exchange => createExchange(session, channel, server, context);
  server.setRequestHandler('tools/list', async () => ({
    tools: upstream === undefined ? [...OWN_PROFILE.tools] : listOfferedTools((await upstream.open()).known.tools),
  }));
  server.setRequestHandler('tools/call', ({ params }, context) =>
    callTool(params.name, params.arguments ?? {}, toExchange(context)),
  );
  if (upstream !== undefined) passOn(server, capabilities, upstream, toExchange);
  return server;
}

/** Uses the last known profile, because clients do not wait long for a server's start. */
async function findProfile(upstream: Upstream, { gateway }: McpSession): Promise<ServerProfile> {
  const { id, name } = upstream.server;
  const opened = upstream.open().then(
    ({ known }) => known,
    (error: unknown) => ({
      serverInfo: { name, version: '' },
      capabilities: { tools: { listChanged: true } },
      instructions: errorMessage(error),
      tools: [],
    }),
  );
  return readKnownServer(gateway.dataFolder, id) ?? opened;
}

function passOn(
  server: Server,
  capabilities: ServerCapabilities,
  upstream: Upstream,
  toExchange: (context: ServerContext) => Exchange,
): void {
  const methods = Object.entries(PASSED_ON).flatMap(([capability, each]) => (capability in capabilities ? each : []));
  for (const method of methods) {
    server.setRequestHandler(method, async ({ params }, context) => {
      const exchange = toExchange(context);
      if (method === 'resources/read' || method === 'prompts/get') await admitReading(exchange);
      const { _meta, ...others } = params ?? {};
      return read({ method, params: others }, method, upstream, exchange);
    });
  }
  // The client may have gone, or its version of the protocol may lack the notification.
  const notify = (notification: Notification): void => void server.notification(notification).catch(() => undefined);
  upstream.on('notification', notify);
  // oxlint-disable-next-line unicorn/prefer-add-event-listener
  server.onclose = () => void upstream.off('notification', notify);
}

async function callTool(name: string, given: unknown, exchange: Exchange): Promise<CallToolResult> {
  const { upstream, gateway } = exchange.session;
  const { data: input, error: invalid } = JsonObject.safeParse(given);
  if (input === undefined) return refuse(`Nothing was asked or done. ${summarizeIssues(invalid, given)}`);
  try {
    if (name === (upstream === undefined ? CHECK_REQUEST : GATEWAY_CHECK).name)
      return await checkRequest(input, exchange);
    if (upstream !== undefined) return await callServerTool({ name, input }, upstream, exchange);
    if (name === REQUEST_APPROVAL.name) return await requestApproval(input, exchange);
    return refuse(`This tool does not exist. Use ${REQUEST_APPROVAL.name} or ${CHECK_REQUEST.name}.`);
  } catch (error) {
    if (error instanceof ProtocolError) throw error;
    if (error instanceof NotRead) return refuse(error.message);
    const next = 'This call was not sent. Continue with other work, and tell the person who runs you.';
    if (error instanceof ServerUnavailable) return refuse(`${error.message} ${next}`);
    gateway.log({ level: 'ERROR', message: 'an MCP call failed', tool: name, error: errorMessage(error) });
    return refuse(`Mandate cannot check this call: ${errorMessage(error).replace(/[.]$/, '')}. ${next}`);
  }
}

function createExchange(
  session: McpSession,
  channel: McpChannel,
  server: Server,
  { mcpReq, http }: ServerContext,
): Exchange {
  const envelope = mcpReq.envelope as Readonly<Record<string, Implementation | undefined>> | undefined;
  const info = envelope?.[CLIENT_INFO_META_KEY] ?? server.getClientVersion();
  const { agent, patienceSeconds } = identifyClient(info?.name ?? channel.clientName);
  const progressToken = mcpReq._meta?.progressToken;
  const keyId = http?.authInfo?.clientId;
  let last = 0;
  const onProgress = (given: Progress): void => {
    if (progressToken === undefined) return;
    // Progress must increase, also when that of the server follows that of the wait.
    last = Math.max(given.progress, last + 1e-6);
    const params = { ...(session.upstream?.redact(given) ?? given), progress: last, progressToken };
    mcpReq.notify({ method: 'notifications/progress', params }).catch(() => undefined);
  };
  return {
    session,
    agent: session.agent ?? agent,
    message: channel.hasStableIds ? JSON.stringify([session.id, mcpReq.id]) : randomUUID(),
    patienceSeconds,
    signal: channel.watch === undefined ? mcpReq.signal : AbortSignal.any([mcpReq.signal, channel.watch(mcpReq.id)]),
    checkKey: keyId === undefined ? undefined : () => checkAgentKey(keyId, session.gateway.store),
    onProgress,
  };
}
