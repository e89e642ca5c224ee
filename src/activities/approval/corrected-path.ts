import { prependWarning } from '../../policy/approval/warnings.ts';
import { warnOfCorrected } from '../../policy/dispatch/corrected-repeat.ts';
import type { MentionedAction } from '../../policy/run/same-job.ts';
import type { Caution } from './caution.ts';
import type { ApprovalPath } from './request-deps.ts';

/** Repeating a corrected action needs a request that shows the correction. */
export function toCorrectedCaution(corrected: readonly MentionedAction[]): Caution {
  const mustAsk = corrected.length > 0;
  return { mustAsk, explain: (path) => (mustAsk ? addCorrectedWarning(path, corrected) : path) };
}

function addCorrectedWarning(path: ApprovalPath, corrected: readonly MentionedAction[]): ApprovalPath {
  if (path.kind === 'refused' && path.errorCause === undefined) {
    const cause =
      "It repeats an action that an operator has corrected, so it needs approval, which can't be requested.";
    return { ...path, reason: `${cause} ${path.reason}` };
  }
  if (path.kind !== 'asked') return path;
  const ids = corrected.map(({ id }) => id);
  const warning = { code: 'similar_action', text: warnOfCorrected(corrected), ids } as const;
  return { ...path, question: prependWarning(path.question, warning) };
}
