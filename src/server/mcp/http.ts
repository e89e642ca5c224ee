import { randomUUID } from 'node:crypto';
import { classifyInboundRequest } from '@modelcontextprotocol/server';
import { loadRestrictingRules } from '../../integrations/calls/entrances/mcp.ts';
import { resolveServer } from '../../config/mcp/wrapped.ts';
import { identifyClient, type McpServer } from '../../contract/mcp.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { findHeaderMismatch } from '../../integrations/mcp/headers.ts';
import {
  admitPacket,
  answerWith,
  createPacket,
  getStatedVersion,
  isRequest,
  type Packet,
  type RpcFields,
} from '../../integrations/mcp/message.ts';
import { refuseHeader } from '../../integrations/mcp/tool-calls.ts';
import { findSource } from '../../policy/rule-source.ts';
import { loadHookRules } from '../../integrations/project-rules/hook-rules.ts';
import { checkAgentKey } from '../api/agent-key.ts';
import { findWrappedServer } from './find-server.ts';
import { HttpSession } from './http-session.ts';
import { refuseRequest } from './refusal.ts';
import type { McpSession, McpShared } from './session.ts';
import { toJsonResponse } from './streams.ts';

const SESSION_HEADER = 'Mcp-Session-Id';
const VERSION_HEADER = 'Mcp-Protocol-Version';
// Clients of this version send no header.
const DEFAULT_VERSION = '2025-03-26';
// The id names the client, because only the first request of a session does, and Mandate may restart.
const SESSION_ID = /^mcp-[\da-f]{12}\.([\w-]{0,40})$/;
const IDLE_MS = 30 * 60_000;
// Each session may have a process.
const MAX_SESSIONS_PER_AGENT = 50;
const MAX_DELETED = 1_000;

/** A request of an agent whose key is valid. */
export interface HttpCall {
  readonly agent: string;
  readonly keyId: string;
  /** Missing for Mandate's own tools. */
  readonly name: string | undefined;
  readonly request: Request;
}

export interface HttpSessions {
  readonly answer: (call: HttpCall) => Promise<Response>;
  close(): Promise<void>;
}

type HttpTarget = Omit<McpSession, 'shared' | 'id'> & { readonly server?: McpServer };

interface Entry {
  readonly agent: string;
  readonly session: HttpSession;
  readonly timer: NodeJS.Timeout;
  /** Set once the server has accepted a request. */
  isUsed?: true;
}

export function createHttpSessions(shared: McpShared): HttpSessions {
  const entries = new Map<string, Entry>();
  const closing = new Set<Promise<void>>();
  const deleted = new Set<string>();

  const close = (key: string): void => {
    const entry = entries.get(key);
    if (entry === undefined) return;
    entries.delete(key);
    clearInterval(entry.timer);
    const closed = entry.session.close().finally(() => closing.delete(closed));
    closing.add(closed);
  };
  const add = (key: string, agent: string, session: HttpSession): Entry => {
    const [oldest, ...others] = [...entries].filter(([, each]) => each.agent === agent);
    if (oldest !== undefined && others.length + 1 >= MAX_SESSIONS_PER_AGENT) close(oldest[0]);
    return { agent, session, timer: setInterval(() => session.isBusy() || close(key), IDLE_MS).unref() };
  };

  return {
    async answer(call) {
      const { agent, keyId, name, request } = call;
      const { method, headers } = request;
      const packet = method === 'POST' ? admitPacket(await request.text()) : undefined;
      if (packet !== undefined && 'refusal' in packet) return toJsonResponse(packet.refusal, 400);
      const isStateless = packet !== undefined && getStatedVersion(packet) !== undefined;
      const isFirst = packet?.rpc.method === 'initialize' && !isStateless;
      const given = isFirst ? createSessionId(packet) : isStateless ? '' : (headers.get(SESSION_HEADER) ?? '');
      const [, client] = SESSION_ID.exec(given) ?? [];
      // Clients without a session share one for a day.
      const id = client === undefined ? `mcp-${new Date().toISOString().slice(0, 10)}` : given;
      const key = JSON.stringify([agent, name, id, isStateless]);
      const target = entries.has(key) ? undefined : await findTarget(call, shared);
      if (target instanceof Response) return target;
      const refusal = packet && checkEnvelope(packet, headers);
      if (refusal !== undefined) return refusal;
      if (deleted.has(key) || (given !== '' && client === undefined))
        return refuseRequest(404, 'This session has ended. Start a new one with initialize.');
      if (packet === undefined && client === undefined) return refuseRequest(405, `${method} needs a session.`);
      if (method === 'DELETE') {
        close(key);
        if (deleted.add(key).size > MAX_DELETED) deleted.delete(deleted.values().next().value ?? '');
        return new Response(null, { status: 200 });
      }

      // Another request may have opened the session meanwhile.
      let entry = entries.get(key);
      if (entry === undefined) {
        const { server, ...rules } = target as HttpTarget;
        entry = add(key, agent, new HttpSession({ ...rules, shared, agent, id }, server, client === undefined));
        if (!isFirst && !isStateless) entry.session.relay.resume(createHandshake(client, headers));
      }
      // The least recently used session comes first.
      entries.delete(key);
      entries.set(key, entry);
      entry.timer.refresh();
      if (packet === undefined) return entry.session.listen(request);
      // A session can be used with each key of its agent, so the key travels with the request.
      const response = await entry.session.post(packet, request, () => checkAgentKey(keyId, shared.store));
      if (isFirst) response.headers.set(SESSION_HEADER, id);
      if (response.ok) entry.isUsed = true;
      // A client has only tried whether the server speaks the protocol of 2026.
      else if (packet.rpc.method === 'server/discover' && !entry.isUsed && !entry.session.isBusy()) close(key);
      return response;
    },

    async close() {
      for (const key of entries.keys()) close(key);
      await Promise.all(closing);
    },
  };
}

/** Refuses a message whose headers or `_meta` break the protocol, as the server would over HTTP. */
function checkEnvelope(packet: Packet, headers: Headers): Response | undefined {
  const route = classifyInboundRequest({
    httpMethod: 'POST',
    // The classification knows only safe integers.
    body: {
      ...packet.rpc,
      ...(typeof packet.rpc.id === 'number' && !Number.isSafeInteger(packet.rpc.id) && { id: 0 }),
    },
    ...omitUndefined({
      protocolVersionHeader: headers.get(VERSION_HEADER) ?? undefined,
      mcpMethodHeader: headers.get('Mcp-Method') ?? undefined,
    }),
  });
  if (route.kind === 'reject') {
    const { code, message, data, httpStatus } = route;
    const error = { code, message, data };
    return toJsonResponse(
      isRequest(packet) ? answerWith(packet, { error }) : createPacket({ id: null, error }),
      httpStatus,
    );
  }
  const mismatch = isRequest(packet) ? findHeaderMismatch(packet, headers) : undefined;
  return mismatch === undefined ? undefined : toJsonResponse(refuseHeader(packet, mismatch), 400);
}

function createSessionId({ rpc }: Packet): string {
  const name = String((rpc.params?.['clientInfo'] as RpcFields | undefined)?.['name']);
  const known = identifyClient(name).agent === 'mcp' ? '' : name.replaceAll(/[^\w-]/g, '').slice(0, 40);
  return `mcp-${randomUUID().slice(-12)}.${known}`;
}

/** Returns the first messages of a session that an earlier Mandate has opened. Its client's capabilities are lost. */
function createHandshake(client: string | undefined, headers: Headers): Packet[] {
  const protocolVersion = headers.get(VERSION_HEADER) ?? DEFAULT_VERSION;
  const params = { protocolVersion, capabilities: {}, clientInfo: { name: client || 'mandate', version: '1' } };
  return [createPacket({ id: 0, method: 'initialize', params }), createPacket({ method: 'notifications/initialized' })];
}

async function findTarget({ agent, name }: HttpCall, shared: McpShared): Promise<HttpTarget | Response> {
  const { dataFolder, calls, store, env } = shared;
  if (name === undefined) return { folder: '', loadRules: () => calls.loadRules(agent) };
  const key = findSource(await store.rules.listSources(agent), { owner: agent, kind: 'file' });
  const found = findWrappedServer(dataFolder, { agent, name }, key);
  if (found instanceof Response) return found;
  const { project, server } = found;
  const resolved = resolveServer(server, project, env);
  return {
    folder: project,
    server: resolved,
    target: { id: resolved.id, name, isLocal: 'command' in resolved.launch },
    loadRules: async () => loadHookRules(project, dataFolder),
    loadAppliedRules: () => loadRestrictingRules(agent, loadHookRules(project, dataFolder), calls),
  };
}
