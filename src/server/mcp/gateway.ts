import { setMaxListeners } from 'node:events';
import type { Socket } from 'node:net';
import { serveStdio, StdioServerTransport } from '@modelcontextprotocol/server/stdio';
import { loadCodingAgentRules } from '../../rules/file.ts';
import { MAX_MESSAGE_BYTES } from '../../contract/mcp.ts';
import type { Greeting } from '../../contract/mcp.ts';
import { findProjectFolder } from '../../judge/project.ts';
import { createAllowedCallCounter } from '../agent-calls/allowed-calls.ts';
import { createHttpSessions } from './http.ts';
import type { HttpSessions } from './http.ts';
import { OpenCalls } from './open-calls.ts';
import { createMcpServer } from './protocol.ts';
import type { Gateway, GatewayOptions } from './session.ts';
import { Upstream } from './upstream.ts';

const DRAIN_MS = 20_000;

/** The MCP sessions of this process. */
export interface McpGateway extends Pick<HttpSessions, 'answer'> {
  /** Serves a pipe until its socket closes. */
  serve(socket: Socket, greeting: Greeting): void;
  /** Ends all sessions, after the calls that are being executed. */
  close(): Promise<void>;
}

export function createGateway(options: GatewayOptions): McpGateway {
  const { store, dataFolder } = options;
  const ending = new AbortController();
  setMaxListeners(0, ending.signal);
  const gateway: Gateway = {
    ...options,
    ending: ending.signal,
    openCalls: new OpenCalls(dataFolder),
    executions: new Map(),
    breakers: new Map(),
    allowedCalls: createAllowedCallCounter(store),
  };
  const http = createHttpSessions(gateway);
  const pipes = new Map<Socket, Promise<void>>();

  return {
    answer: http.answer,

    serve(socket, { session: id, folder, server }) {
      const upstream = server && new Upstream(server, folder, dataFolder);
      const project = findProjectFolder(folder);
      const session = {
        gateway,
        id,
        folder,
        loadRules: async () => loadCodingAgentRules(project),
        ...(upstream && { upstream }),
      };
      const transport = new StdioServerTransport(socket, socket, { maxBufferSize: 2 * MAX_MESSAGE_BYTES });
      serveStdio(() => createMcpServer(session, { hasStableIds: true }), { transport });
      // Each large answer that is being sent has its own listeners.
      socket.setMaxListeners(0).resume();
      const ended = new Promise((resolve) => socket.once('close', resolve)).then(() => upstream?.close());
      pipes.set(
        socket,
        ended.finally(() => pipes.delete(socket)),
      );
    },

    async close() {
      setTimeout(() => ending.abort(), DRAIN_MS).unref();
      await Promise.allSettled(gateway.executions.values());
      // The answers of these calls are sent first.
      await new Promise((resolve) => setImmediate(resolve));
      for (const socket of pipes.keys()) socket.end().setTimeout(1_000, () => socket.destroy());
      await Promise.all([...pipes.values(), http.close()]);
      await gateway.allowedCalls.save();
    },
  };
}
