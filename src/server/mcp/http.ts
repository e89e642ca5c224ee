import { randomUUID } from 'node:crypto';
import { createMcpHandler } from '@modelcontextprotocol/server';
import type { McpHttpHandler, Notification } from '@modelcontextprotocol/server';
import { loadCodingAgentRules } from '../../rules/file.ts';
import { listWrappedFiles, resolveServer } from '../../config/mcp/wrapped.ts';
import { identifyClient } from '../../contract/mcp.ts';
import { findProjectFolder } from '../../judge/project.ts';
import { createMcpServer } from './protocol.ts';
import { refuseRequest } from './refusal.ts';
import type { Gateway, McpSession } from './session.ts';
import { Upstream } from './upstream.ts';

const SESSION_HEADER = 'Mcp-Session-Id';
// The id names the client, because only the first request of a session does, and Mandate may restart.
const SESSION_ID = /^mcp-[\da-f]{12}\.([\w-]{0,40})$/;
const IDLE_MS = 30 * 60_000;
// Each session may have a process.
const MAX_SESSIONS_PER_AGENT = 50;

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

interface HttpSession {
  readonly agent: string;
  readonly handler: McpHttpHandler;
  readonly timer: NodeJS.Timeout;
  /** Ends the wait for a request. The cancellation arrives on another connection. */
  readonly cancel: (id: unknown) => void;
  close(): Promise<void>;
}

interface Message {
  readonly method?: unknown;
  readonly params?: { readonly requestId?: unknown; readonly clientInfo?: { readonly name?: unknown } };
}

export function createHttpSessions(gateway: Gateway): HttpSessions {
  const sessions = new Map<string, HttpSession>();

  const open = (key: string, session: McpSession & { agent: string }, clientName: string | undefined): HttpSession => {
    const waits = new Map<unknown, AbortController>();
    const watch = (id: string | number): AbortSignal => {
      if (waits.size > 1_000) waits.delete(waits.keys().next().value);
      const wait = new AbortController();
      waits.set(id, wait);
      return wait.signal;
    };
    const handler = createMcpHandler(() => createMcpServer(session, { hasStableIds: false, clientName, watch }));
    session.upstream?.setMaxListeners(0).on('notification', (notification) => publish(notification, handler));
    const close = async (): Promise<void> => {
      sessions.delete(key);
      clearTimeout(timer);
      for (const wait of waits.values()) wait.abort();
      await handler.close();
      await session.upstream?.close();
    };
    const timer = setTimeout(() => void close(), IDLE_MS).unref();
    const others = [...sessions.values()].filter(({ agent }) => agent === session.agent);
    if (others.length >= MAX_SESSIONS_PER_AGENT) void others[0]?.close();
    return { agent: session.agent, handler, timer, cancel: (id) => waits.get(id)?.abort(), close };
  };

  return {
    async answer(call) {
      const { agent, keyId, name, request } = call;
      const message = (
        request.method === 'POST'
          ? await request
              .clone()
              .json()
              .catch(() => undefined)
          : undefined
      ) as Message | undefined;
      const isFirst = message?.method === 'initialize';
      const given = isFirst ? createSessionId(message) : (request.headers.get(SESSION_HEADER) ?? '');
      const [, clientName] = SESSION_ID.exec(given) ?? [];
      // The protocol of 2026 has no sessions.
      const id = clientName === undefined ? `mcp-${new Date().toISOString().slice(0, 10)}` : given;
      const key = JSON.stringify([agent, name, id]);
      if (request.method === 'DELETE') {
        void sessions.get(key)?.close();
        return new Response(null, { status: 200 });
      }
      let session = sessions.get(key);
      if (session === undefined) {
        const target = findTarget(call, gateway);
        if (target instanceof Response) return target;
        session = open(key, { ...target, gateway, agent, id }, clientName);
      }
      // The least recently used session comes first.
      sessions.delete(key);
      sessions.set(key, session);
      session.timer.refresh();
      if (message?.method === 'notifications/cancelled') session.cancel(message.params?.requestId);
      // A session can be used with each key of its agent, so the key travels with the request.
      const authInfo = { token: '', clientId: keyId, scopes: [] };
      const response = await session.handler.fetch(request, {
        authInfo,
        ...(message !== undefined && { parsedBody: message }),
      });
      if (isFirst) response.headers.set(SESSION_HEADER, id);
      return response;
    },

    async close() {
      await Promise.all([...sessions.values()].map((session) => session.close()));
    },
  };
}

function createSessionId({ params }: Message): string {
  const name = String(params?.clientInfo?.name);
  const known = identifyClient(name).agent === 'mcp' ? '' : name.replaceAll(/[^\w-]/g, '').slice(0, 40);
  return `mcp-${randomUUID().slice(-12)}.${known}`;
}

/** Finds a wrapped server by its name. If several projects have one, that of Mandate's own folder counts. */
function findTarget(
  { agent, name }: HttpCall,
  { dataFolder, calls }: Gateway,
): Omit<McpSession, 'gateway' | 'id'> | Response {
  if (name === undefined) return { folder: '', loadRules: () => calls.loadRules(agent) };
  const all = listWrappedFiles(dataFolder).flatMap(({ project, servers }) =>
    servers.filter((each) => each.name === name).map((server) => ({ project, server })),
  );
  const here = findProjectFolder(process.cwd());
  const found = all.find(({ project }) => project === here) ?? all[0];
  if (found === undefined)
    return refuseRequest(404, 'No MCP server has this name. The operator adds servers with: mandate mcp wrap');
  const { project, server } = found;
  if (project !== here && all.some((each) => each.project !== project))
    return refuseRequest(
      409,
      'Several projects have an MCP server with this name. The operator must rename one, or start Mandate in the right project.',
    );
  const upstream = new Upstream(resolveServer(server, project, process.env), project, dataFolder);
  return {
    folder: project,
    upstream,
    loadRules: async () => loadCodingAgentRules(project),
    loadAppliedRules: () => calls.loadAppliedRules(agent),
  };
}

function publish({ method, params }: Notification, { notify }: McpHttpHandler): void {
  if (method === 'notifications/tools/list_changed') notify.toolsChanged();
  if (method === 'notifications/prompts/list_changed') notify.promptsChanged();
  if (method === 'notifications/resources/list_changed') notify.resourcesChanged();
  if (method === 'notifications/resources/updated') notify.resourceUpdated(String(params?.['uri']));
}
