import type { DuePage, LaterOutcome, Lease, LeaseAnswer, Release } from '../../../src/contract/call/due.ts';
import { findChanges, getArguments } from './actions.ts';
import { endSentence, ERRORS, TESTER } from './answers.ts';
import type { DueCall, State } from './state.ts';

// What `runApproved` asks besides its calls.

type Ending = LaterOutcome['status'];

export function listDue({ dueCalls }: State): DuePage {
  const due = [...dueCalls.values()].filter((each) => !isLeased(each) && findWork(each) !== undefined);
  return { status: 'listed', calls: due.map(toListed) };
}

export function lease({ dueCalls }: State, id: string, { poller, seconds }: Lease): LeaseAnswer {
  const due = dueCalls.get(id);
  if (due === undefined || (isLeased(due) && due.lease?.poller !== poller)) return { status: 'not_due' };
  const work = findWork(due);
  due.lease = work && { poller, untilMs: Date.now() + seconds * 1_000 };
  if (work === undefined) return { status: 'not_due' };
  if (work !== 'approved') return { status: 'ended', outcome: toOutcome(due, work) };
  const { callId = '', input, hints } = due.call;
  return { status: 'approved', ...toListed(due), callId, input, ...(hints && { hints }) };
}

export function release({ dueCalls }: State, id: string, { poller, delivered }: Release): { status: 'released' } {
  const due = dueCalls.get(id);
  if (due === undefined) return { status: 'released' };
  // The outcome may have been settled since it was read, and that is not delivered yet.
  if (delivered === `${id}/${due.action.id}/unknown`) due.knowsUnknown = true;
  else if (delivered === `${id}/${due.action.id}/${findWork(due)}`) dueCalls.delete(id);
  if (due.lease?.poller === poller) due.lease = undefined;
  return { status: 'released' };
}

function isLeased({ lease }: DueCall): boolean {
  return lease !== undefined && lease.untilMs > Date.now();
}

function toListed({ id, action, call }: DueCall): DuePage['calls'][number] {
  return { dueId: id, actionId: action.id, session: call.session, tool: call.tool };
}

/** Returns what a poller must do for a call: run it (`approved`), deliver its outcome, or nothing. */
function findWork({ action, refusal, knowsUnknown }: DueCall): 'approved' | Ending | undefined {
  const { status } = action;
  if (refusal !== undefined) return refusal.status;
  if (action.isGivenBack === true) return 'approved';
  if (status === 'waiting' || status === 'running' || status === 'watched') return undefined;
  if (status === 'unknown' && knowsUnknown === true) return undefined;
  return status === 'withdrawn' ? 'failed' : status;
}

function toOutcome(due: DueCall, status: Ending): LaterOutcome {
  const { action } = due;
  const { session, tool, input, callId = '' } = due.call;
  const changes = findChanges(input, getArguments(action));
  // A session that has joined by its key was judged only for its own arguments.
  const isOwn = action.call.session === session || action.claimer?.session === session;
  const mayRead = due.refusal === undefined && (changes === undefined || isOwn);
  const { result, error } = mayRead && action.claimer !== undefined ? action : {};
  const edits = mayRead ? changes : undefined;

  const quoted = Object.keys(input).length > 0 ? ` ${JSON.stringify(input).slice(0, 500)}` : '';
  const sentences = [`The call ${tool}${quoted} ${describeEnding(due, status)}`];
  if (edits !== undefined)
    sentences.push(`An approver changed these arguments: ${JSON.stringify(edits).slice(0, 500)}.`);
  if (typeof result === 'string') sentences.push(`Result: ${result.slice(0, 2_000)}`);
  const outcome = { id: `${due.id}/${action.id}/${status}`, status, actionId: action.id, session, tool, callId, input };
  return { ...outcome, message: sentences.join(' '), edits, result, error } as LaterOutcome;
}

function describeEnding({ refusal, action }: DueCall, status: Ending): string {
  const { error = '' } = action;
  if (refusal !== undefined) return `was not executed. ${refusal.message}`;
  if (status === 'done') return 'was executed.';
  if (status === 'unknown')
    return 'was started, but it is not known whether it took effect. A person will check that. Do not call it again.';
  if (error === ERRORS.undecided) return 'was not executed, because no approver decided before the deadline.';
  if (status === 'expired') return 'was not executed, because it expired before it could run.';
  if (status === 'denied') return `was not executed. Rule ${TESTER} now denies this call: ${endSentence(error)}`;
  if (action.status === 'failed') return 'has failed, and did not take effect.';
  return `was not executed. ${endSentence(error)}`;
}
