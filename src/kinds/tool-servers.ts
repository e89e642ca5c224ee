import type { CalledRead } from '../contract/agent/reads.ts';
import type { McpKind } from '../contract/dispatch/mcp-server.ts';
import type { Json, JsonObject } from '../contract/json.ts';
import type { TurnedAway } from '../lib/rate-limit-wait.ts';
import type { SubjectLocks } from '../rules/fetch/subjects.ts';
import type { EffectAttempt } from './attempt.ts';
import type { ExecutionResult } from './define-kind.ts';

/** Why a tool can't be called now. Nothing was sent. */
export interface ToolObstacle extends TurnedAway {
  /**
   * - `busy`: the server is slow, unreachable or has asked for a break.
   * - `down`: it doesn't start, or refuses a session. That may need an operator.
   * - `refused`: the call can't work as it was approved, for example because its tool has changed.
   * - `lost`: the session has ended, with whatever the server remembered of its calls.
   */
  readonly cause: 'busy' | 'down' | 'refused' | 'lost';
  readonly reason: string;
  readonly needsLogin?: true | undefined;
  /** With `busy`: the executor holds as many sessions as it may. */
  readonly isFull?: true;
}

/** A tool's definition differs from its pin, but calls can continue. */
export interface ToolChange {
  /** SERVER/TOOL. */
  readonly tool: string;
  /** Covers the tool's name and both definitions. */
  readonly digest: string;
}

/** A plan, a turn, or an action that no agent has proposed. Each has its own session on each server. */
export interface SessionOwner {
  readonly kind: 'plan' | 'turn' | 'action';
  readonly name: string;
  /** The workflow ID of its agent, or else the ID of the action. */
  readonly agentId: string;
}

export interface OwnedCall {
  readonly server: string;
  readonly owner: SessionOwner;
  readonly callId: string;
  readonly isAction: boolean;
  /** An earlier call, whose session is the only one that this call may use. */
  readonly after?: string | undefined;
}

/** Thrown by a call that wasn't sent, because its session has ended. */
export class LostSession extends Error {
  override readonly name = 'LostSession';
}

/** One call's use of a session. */
export interface ToolSession {
  /** Connects if necessary, and checks that the call still means what it did under the tool's pin. Never rejects. */
  findObstacle(tool: string, input: JsonObject): Promise<ToolObstacle | undefined>;
  /** Sends one call, unless it can't start by `beginByMs`. Throws `LostSession`, or `MissingWorker` to be sent later. */
  callTool(kind: McpKind, input: JsonObject, attempt: EffectAttempt): Promise<ExecutionResult>;
  /** Only returns an obstacle if the session is lost, or the server is down or has asked for a break. Never rejects. */
  read(tool: string, input: JsonObject): Promise<CalledRead | ToolObstacle>;
  isLost(): boolean;
  /** Lets the session be closed. */
  leave(): void;
}

/** A call to a tool under `read`, for the rules. */
export interface RunFetch {
  readonly server: string;
  readonly tool: string;
  readonly input: JsonObject;
  /** Only fetches with the same owner share a session, unless the server is stateless. */
  readonly owner: string;
  readonly endMs: number;
}

export interface FailedFetch extends TurnedAway {
  /**
   * - `busy`: the server is slow or unreachable, so waiting may help.
   * - `down`: the tool fails whatever its arguments are.
   * - `error`: the arguments may be the cause.
   */
  readonly cause: 'busy' | 'down' | 'error';
  /** Set if the time ran out before the server had started. */
  readonly isStarting?: true;
  /** Quotes neither the fetch nor its answer, which may both contain facts. */
  readonly reason: string;
}

export type FetchedFact = { readonly value: Json } | FailedFetch;

/**
 * - `stateless`: the configuration says that the server remembers nothing.
 * - `sessionless`: a remote server has shown in its handshake that it has no sessions.
 * - `stateful`: every other server, including a remote one before its handshake.
 */
export type SessionMode = 'stateless' | 'sessionless' | 'stateful';

/** An executor's sessions with the configured MCP servers. */
export interface ToolServers {
  readonly executorId: string;
  /** An action holds the subjects of its fetches from its last verdict until its outcome. */
  readonly subjects: SubjectLocks;
  /** Returns why a tool can't be called as it was pinned. A server that is only busy is no obstacle. */
  checkTool(kind: McpKind, input: JsonObject): Promise<string | undefined>;
  getSessionMode(server: string): SessionMode;
  /** Returns the session that all calls share if the server is stateless, or why that isn't known yet. */
  joinShared(server: string, hasOwnSession: boolean): Promise<ToolSession | ToolObstacle | undefined>;
  /** Takes a place among the executor's sessions, but doesn't connect yet. */
  joinOwn(call: OwnedCall): ToolSession | ToolObstacle;
  /** Returns the tools under a server's `read`. */
  listReads(server: string): readonly string[];
  getReadSeconds(server: string): number;
  /** Never uses the session of a plan or a turn. */
  fetchFact(fetch: RunFetch): Promise<FetchedFact>;
}
