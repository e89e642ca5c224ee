import { APPROVAL_TIMEOUT_SECONDS, type ApproverGroup } from '../../contract/approval/terms.ts';
import { omitUndefined } from '../../contract/omit-undefined.ts';
import type { MinimumApprovalRule } from './approval-rules.ts';

type People = ({ readonly id: string } | ApproverGroup)[];

/** Who decides about a call, and until when. */
interface CallTerms {
  readonly approvers?: People;
  readonly quorum?: number;
  readonly timeoutSeconds?: number;
  readonly escalation?: { readonly afterSeconds: number; readonly to: People }[];
}

/**
 * Tightens the terms of a line of the rules file until they satisfy the operator's rule. The line's approvers stay only
 * if the rule names each of them, and if they are enough.
 */
export function tightenTerms<Terms extends CallTerms>(terms: Terms, rule: MinimumApprovalRule): Terms & CallTerms {
  if (rule.where.length === 0) return terms;
  const quorum = Math.max(terms.quorum ?? 1, rule.quorum);
  const required = rule.approvers?.map((each) => JSON.stringify(each));
  const own = terms.approvers ?? [];
  const isEnough = own.length >= quorum || own.some((each) => 'group' in each);
  const isNamed = own.every((each) => required?.includes(JSON.stringify(each)));
  const timeoutSeconds = Math.min(terms.timeoutSeconds ?? APPROVAL_TIMEOUT_SECONDS, rule.maxSeconds);
  const level = { afterSeconds: Math.max(1, Math.floor(timeoutSeconds / 2)), to: rule.atHalfTime };
  return {
    ...terms,
    ...omitUndefined({ approvers: isEnough && isNamed ? undefined : rule.approvers }),
    quorum,
    timeoutSeconds,
    ...(rule.atHalfTime.length > 0 && { escalation: [level] }),
  };
}
