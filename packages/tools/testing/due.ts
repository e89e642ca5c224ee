import type { ToolCall } from '../../../src/contract/call/call.ts';
import type { DuePage, Lease, LeaseAnswer, Release } from '../../../src/contract/call/due.ts';
import { isReplaceable, type Action } from './actions.ts';
import { findCorrection } from './corrections.ts';
import { toOutcome, type Ending } from './later-outcome.ts';
import { isRetryDelayed } from './retry.ts';
import type { DueCall, State } from './state.ts';

// What `runApproved` asks besides its calls.

// A call that a poller has failed to run holds up the later ones for this long, unless its tool is missing.
const KEEP_TURN_MS = 300_000;

export function listDue(state: State): DuePage {
  const due = state.listDue().filter((each) => !isLeased(each) && findWork(each) !== undefined);
  return { status: 'listed', calls: due.map(toListed) };
}

export function lease(state: State, id: string, { poller, seconds }: Lease): LeaseAnswer {
  const due = state.dueCalls.get(id);
  if (due === undefined || isLeasedByOther(due, poller)) return { status: 'not_due' };
  const work = findWork(due);
  const isRenewal = due.lease?.poller === poller;
  if (work === undefined || (work === 'approved' && !isRenewal && isHeldUp(state, due, poller))) {
    if (isRenewal) endLease(due, undefined);
    return { status: 'not_due' };
  }
  due.lease = { poller, untilMs: Date.now() + seconds * 1_000 };
  if (work !== 'approved')
    return { status: 'ended', outcome: toOutcome(due, work, findCorrection(state.actions, due.action)) };
  const { callId = '', input, hints } = due.call;
  return { status: 'approved', ...toListed(due), callId, input, ...(hints && { hints }) };
}

export function release(
  { dueCalls }: State,
  id: string,
  { poller, delivered, error, isToolMissing }: Release,
): { status: 'released' } {
  const due = dueCalls.get(id);
  if (due === undefined) return { status: 'released' };
  // The outcome may have been settled since it was read, and that is not delivered yet.
  if (delivered === `${id}/${due.action.id}/unknown`) due.knowsUnknown = true;
  else if (delivered === `${id}/${due.action.id}/${findWork(due)}`) dueCalls.delete(id);
  if (due.lease?.poller === poller) endLease(due, error, isToolMissing);
  return { status: 'released' };
}

function isLeased({ lease }: DueCall): boolean {
  return lease !== undefined && lease.untilMs > Date.now();
}

function isLeasedByOther(due: DueCall, poller: string): boolean {
  return isLeased(due) && due.lease?.poller !== poller;
}

function endLease(due: DueCall, error: string | undefined, isToolMissing = false): void {
  due.lease = undefined;
  if (error === undefined) due.keepsTurnUntilMs = undefined;
  else due.keepsTurnUntilMs ??= Date.now() + (isToolMissing ? 0 : KEEP_TURN_MS);
}

/** Returns whether the model repeats a call with `later` while an earlier one of its session has yet to finish. */
export function awaitsTurn(state: State, action: Action, { later, dueId, session }: ToolCall): boolean {
  const due = later === true && dueId === undefined ? state.findDue(action, session) : undefined;
  return due !== undefined && isHeldUp(state, due, '');
}

/** Returns whether another call of the session comes first, or another poller is busy with the session. */
function isHeldUp(state: State, own: DueCall, poller: string): boolean {
  const others = state.listDue(own.call.session).filter((each) => each !== own);
  return others.some((other) => isLeasedByOther(other, poller) || holdsUp(other, own));
}

function holdsUp({ action, made, ownEnd, keepsTurnUntilMs = Infinity }: DueCall, other: DueCall): boolean {
  if (ownEnd !== undefined) return false;
  if (action.status === 'running') return true;
  const isStuck = Date.now() >= keepsTurnUntilMs;
  if (isStuck || made.order > other.made.order) return false;
  return action.status === 'approved' || isReplaceable(action);
}

function toListed({ id, action, call }: DueCall): DuePage['calls'][number] {
  return { dueId: id, actionId: action.id, session: call.session, tool: call.tool };
}

/** Returns what a poller must do for a call: run it (`approved`), deliver its outcome, or nothing. */
function findWork({ action, ownEnd, knowsUnknown }: DueCall): 'approved' | Ending | undefined {
  const { status } = action;
  if (ownEnd !== undefined) return ownEnd.status === 'denied' ? 'denied' : 'failed';
  if (isReplaceable(action)) return isRetryDelayed(action) ? undefined : 'approved';
  if (status === 'waiting' || status === 'running' || status === 'watched') return undefined;
  if (status === 'unknown' && knowsUnknown === true) return undefined;
  return status === 'withdrawn' ? 'failed' : status;
}
