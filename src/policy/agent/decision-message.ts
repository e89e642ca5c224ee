import type { DecisionLine, EarlierAction } from '../../contract/agent/protocol.ts';
import { joinRequestedChanges } from '../../contract/agent/rounds.ts';
import type { ErrorCause } from '../../contract/dispatch/error-cause.ts';
import type { JsonObject } from '../../contract/json.ts';
import { asText } from '../../values/own-value.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { quoteComment } from '../approval/comments.ts';
import { findChanges } from '../call/call-request.ts';
import { summarizeEdits } from '../call/edit-summary.ts';
import {
  adviseOnRejection,
  askForCorrection,
  explainFailed,
  explainStartedUnknown,
  joinSentences,
  MAY_REPEAT,
  NO_OTHER_WAY,
  TELL_FAILURE,
  type CallCorrection,
} from '../call/model-messages.ts';
import { describeEarlierStatus } from './earlier-actions.ts';
import { describeConfirmation } from './outcome-text.ts';

// These messages follow the rules in `model-messages.ts`. They say "call", because a model proposes by calling a tool.

const PROPOSE_AGAIN: readonly (ErrorCause['code'] | undefined)[] = ['facts_outdated', 'approval_missing'];

type Decision = Omit<DecisionLine, 'type' | 'proposal'>;

/** What a message depends on, besides the decision itself. */
export interface DecisionBackground {
  readonly cause?: ErrorCause | undefined;
  /** The payload before any edits. */
  readonly proposed?: JsonObject | undefined;
  /** The run's identical actions that have run or may still run. */
  readonly identical?: readonly EarlierAction[];
  readonly sentBack?: CallCorrection | undefined;
  readonly hasRounds?: boolean;
  /** Set if the outcome is that of an earlier attempt's action. */
  readonly isAdopted?: boolean;
}

/** Adds the `message` that tells a model what has happened, and what it may do next. */
export function addMessage<Given extends Decision>(decision: Given, background: DecisionBackground = {}): Given {
  const message = joinSentences(
    describeOutcome(decision, background),
    describeConfirmation(decision.receipt),
    describeEdits(decision, background),
    describeIdentical(decision, background),
    describeComments(decision),
  );
  return { ...decision, message };
}

function describeOutcome({ outcome, reason = '', correction }: Decision, background: DecisionBackground): string {
  const why = ensureEndPunctuation(reason);
  switch (outcome) {
    case 'completed':
      return background.isAdopted === true
        ? 'Already ran: this call ran in an earlier attempt, and was not run a second time. Do not repeat it.'
        : 'Done: this call has run. Do not repeat it.';
    case 'needs_reconciliation':
      return joinSentences(...explainStartedUnknown('this call'));
    case 'refused':
      return joinSentences(`Not done: ${why}`, asText(correction?.['next']));
    case 'completed_with_error':
      return joinSentences(explainFailed('this call'), `Reason: ${why}`, unlessCopied(MAY_REPEAT, background));
    case 'rejected':
      if (background.sentBack !== undefined) return askForCorrection(background.sentBack);
      return joinSentences(`Not done: ${why}`, adviseAfterRejection(background));
    case 'expired':
    case 'cancelled':
    case 'verify_failed':
    case 'terminal_unrecoverable':
      if (PROPOSE_AGAIN.includes(background.cause?.code)) return `Not done yet: ${why}`;
      return joinSentences(`Not done: ${why}`, unlessCopied(TELL_FAILURE, background));
  }
}

/** "It could not be done" would be false if a copy of the action has run. */
function unlessCopied(advice: string, { identical = [], cause }: DecisionBackground): string | undefined {
  return identical.length > 0 || cause?.code === 'duplicate_approved' ? undefined : advice;
}

function adviseAfterRejection(background: DecisionBackground): string | undefined {
  const { code, rejections = [] } = background.cause ?? {};
  if (code === 'key_used') return `Tell the user that it had already been done, and ${NO_OTHER_WAY}`;
  if (code === 'key_held') return `Tell the user that it had already been requested, and ${NO_OTHER_WAY}`;
  // Mandate rejects a denied or invalid action without asking anyone.
  if (code !== 'rejected' && code !== 'rejected_earlier')
    return `If that is a mistake in the arguments, correct them and call again. Otherwise tell the user why, and ${NO_OTHER_WAY}`;
  // The next round's feedback says what to do.
  if (background.hasRounds === true && joinRequestedChanges(rejections) !== undefined) return undefined;
  return unlessCopied(adviseOnRejection(undefined), background) ?? `Do not repeat the call, and ${NO_OTHER_WAY}`;
}

function describeEdits({ outcome, edited }: Decision, { proposed = {} }: DecisionBackground): string | undefined {
  const edits = edited && findChanges(proposed, edited.payload);
  if (edits === undefined) return undefined;
  const advice =
    outcome === 'completed'
      ? 'The changed version is what ran. Do not make another call to get your own version.'
      : 'This outcome is about the changed version.';
  return `${summarizeEdits(proposed, edits)} ${advice}`;
}

function describeIdentical({ outcome }: Decision, { identical = [] }: DecisionBackground): string | undefined {
  const completed = identical.filter(({ status }) => status === 'completed');
  const other = completed[0] ?? identical[0];
  if (other === undefined) return undefined;
  if (outcome === 'completed' && completed.length > 0)
    return `Duplicate: the same call has now run ${completed.length + 1} times in this run. Tell the user so, unless that was meant.`;
  return `The same call was made another time in this run, and that one ${describeEarlierStatus(other.status)}.`;
}

function describeComments({ outcome, edited, comments = [] }: Decision): string | undefined {
  // A rejection's reason already quotes those who rejected it.
  const unquoted = comments.filter(({ verdict }) => outcome !== 'rejected' || verdict === 'approve');
  if (unquoted.length === 0) return undefined;
  const quotes = unquoted.map((comment) => `${quoteComment(comment, 'the request')}.`);
  const unchanged = edited === undefined ? 'That did not change the arguments of this call.' : undefined;
  return joinSentences(...quotes, unchanged, 'Follow it where it applies to your next steps.');
}
