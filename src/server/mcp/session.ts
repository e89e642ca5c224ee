import type { McpRules } from '../../integrations/calls/entrances/mcp.ts';
import type { Calls } from '../../integrations/calls/gate.ts';
import type { Hardening } from '../../contract/dispatch/limits.ts';
import type { Env } from '../../files/client-places.ts';
import type { Greeting, RelayCaller } from '../../integrations/mcp/gate.ts';
import type { Breaker } from '../../policy/dispatch/breaker.ts';
import type { Store } from '../../store/open.ts';
import type { AllowedCallCounter } from '../agent-calls/allowed-calls.ts';
import type { PageEvent } from '../log.ts';
import type { OpenCalls } from './open-calls.ts';
import type { OutcomeRecorder } from './recorder.ts';
import type { SubjectLocks } from '../../rules/fetch/subjects.ts';

export interface McpOptions {
  readonly store: Store;
  readonly limits: Hardening | undefined;
  readonly log: (event: PageEvent) => void;
  readonly calls: Calls;
  readonly dataFolder: string;
  /** Mandate's own variables, to which the settings of a wrapped server can refer. */
  readonly env: Env;
}

/** What all sessions share. */
export interface McpShared extends McpOptions {
  readonly openCalls: OpenCalls;
  readonly recorder: OutcomeRecorder;
  /** The attempts whose relays have a permit from this process, and have not reported yet. */
  readonly running: Set<string>;
  readonly subjects: SubjectLocks;
  readonly breakers: Map<string, Breaker>;
  readonly allowedCalls: AllowedCallCounter;
}

/** The connection of one client to Mandate's own tools, or to one server. */
export interface McpSession extends McpRules, Pick<Greeting, 'target'> {
  readonly shared: McpShared;
  readonly id: string;
  /** The owner of the agent key. Default: the name of the client. */
  readonly agent?: string;
}

/** One call of a client. */
export interface Exchange extends RelayCaller {
  readonly session: McpSession;
  readonly agent: string;
  readonly attempt: string;
  readonly patienceSeconds: number;
}
