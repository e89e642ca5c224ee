// An operator's correction can be wrong, and it frees the action's key. So the next action with that key or those values
// needs an approver, who is told of the correction. Within one job, they also see the receipt and the reason.

import type { Adjustments } from '../../contract/dispatch/adjustments.ts';
import { countText } from '../../values/count-text.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import type { ActionRequest } from '../approval/request-state.ts';
import { summarizeResult } from '../review/result-line.ts';
import { citeOtherAction, type MentionedAction } from '../run/same-job.ts';
import { currentDigest, type DraftState } from './draft-state.ts';
import { identifyValues } from './identical.ts';

export interface ComparedAction {
  readonly digest: string;
  readonly key?: string | undefined;
  readonly parsedDigest?: string | undefined;
  readonly adjustments?: Adjustments | undefined;
}

const MAX_NAMED = 3;

export function toComparedAction(draft: DraftState): ComparedAction {
  const { key, parsedDigest, adjustments } = draft;
  return { digest: currentDigest(draft), key, parsedDigest, adjustments };
}

export function listCorrectionKeys({ digest, key, parsedDigest }: ComparedAction): string[] {
  return [...new Set([digest, key, parsedDigest])].filter((each) => each !== undefined);
}

/** Returns the corrected actions that an action would repeat. With another run's inputs, it's another action. */
export function selectRepeated(own: ComparedAction, corrected: readonly ActionRequest[]): ActionRequest[] {
  const { digests, inputs } = identifyValues(own.digest, own.parsedDigest, own);
  return corrected.filter(({ draft }) => {
    if (own.key !== undefined && own.key === draft.key) return true;
    const other = identifyValues(currentDigest(draft), draft.parsedDigest, draft);
    const hasSameInputs = inputs === null || other.inputs === null || inputs === other.inputs;
    return hasSameInputs && digests.some((digest) => other.digests.includes(digest));
  });
}

export function warnOfCorrected(corrected: readonly MentionedAction[]): string {
  const sentences = corrected.slice(0, MAX_NAMED).flatMap((other) => describeCorrection(other) ?? []);
  const more = corrected.length - MAX_NAMED;
  if (more > 0) sentences.push(`The same goes for ${countText(more, 'more action')}.`);
  return `${sentences.join(' ')} If that finding is wrong and you approve, it happens twice.`;
}

function describeCorrection(other: MentionedAction): string | undefined {
  const { requestId, draft } = other.request;
  const { correction } = draft;
  if (correction === undefined) return undefined;
  if (!other.isSameJob)
    return `This was already recorded as done in another job${citeOtherAction(other)}. An operator then found that it didn't happen.`;
  const { line } = summarizeResult(correction.receipt);
  const receipt = line === '' ? 'an empty receipt' : `the receipt “${line}”`;
  return `This was already recorded as done, with ${receipt} (action ${requestId}). ${correction.by} then found that it didn't happen: ${ensureEndPunctuation(correction.reason)}`;
}
