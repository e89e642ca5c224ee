import { setTimeout as sleep } from 'node:timers/promises';
import type { McpKind, RunServer } from '../../../contract/dispatch/mcp-server.ts';
import type { JsonObject } from '../../../contract/json.ts';
import type { ExecutionResult } from '../../../kinds/define-kind.ts';
import type { EffectAttempt, ToolServers } from '../../../kinds/kind.ts';
import { readToolOutcome } from './answer.ts';
import { ServerSession, type ToolObstacle } from './session.ts';

// A check for a request has five seconds in all.
const CHECK_MS = 3_000;
// The outcome is unknown after the timeout. But a late answer settles it, and until then nobody can say that nothing happened.
const LATE_ANSWER_SECONDS = 300;

/** The MCP servers of one executor. */
export class RunServerPool implements ToolServers {
  private readonly sessions: ReadonlyMap<string, ServerSession>;

  constructor(servers: readonly RunServer[], credentials: Readonly<Record<string, string>>, env: NodeJS.ProcessEnv) {
    this.sessions = new Map(servers.map((server) => [server.name, new ServerSession(server, credentials, env)]));
  }

  /** Starts the servers in the background, so that the first plan doesn't wait for them. */
  start(onTrouble: (reason: string) => void): void {
    for (const session of this.sessions.values())
      void session.listTools().then((tools) => 'reason' in tools && onTrouble(tools.reason));
  }

  async stop(): Promise<void> {
    await Promise.all([...this.sessions.values()].map((session) => session.close()));
  }

  getSession(name: string): ServerSession {
    const session = this.sessions.get(name);
    if (session === undefined) throw new Error(`This executor has no MCP server named ${name}.`);
    return session;
  }

  /** A server that is slow or briefly unreachable is no obstacle, because `callTool` tries again. */
  async checkTool({ server, tool }: McpKind, isApproved: boolean): Promise<string | undefined> {
    const verifying = this.getSession(server.name).verifyTool(tool);
    const found = await (isApproved ? verifying : waitAtMost(verifying, CHECK_MS, undefined));
    return found?.isTemporary === false ? found.reason : undefined;
  }

  async callTool(
    kind: McpKind,
    input: JsonObject,
    { beginByMs, timeoutSeconds }: EffectAttempt,
  ): Promise<ExecutionResult> {
    const { server, tool } = kind;
    const session = this.getSession(server.name);
    // The server may have ended since the check, and a stop couldn't hold a call that waits for its start.
    const late: ToolObstacle = { reason: `The MCP server ${server.name} wasn't ready in time.`, isTemporary: true };
    const obstacle = await waitAtMost(session.verifyTool(tool), beginByMs - Date.now(), late);
    const unavailable = obstacle ?? (Date.now() < beginByMs ? undefined : late);
    if (unavailable !== undefined) return { failed: unavailable.reason, temporary: unavailable.isTemporary };

    const answer = await session.call(tool, input, timeoutSeconds + LATE_ANSWER_SECONDS);
    if (!('reason' in answer)) return readToolOutcome(kind, answer);
    if (answer.isSent) throw new Error(answer.reason);
    return { failed: answer.reason, temporary: answer.isTemporary };
  }
}

async function waitAtMost<Result>(work: Promise<Result>, ms: number, fallback: Result): Promise<Result> {
  const finished = new AbortController();
  const timeout = sleep(Math.max(ms, 0), fallback, { signal: finished.signal }).catch(() => fallback);
  return Promise.race([work, timeout]).finally(() => finished.abort());
}
