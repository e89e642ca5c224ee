import type { McpKind, RunServer } from '../../../contract/dispatch/mcp-server.ts';
import type { JsonObject } from '../../../contract/json.ts';
import type {
  FetchedFact,
  OwnedCall,
  RunFetch,
  SessionMode,
  ToolChange,
  ToolObstacle,
  ToolServers,
  ToolSession,
} from '../../../kinds/tool-servers.ts';
import { waitAtMost } from '../../../lib/wait.ts';
import type { ReadBreakers } from '../../../rules/fetch/breakers.ts';
import { SubjectLocks } from '../../../rules/fetch/subjects.ts';
import { getReadSeconds, SessionCalls } from './calls.ts';
import { fetchInSession } from './fact-call.ts';
import { FactSessions } from './fact-sessions.ts';
import { OwnSessions, type IsNeeded } from './own-sessions.ts';
import { ServerSession, type SessionHost } from './session.ts';

// A check for a request has five seconds in all.
const CHECK_MS = 3_000;

export interface PoolOptions extends SessionHost {
  readonly executorId: string;
  readonly maxSessions: number;
  readonly limits?: ReadBreakers['limits'];
}

/** The MCP servers of one executor. Each has a shared session for checks, which a stateless server's calls use too. */
export class RunServerPool implements ToolServers {
  readonly executorId: string;
  readonly subjects = new SubjectLocks();
  private readonly shared: ReadonlyMap<string, ServerSession>;
  private readonly own: OwnSessions;
  private readonly forFacts: FactSessions;
  private readonly breakers: ReadBreakers;
  private readonly reportedChanges = new Set<string>();
  private recordChange: ((change: ToolChange) => Promise<void>) | undefined;

  constructor(servers: readonly RunServer[], { executorId, maxSessions, limits, ...options }: PoolOptions) {
    const host = { ...options, onChange: (change: ToolChange) => this.reportChange(change) };
    this.executorId = executorId;
    this.shared = new Map(servers.map((server) => [server.name, new ServerSession(server, host)]));
    this.own = new OwnSessions((server) => new ServerSession(server, host, true), maxSessions);
    this.forFacts = new FactSessions((server) => new ServerSession(server, host), maxSessions);
    this.breakers = { breakers: new Map(), limits };
  }

  /** Starts the servers in the background, so that the first plan doesn't wait for them. */
  start(onTrouble: (reason: string) => void, recordChange?: (change: ToolChange) => Promise<void>): void {
    this.recordChange = recordChange;
    for (const session of this.shared.values())
      void session.listTools().then((tools) => 'reason' in tools && onTrouble(tools.reason));
  }

  async stop(): Promise<void> {
    const shared = [...this.shared.values()].map((session) => session.close());
    await Promise.all([this.own.closeAll(), this.forFacts.closeAll(), ...shared]);
  }

  closeUnneeded(isNeeded: IsNeeded): Promise<void> {
    this.forFacts.closeIdle();
    return this.own.closeUnneeded(isNeeded);
  }

  async checkTool({ server, tool }: McpKind, input: JsonObject): Promise<string | undefined> {
    const found = await waitAtMost(this.getShared(server.name).verifyTool(tool, input), CHECK_MS, undefined);
    return found?.cause === 'busy' ? undefined : found?.reason;
  }

  getSessionMode(name: string): SessionMode {
    return this.getShared(name).mode;
  }

  async joinShared(name: string, hasOwnSession: boolean): Promise<ToolSession | ToolObstacle | undefined> {
    const session = this.getShared(name);
    if (session.server.stateless) return new SessionCalls(session);
    if (session.server.url === undefined || hasOwnSession) return undefined;
    const tools = await session.listTools();
    if ('reason' in tools) return tools;
    // The server may be redeployed with sessions before the call is sent.
    const isValid = (): boolean => session.mode === 'sessionless';
    return isValid() ? new SessionCalls(session, { isValid }) : undefined;
  }

  joinOwn(call: OwnedCall): ToolSession | ToolObstacle {
    return this.own.join(this.getShared(call.server).server, call);
  }

  listReads(server: string): readonly string[] {
    return this.getShared(server).server.read;
  }

  getReadSeconds(server: string): number {
    return getReadSeconds(this.getShared(server).server);
  }

  async fetchFact(fetch: RunFetch): Promise<FetchedFact> {
    const shared = this.getShared(fetch.server);
    const { server } = shared;
    // A remote server may have been redeployed with sessions.
    if (server.url !== undefined && !server.stateless)
      await waitAtMost(shared.listTools(), fetch.endMs - Date.now(), []);
    const send = (session: ServerSession): Promise<FetchedFact> => fetchInSession(session, fetch, this.breakers);
    return shared.mode === 'stateful' ? this.forFacts.use(server, fetch.owner, send) : send(shared);
  }

  /** If recording fails, the tool's next call tries again. */
  private reportChange(change: ToolChange): void {
    const { reportedChanges, recordChange } = this;
    if (recordChange === undefined || reportedChanges.has(change.digest)) return;
    reportedChanges.add(change.digest);
    recordChange(change).catch(() => reportedChanges.delete(change.digest));
  }

  private getShared(name: string): ServerSession {
    const session = this.shared.get(name);
    if (session === undefined) throw new Error(`This executor has no MCP server named ${name}.`);
    return session;
  }
}
