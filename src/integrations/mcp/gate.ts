import type { CallToolResult, Tool } from '@modelcontextprotocol/server';
import type { AttemptOutcome } from '../../contract/dispatch/limits.ts';
import type { Json, JsonObject } from '../../contract/json.ts';

/** The first line that a pipe sends to Mandate. */
export interface Greeting {
  readonly session: string;
  readonly folder: string;
  /** Missing for Mandate's own tools. */
  readonly target?: { readonly id: string; readonly name: string; readonly isLocal: boolean } | undefined;
}

/** What a relay needs from Mandate. It can ask and report, but decide nothing. */
export interface RelayGate {
  /** Waits until the call may run, or has its answer. Also resolves after the caller's signal, to return a permit. */
  ask(call: AskedCall, caller: RelayCaller): Promise<RelayStep>;
  /** Checks the stops for a request that is no new call of a tool. Rejects with a sentence for the model. */
  admit(request: { readonly client: string | undefined; readonly method: string }): Promise<ReadLease>;
  endRead(read: { readonly lease: ReadLease; readonly outcome: AttemptOutcome }): void;
  /** Never rejects. `left` fires if the client gives up while its answer is held back for the report. */
  report(report: PermitReport, left?: AbortSignal): Promise<void>;
  /** Returns the tools whose calls are all denied. Never rejects. */
  listDenied(tools: {
    readonly client: string | undefined;
    readonly names: readonly string[];
  }): Promise<readonly string[]>;
}

export interface RelayCaller {
  /** Fires when the client no longer waits. */
  readonly signal: AbortSignal;
  /** Rejects if the agent key of a request over HTTP is no longer valid. */
  readonly checkCaller?: (() => Promise<void>) | undefined;
  /** Calls a reading tool of the same server for the rules. Missing for Mandate's own tools. */
  readonly fetch?: ((request: FetchRequest) => Promise<FetchOutcome>) | undefined;
}

export interface FetchRequest {
  readonly name: string;
  readonly input: JsonObject;
  readonly timeoutSeconds: number;
  /** The relay sends the call only if the tool has one of these definitions. Without them, any that only reads. */
  readonly accepted?: readonly Tool[] | undefined;
  /** Set if the rules permit this fetch even if the tool isn't marked as read-only. */
  readonly allowsUnmarked?: boolean;
}

export type FetchOutcome = { readonly value: Json } | FetchFailure;

export interface FetchFailure {
  readonly failure:
    'unlisted' | 'not reading' | 'not accepted' | 'no answer' | 'error' | 'input' | 'too large' | 'no text';
  /** May have the words of the server. */
  readonly detail?: string | undefined;
  /** Set with `no answer` if waiting won't help, as when the login has expired. */
  readonly isFinal?: boolean;
}

export interface AskedCall {
  /** The name that the client has given itself. */
  readonly client: string | undefined;
  /** Random for each request of the client, and the same if the pipe asks again after a restart. */
  readonly attempt: string;
  readonly name: string;
  /** Large integers are texts. */
  readonly input: unknown;
  /** The arguments as JSON, if they may have large integers. */
  readonly exactInput?: string | undefined;
  /** Missing if the server does not list the tool. */
  readonly definition?: Tool | undefined;
  readonly continues?: ContinuedCall | undefined;
  /** The keys of open calls whose client has received a request for input, and so has no reason to retry. */
  readonly rounds?: readonly string[] | undefined;
  /** The time after which the client gives up a call, if its settings for the server have one. */
  readonly callSeconds?: number | undefined;
  /** Set if the last change of the session was a duplicate call, and has ended with this error. */
  readonly earlierError?: string | undefined;
}

/** A call that the relay has asked about without getting an answer, and so has never sent. */
export type UnsentCall = Pick<AskedCall, 'client' | 'attempt'>;

/** The open call that `check_request` has named. */
export interface ContinuedCall {
  readonly key: string;
  readonly waits: boolean;
}

/** The place of a reading call in its circuit breaker. */
export interface ReadLease {
  readonly name: string;
  readonly id: string;
  readonly epoch: number;
}

/** The permission to send a call once. */
export interface RunPermit {
  readonly agent: string;
  readonly key: string;
  readonly id: string;
  readonly attempt: string;
}

export type RelayStep =
  | { readonly do: 'answer'; readonly result: CallToolResult }
  | { readonly do: 'read'; readonly lease: ReadLease }
  | {
      readonly do: 'run';
      readonly permit: RunPermit;
      readonly edits?: JsonObject | undefined;
      readonly isReversible: boolean;
      /** Whether the arguments would change something, although the tool claims to only read. */
      readonly showsChange?: boolean;
    }
  | { readonly do: 'continue'; readonly name: string; readonly exactInput: string; readonly continues: ContinuedCall };

/** How a call ended. One that is `unsent` keeps its approval. */
export type RunOutcome =
  | { readonly outcome: 'happened'; readonly result?: Json }
  | {
      readonly outcome: 'failed' | 'unknown' | 'unsent';
      readonly error: string;
      /** Set if the server has reported a timeout of its own, so that no later answer will settle the outcome. */
      readonly hasEnded?: true;
      /** Set if the tool has run and returned an ordinary error, which its client deals with. */
      readonly hasErred?: true;
    };

export type PermitReport = RunOutcome & {
  readonly permit: RunPermit;
  /** Whether the client receives the answer, so that its next duplicate call is a new one. */
  readonly isDelivered: boolean;
};
