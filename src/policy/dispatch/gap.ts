import type { Gap } from '../../contract/global-stop.ts';
import { toValidTitle } from '../../contract/text.ts';
import type { Warning } from '../../contract/warning.ts';
import type { ApprovalQuestion, RequestState } from '../approval/request-state.ts';
import { prependWarning } from '../approval/warnings.ts';
import { isEndedAfterExecution, type DraftState } from './draft-state.ts';

export const CLOSE_GAP = 'mandate restored --close-gap --reason TEXT';

// Part of the stored format: verification accepts a title that differs from the ledger's only by this mark.
const WARNING = 'May have happened: ';

/** What is known of a Temporal server when a restored database is compared with it. */
export interface TemporalMemory {
  /** It lacks what happened before this time. */
  readonly from: string;
  /** It may lack what happened after this time. Missing if it is current. */
  readonly until?: string | undefined;
}

/** Returns the part of a lost time that Temporal does not know either. Two parts are named as one. */
export function findGap(lost: Gap, known: TemporalMemory): Gap | undefined {
  if (known.from > lost.from) {
    const isEndKnown = known.until === undefined && known.from < lost.until;
    return { from: lost.from, until: isEndKnown ? known.from : lost.until };
  }
  if (known.until === undefined) return undefined;
  return { from: known.until > lost.from && known.until < lost.until ? known.until : lost.from, until: lost.until };
}

export function describeGap({ from, until }: Gap): string {
  return `Mandate was restored, and has no record of the time from ${from} to ${until}`;
}

export function explainGap(gap: Gap): string {
  return `${describeGap(gap)}. This action may have happened in that time.`;
}

/** Returns whether the approvers of an action, or the operator who has confirmed it, knew of this gap. */
export function wasToldOfGap({ question, draft }: RequestState, { until }: Gap): boolean {
  return question?.gapUntil === until || draft?.confirmedGapUntil === until;
}

/**
 * Returns whether an action that a restore has held may have run, whatever its status says. A workflow only takes a
 * rejection before its claim, so that proves the opposite, unless Temporal has lost some of the time too.
 */
export function mayHaveRunBeforeRestore(
  { restoredFrom, status, errorCause }: DraftState,
  latestGapEnd: string | undefined,
): boolean {
  if (restoredFrom === undefined || isEndedAfterExecution(status)) return false;
  return errorCause?.code !== 'rejected' || (latestGapEnd !== undefined && latestGapEnd >= restoredFrom);
}

/** Adds a warning to the title, which each channel shows, and its cause to the concerns. */
export function warnApprovers(question: ApprovalQuestion, cause: Warning): ApprovalQuestion {
  const subject = { ...question.subject, title: addGapWarning(question.subject.title) };
  return prependWarning({ ...question, subject }, cause);
}

export function removeGapWarning(title: string): string {
  return title.startsWith(WARNING) ? title.slice(WARNING.length) : title;
}

export function addGapWarning(title: string): string {
  return title.startsWith(WARNING) ? title : toValidTitle(WARNING + title);
}
