import type { McpKind, RunServer } from '../../../contract/dispatch/mcp-server.ts';
import type { OwnedCall, ToolObstacle, ToolServers, ToolSession } from '../../../kinds/tool-servers.ts';
import { SessionCalls, waitAtMost } from './calls.ts';
import { OwnSessions, type IsNeeded } from './own-sessions.ts';
import { ServerSession, type SessionHost } from './session.ts';

// A check for a request has five seconds in all.
const CHECK_MS = 3_000;

export interface PoolOptions extends SessionHost {
  readonly executorId: string;
  readonly maxSessions: number;
}

/** The MCP servers of one executor. Each has a shared session for checks, which a stateless server's calls use too. */
export class RunServerPool implements ToolServers {
  readonly executorId: string;
  private readonly shared: ReadonlyMap<string, ServerSession>;
  private readonly own: OwnSessions;

  constructor(servers: readonly RunServer[], { executorId, maxSessions, ...host }: PoolOptions) {
    this.executorId = executorId;
    this.shared = new Map(servers.map((server) => [server.name, new ServerSession(server, host)]));
    this.own = new OwnSessions((server) => new ServerSession(server, host, true), maxSessions);
  }

  /** Starts the servers in the background, so that the first plan doesn't wait for them. */
  start(onTrouble: (reason: string) => void): void {
    for (const session of this.shared.values())
      void session.listTools().then((tools) => 'reason' in tools && onTrouble(tools.reason));
  }

  async stop(): Promise<void> {
    await Promise.all([this.own.closeAll(), ...[...this.shared.values()].map((session) => session.close())]);
  }

  closeUnneeded(isNeeded: IsNeeded): Promise<void> {
    return this.own.closeUnneeded(isNeeded);
  }

  async checkTool({ server, tool }: McpKind): Promise<string | undefined> {
    const found = await waitAtMost(this.getShared(server.name).verifyTool(tool), CHECK_MS, undefined);
    return found?.cause === 'busy' ? undefined : found?.reason;
  }

  isStateless(name: string): boolean {
    const { server, isSessionless } = this.getShared(name);
    return server.stateless || isSessionless;
  }

  isSessionless(name: string): boolean {
    const { server, isSessionless } = this.getShared(name);
    return isSessionless && !server.stateless;
  }

  async joinShared(name: string, hasOwnSession: boolean): Promise<ToolSession | ToolObstacle | undefined> {
    const session = this.getShared(name);
    if (session.server.stateless) return new SessionCalls(session);
    if (session.server.url === undefined || hasOwnSession) return undefined;
    const tools = await session.listTools();
    if ('reason' in tools) return tools;
    // The server may be redeployed with sessions before the call is sent.
    return session.isSessionless ? new SessionCalls(session, { isValid: () => session.isSessionless }) : undefined;
  }

  joinOwn(call: OwnedCall): ToolSession | ToolObstacle {
    return this.own.join(this.getShared(call.server).server, call);
  }

  private getShared(name: string): ServerSession {
    const session = this.shared.get(name);
    if (session === undefined) throw new Error(`This executor has no MCP server named ${name}.`);
    return session;
  }
}
