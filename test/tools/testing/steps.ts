import type { CallOutcome, ToolCallInput, Withdrawal } from '../../../src/contract/call/call.ts';
import type { JsonObject } from '../../../src/contract/json.ts';

// The steps of a situation. Each names the status that it gets, so that a situation cannot miss its point in all players.

/** A verdict for the calls of a situation. It replaces all earlier ones, unless it has a condition. */
export interface Choice {
  readonly verdict: 'allow' | 'ask' | 'deny';
  /** A path and its value, such as `['context.user', 'ben']`. */
  readonly when?: readonly [string, string | number];
  readonly irreversible?: false;
  readonly show?: readonly string[];
  /** The real server needs a short deadline for the step `expire`. */
  readonly expires?: true;
}

/** `of` counts the actions from 1, in the order of their first answers. Default: that of the last answer. */
export type Decision = { readonly of?: number } & (
  | { readonly approve: JsonObject }
  | { readonly reject: string }
  | { readonly expire: true }
  | { readonly skipDelay: true }
  | { readonly settle: 'happened' | 'did_not_happen' }
);

/** Differences from a refund of 90 for order 7, in session `a`, with a new call id. */
export type Call = Partial<ToolCallInput>;

/** How a tool ends. */
export type Ending = CallOutcome['outcome'] | 'unstarted' | 'temporary';

export type Request = { readonly gets: string; readonly of?: number } & (
  | { readonly call: Call; readonly ends?: Ending }
  /** Ends a running tool, and gets `recorded`, or `retry` if the answer names a time that is `delay` seconds away. */
  | { readonly report: Ending; readonly delay?: number }
  /** A call without an attempt, which claims nothing. */
  | { readonly ask: Call }
  /** A call that waits while the decision is made. */
  | { readonly wait: Call; readonly during: Decision }
  | { readonly watch: Call; readonly ends?: CallOutcome['outcome'] }
  /** A report by another attempt than the one that has claimed. */
  | { readonly lookup: CallOutcome['outcome'] }
  | { readonly withdraw: Withdrawal }
  /** Lists the waiting calls of a session, and gets their statuses. */
  | { readonly listWaiting: string }
  /** Withdraws all calls of a session, or the one that `of` names. Gets `refused`, or the result for each call. */
  | { readonly withdrawWaiting: string; readonly reason?: string }
  /** Lists the due calls, and gets their number. */
  | { readonly list: true }
  /**
   * Leases a call for a poller, and gets `approved`, `not_due` or the outcome's status. `due` counts the calls from 1, in
   * the order in which they were first listed. Default: the first call of the last list, or the last one named since.
   */
  | { readonly lease: string; readonly due?: number }
  /** Makes the leased call. */
  | { readonly resume: Call; readonly ends?: Ending }
  | {
      readonly release: string;
      readonly isDelivered: boolean;
      readonly error?: string;
      readonly isToolMissing?: boolean;
    }
);

export type Step = Choice | Decision | Request;

export type Situations = Readonly<Record<string, readonly Step[]>>;

export const ALLOW: Step = { verdict: 'allow' };
export const ASK: Step = { verdict: 'ask' };
export const DENY: Step = { verdict: 'deny' };
export const APPROVE: Decision = { approve: {} };
export const LOWER: Decision = { approve: { amount: 9 } };
export const LOW = { input: { order: 7, amount: 9 } };
export const KEY = { key: '7' };
export const SAME_ID = { callId: 'call_0' };

export const runs = (call: Call = {}): Step => ({ call, gets: 'run', ends: 'happened' });
export const gets = (status: string, call: Call = {}): Step => ({ call, gets: status });
export const waits = (call: Call = {}): Step => gets('waiting', call);
export const throws = (call: Call = {}): Step => ({ call, gets: 'run', ends: 'unknown' });
export const worded = (reason: string, call: Call = {}): Call => ({
  input: { order: 7, amount: 90, reason },
  remarks: true,
  ...call,
});
export const flight = (number: number, call: Call = {}): Call => ({
  input: {},
  context: { flight: { number } },
  ...call,
});

export const LATER = { later: true };
export const NONE_DUE: Step = { list: true, gets: '0' };
export const LEASE: Step[] = [
  { list: true, gets: '1' },
  { lease: 'first', gets: 'approved' },
];
export const RESUME: Step = { resume: {}, gets: 'run', ends: 'happened' };
export const RESUME_FAILS: Step = { resume: {}, gets: 'run', ends: 'temporary' };
export const GIVEN_BACK: Step[] = [
  ASK,
  waits(LATER),
  APPROVE,
  ...LEASE,
  { resume: {}, gets: 'run', ends: 'unstarted' },
];
/** The agent's own call fails temporarily. */
export const fails = (call: Call = {}): Step => ({ call, gets: 'run', ends: 'temporary' });
export const SKIP: Step = { skipDelay: true };
/** Three attempts of an allowed or approved call. Unlike the first delay, the third outlasts a stall of the machine. */
export const delayed = (call: Call = LATER): Step[] => [fails(call), SKIP, fails(call), SKIP, fails(call)];
export const lists = (statuses: string, session = 'a'): Step => ({ listWaiting: session, gets: statuses });
export const withdraws = (results: string, session = 'a'): Step => ({ withdrawWaiting: session, gets: results });
/** The rest of a pass that has made its call. */
export const delivers = (status: string): Step[] => [
  { lease: 'first', gets: status },
  { release: 'first', isDelivered: true, gets: 'released' },
  NONE_DUE,
];
/** A pass that finds only an outcome. */
export const finds = (status: string): Step[] => [{ list: true, gets: '1' }, ...delivers(status)];
