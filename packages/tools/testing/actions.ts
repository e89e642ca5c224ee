import type { ToolCall } from '../../../src/contract/call/call.ts';
import type { JsonObject, Json } from '../../../src/contract/json.ts';
import type { RecordedCall, RecordedStatus } from './types.ts';

/**
 * What has become of the call that a model may have duplicated. `open`: it hasn't started. `outdated`: it has run, but
 * its result may no longer apply.
 */
export type EarlierCall = 'done' | 'running' | 'unknown' | 'open' | 'rejected' | 'outdated';

/** When a call was made. `order` is on the clock of `tick`. */
export interface Moment {
  readonly atMs: number;
  readonly order: number;
}

/** What duplicate calls share. */
export interface Action {
  readonly id: string;
  /** The call that has created the action. */
  readonly call: ToolCall;
  readonly made: Moment;
  /** The sessions that share it through its key: the call of one that has joined without `later`, or false if it has left. */
  waiters: Map<string, ToolCall | false>;
  status: RecordedStatus;
  callId: string;
  context?: JsonObject | undefined;
  edits?: JsonObject | undefined;
  /** What the verdict has named under `show`. */
  show?: readonly string[] | undefined;
  /** The facts whose change has caused this request. */
  changedFacts?: readonly string[];
  /** The state of the call that this one may duplicate, when its request was opened. */
  earlier?: EarlierCall | undefined;
  /** Set if an identical call had run, or may have, when its request was opened. */
  mayRepeat?: boolean;
  /** The execution that it would repeat, because the result of that may no longer apply. */
  outdated?: Action | undefined;
  /** The IDs of the calls that have received its result. */
  answeredIds?: readonly string[];
  /** The changes that the test has requested, and when, on the clock of `tick`. */
  sentBack?: { readonly guidance: string; readonly at: number };
  /** For the developer. */
  warning?: string | undefined;
  /** When the test has approved it, on the clock of `tick`. */
  approvedAt?: number | undefined;
  /** The possible duplicates that were approved already when its request was opened. */
  warnedOf?: readonly ToolCall[] | undefined;
  claimedAt?: number;
  /** Since when a call has waited for the decision, by `readClock`. */
  awaitedSince?: number | undefined;
  /** The attempt that has claimed it, or that has read of its end. */
  holder?: string | undefined;
  /** The call that has claimed it. */
  claimer?: ToolCall;
  ranAt?: string;
  isReversible?: boolean;
  result?: Json | undefined;
  error?: string | undefined;
  isSettled?: boolean;
  /** Set if no call gets its answer from this action any more. */
  isReplaced?: boolean;
  /** Set if a call with other facts has taken its place. */
  isSuperseded?: boolean;
  /** Set if its tool was never started or failed temporarily, so that the next duplicate call can use the approval. */
  isInterrupted?: boolean;
  /** The attempt that has read of its withdrawal. */
  toldTo?: string | undefined;
  /** The number of this attempt, once the call has failed temporarily. */
  attempt?: number | undefined;
  /** Set after a temporary failure: when a call with `later` is tried again. */
  retryAtMs?: number;
  /** Also set on a running action, which then gets no further attempt. */
  isWithdrawnByAgent?: boolean;
  /** The action that continues its call. */
  replacement?: Action;
  would?: RecordedCall['would'];
  watchedOutcome?: 'happened' | 'failed' | 'unknown';
}

let ticks = 0;

/** Orders approvals and claims, also while a test has frozen the time. */
export function tick(): number {
  ticks += 1;
  return ticks;
}

export function getMoment(): Moment {
  return { atMs: Date.now(), order: tick() };
}

export function isUnclaimed({ status }: Action): boolean {
  return status === 'waiting' || status === 'approved';
}

/** A poll continues an earlier wait, which may have been withdrawn since. */
export function isPoll({ attempt, waitSeconds }: ToolCall): boolean {
  return attempt === undefined && waitSeconds > 0;
}

export function mayHaveRun({ status }: Action): boolean {
  return status === 'running' || status === 'unknown' || status === 'done';
}

/** Returns whether an action was interrupted, and no other one continues its call yet. */
export function isReplaceable({ isInterrupted, replacement }: Action): boolean {
  return isInterrupted === true && replacement === undefined;
}

export function hasEndedWithdrawn(action: Action): boolean {
  return action.isWithdrawnByAgent === true && !mayGoOn(action) && !mayHaveRun(action);
}

/** Returns whether an action, or one that replaces it, may still have an effect. */
export function mayGoOn(action: Action): boolean {
  return isUnclaimed(action) || action.status === 'running' || action.status === 'unknown' || isReplaceable(action);
}

/** Returns the action that continues a call by now. */
export function findCurrent(action: Action): Action {
  return action.replacement === undefined ? action : findCurrent(action.replacement);
}

/** Returns the session that has claimed an action, or else the one that has requested it. */
export function getSession({ claimer, call }: Action): string {
  return (claimer ?? call).session;
}

export function isOwner(action: Action, session: string): boolean {
  return action.call.session === session || getSession(action) === session;
}

/** Returns the sessions that wait for an action, apart from those that only have a due call. */
export function listWaiters(action: Action): string[] {
  const sessions = new Map<string, unknown>([[getSession(action), true], ...action.waiters]);
  return [...sessions.keys()].filter((session) => sessions.get(session) !== false);
}

/** Returns whether duplicate calls with other call IDs are separate calls, even while they wait. */
export function waitsAlone({ later, repeatable, key }: ToolCall): boolean {
  return later === true && repeatable === true && key === undefined;
}

/** Returns the arguments that the tool gets. */
export function getArguments({ call, edits }: Action): JsonObject {
  return { ...call.input, ...edits };
}

export function isEqualCall(one: ToolCall, other: ToolCall): boolean {
  if (one.tool !== other.tool || one.key !== other.key) return false;
  return one.key !== undefined || (one.session === other.session && isSame(one.input, other.input));
}

export function isSibling({ call }: Action, { session, tool }: ToolCall): boolean {
  return call.session === session && call.tool === tool;
}

/** Compares JSON. Node's own comparison would tell Jest's objects from others. */
export function isSame(one: unknown, other: unknown): boolean {
  return toSortedJson(one) === toSortedJson(other);
}

export function toSortedJson(value: unknown): string {
  return JSON.stringify(value, (_name, each: unknown) => {
    if (typeof each !== 'object' || each === null || Array.isArray(each)) return each;
    return Object.fromEntries(Object.entries(each).sort(([one], [other]) => (one < other ? -1 : 1)));
  });
}

/** Returns the arguments of `after` that differ from those of `before`, or undefined if there are none. */
export function findChanges(before: JsonObject, after: JsonObject): JsonObject | undefined {
  const changes = Object.entries(after).filter(([name, value]) => !isSame(value, before[name]));
  return changes.length === 0 ? undefined : Object.fromEntries(changes);
}

export interface Known {
  /** The action for which the call has waited so far. */
  readonly joined: Action | undefined;
  /** The action of a poller's due call. */
  readonly own?: Action | undefined;
}

/** Returns the action of a duplicate call that would answer this one. */
export function chooseAction(actions: readonly Action[], call: ToolCall, { joined, own }: Known): Action | undefined {
  const equal = listEqual(actions, call);
  const ofId = equal.filter(({ callId }) => callId === call.callId).reverse();
  const open = equal.filter((each) => isUnclaimed(each) || each.status === 'running' || each.status === 'unknown');
  const latest = equal.slice(-1);
  const candidates = call.repeatable === false ? latest : [...ofId, ...open, ...(joined ? [joined] : []), ...latest];
  return own ?? candidates.find((each) => answers(each, call, joined));
}

export function listEqual(actions: readonly Action[], call: ToolCall): Action[] {
  return actions.filter(
    (each) => each.status !== 'watched' && each.status !== 'denied' && isEqualCall(each.call, call),
  );
}

/** Returns the actions that have executed the arguments of a call, or may have. */
export function listExecutions(actions: readonly Action[], call: ToolCall): Action[] {
  return actions.filter((each) => mayHaveRun(each) && isEqualCall({ ...each.call, input: getArguments(each) }, call));
}

function answers(action: Action, call: ToolCall, joined: Action | undefined): boolean {
  const isOwn = action.callId === call.callId;
  if (hasEndedWithdrawn(action))
    return action === joined || (isOwn && (action.toldTo === undefined || action.toldTo === call.attempt));
  if (action.isReplaced === true) return false;
  if (waitsAlone(call) && isUnclaimed(action) && !isOwn) return false;
  switch (action.status) {
    case 'rejected':
      // A rejection does not cover other arguments under the same key.
      return isSame(action.call.input, call.input);
    case 'running':
    case 'done':
      return call.repeatable === false || isOwn;
    case 'failed':
    case 'expired':
    case 'withdrawn':
      // A call reads such an end once. If the model then calls again, it starts anew.
      return action === joined || (isOwn && (action.holder === undefined || action.holder === call.attempt));
    default:
      return true;
  }
}

export function toRecord(action: Action): RecordedCall {
  const { id, status, call, context, edits, result, error, would, attempt, retryAtMs } = action;
  const { session, tool, input, key } = call;
  const retryAt = retryAtMs !== undefined && isReplaceable(action) ? new Date(retryAtMs).toISOString() : undefined;
  const record = { id, status, session, tool, input, key, context, edits, result, error, would, attempt, retryAt };
  return JSON.parse(JSON.stringify(record)) as RecordedCall;
}
