import type { CallToolResult, Progress } from '@modelcontextprotocol/server';
import type { McpRules } from '../../calls/entrances/mcp.ts';
import type { Calls } from '../../calls/gate.ts';
import type { Hardening } from '../../contract/dispatch/limits.ts';
import type { Breaker } from '../../policy/dispatch/breaker.ts';
import type { Store } from '../../store/open.ts';
import type { AllowedCallCounter } from '../agent-calls/allowed-calls.ts';
import type { PageEvent } from '../log.ts';
import type { OpenCalls } from './open-calls.ts';
import type { Upstream } from './upstream.ts';

export interface GatewayOptions {
  readonly store: Store;
  readonly limits: Hardening | undefined;
  readonly log: (event: PageEvent) => void;
  readonly calls: Calls;
  readonly dataFolder: string;
}

/** What all sessions share. */
export interface Gateway extends GatewayOptions {
  readonly openCalls: OpenCalls;
  /** The executions of this process, by the key of their call. */
  readonly executions: Map<string, Promise<unknown>>;
  /** Fires when Mandate ends and cannot wait for them any longer. */
  readonly ending: AbortSignal;
  readonly breakers: Map<string, Breaker>;
  readonly allowedCalls: AllowedCallCounter;
}

/** The connection of one client to Mandate's own tools, or to one server. */
export interface McpSession extends McpRules {
  readonly gateway: Gateway;
  readonly id: string;
  /** The owner of the agent key. Default: the name of the client. */
  readonly agent?: string;
  readonly upstream?: Upstream;
}

/** One request of a client. */
export interface Exchange {
  readonly session: McpSession;
  readonly agent: string;
  /** The same if the pipe sends the request again after a restart. */
  readonly message: string;
  readonly patienceSeconds: number;
  /** Fires when the client no longer waits. */
  readonly signal: AbortSignal;
  /** Rejects if the agent key of a request over HTTP is no longer valid. */
  readonly checkKey: (() => Promise<void>) | undefined;
  readonly onProgress: (progress: Progress) => void;
}

export function say(text: string): CallToolResult {
  return { content: [{ type: 'text', text }] };
}

/** Clients tell their model to repeat a call with this answer, so it is not for calls that wait or may have run. */
export function refuse(text: string): CallToolResult {
  return { ...say(text), isError: true };
}

/** Returns the SDK's options for a request to the server. Progress restarts the time limit. */
export function limitTime({ session, patienceSeconds, onProgress }: Exchange): {
  timeout: number;
  resetTimeoutOnProgress: true;
  onprogress: (progress: Progress) => void;
} {
  const seconds = session.upstream?.server.timeoutSeconds ?? patienceSeconds;
  return { timeout: seconds * 1_000, resetTimeoutOnProgress: true, onprogress: onProgress };
}
