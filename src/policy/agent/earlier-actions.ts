import { toModelCall } from '../../contract/agent/model-names.ts';
import type { EarlierAction } from '../../contract/agent/protocol.ts';
import type { DraftStatus } from '../../contract/dispatch/dispatch.ts';
import { truncate } from '../../contract/text.ts';
import type { RequestState } from '../approval/request-state.ts';
import { isFinalStatus } from '../dispatch/draft-state.ts';
import type { Comparable } from './likeness.ts';

// A restarted model rarely repeats itself word for word, and its framework may choose new IDs. Mandate can't tell such a
// retry from a second action on the same target, so a person decides.

const MAX_QUOTE_LENGTH = 1_000;

/** One start of an agent's model, whether after a crash, for a new round or with new instructions. */
export interface AgentAttempt {
  /** The digest of each action that the program has proposed since it started, by proposal ID. */
  readonly proposed?: ReadonlyMap<string, string>;
  /** Set instead if the agent is a workflow. */
  readonly sender?: EventSender;
  /** Set instead if Mandate proposes the next step of an exact plan. */
  readonly isStep?: boolean;
  /** The workflow IDs of the same stage in the runs that this run restarts. */
  readonly predecessors: readonly string[];
  /** The digest of the proposal's key. A step's is in its list. */
  readonly key?: string | undefined;
}

/** An earlier action, with what it's compared by. Agents only get the fields of `EarlierAction`. */
export interface PastAction extends EarlierAction, Omit<Comparable, 'action' | 'title'> {
  readonly agentId: string;
  readonly isStep: boolean;
}

export interface Execution {
  readonly workflowId: string;
  readonly runId: string;
}

/** Where a workflow agent's event came from. */
export interface EventSender {
  readonly turnNumber: number;
  /** The workflow that sent the event, followed by its ancestors up to the turn's workflow. */
  readonly lineage: readonly Execution[];
  /** The ID of the event's `mandateEvent`, which the sender may use again later. */
  readonly eventWorkflowId: string;
  readonly eventKey: string;
  /** Equal for the proposals that a workflow has made at once. Missing in those of 0.6.0. */
  readonly batch?: number;
}

/** Returns whether a proposal can't be a retry of another: its sender had that one's answer, or made both at once. */
export function isSurelySameAttempt(sender: EventSender, other: EventSender, answeredKeys: readonly string[]): boolean {
  if (sender.lineage[0]?.runId !== other.lineage[0]?.runId) return false;
  return (sender.batch !== undefined && sender.batch === other.batch) || answeredKeys.includes(other.eventKey);
}

/**
 * Returns whether a possible duplicate was approved while the original still waited. Only the duplicate's request has a
 * warning, so only its approvers can agree to both.
 */
export function takesPlaceOf(duplicate: RequestState, original: RequestState): boolean {
  const [warned, unwarned] = [duplicate.question?.approval, original.question?.approval];
  if (warned?.status !== 'approved' || unwarned === undefined) return false;
  if (duplicate.draft === undefined || !mayTakeEffect(duplicate.draft.status)) return false;
  if ((warned.endedAtMs ?? 0) > (unwarned.endedAtMs ?? Infinity)) return false;
  const warnedIds = warned.approvals.map(({ by }) => by);
  return unwarned.status !== 'approved' || unwarned.approvals.some(({ by }) => !warnedIds.includes(by));
}

export function mayTakeEffect(status: DraftStatus): boolean {
  return status === 'completed' || !isFinalStatus(status);
}

/** Completes a sentence about an earlier action, for models and for approvers. */
export function describeEarlierStatus(status: DraftStatus): string {
  if (status === 'completed') return 'already ran';
  if (status === 'executing') return 'has already started';
  if (status === 'needs_reconciliation') return 'may already have run';
  if (status === 'rejected') return 'was rejected';
  if (status === 'completed_with_error') return 'failed';
  return isFinalStatus(status) ? 'ended without running' : 'may still run';
}

/** Many programs pass only the reason on to their model, so it repeats the details. */
export function explainTakenId({ action, status, receipt, reason }: EarlierAction): string {
  const sentences = [
    `Another action was already proposed with this id. It ${describeEarlierStatus(status)}: ${quoteJson(toModelCall(action))}.`,
    ...(receipt === undefined ? [] : [`Receipt: ${quoteJson(receipt)}.`]),
    ...(reason === undefined ? [] : [`Reason: ${quoteReason(status, reason)}.`]),
    mayTakeEffect(status) || status === 'rejected'
      ? "If you meant that action, don't propose it again. Use a new id only for a different action."
      : 'Use a new id for this proposal.',
  ];
  return sentences.join(' ');
}

/** The reason for a rejection has its approvers' words, which are never cut. */
export function quoteReason(status: EarlierAction['status'], reason: string): string {
  return status === 'rejected' ? JSON.stringify(reason) : quoteJson(reason);
}

export function quoteJson(value: unknown): string {
  return truncate(JSON.stringify(value), MAX_QUOTE_LENGTH);
}
