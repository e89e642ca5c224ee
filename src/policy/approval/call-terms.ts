import { APPROVAL_TIMEOUT_SECONDS, type ApproverSet } from '../../contract/approval/terms.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { MinimumApprovalRule } from './approval-rules.ts';
import { uniteSets } from './sets.ts';

type People = ApproverSet['approvers'];

/** Who decides about a call, and until when. */
interface CallTerms {
  readonly approvers?: People;
  readonly quorum?: number;
  readonly sets?: ApproverSet[];
  readonly timeoutSeconds?: number;
  readonly escalation?: { readonly afterSeconds: number; readonly to: People }[];
}

/**
 * Tightens the terms of a line of the rules file until they satisfy the operator's rule. The line's approvers stay only
 * if the rule names each of them, and if they are enough. Several sets of approvers all stay, and the rule's join them.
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
    ...(terms.sets === undefined
      ? omitUndefined({ approvers: isEnough && isNamed ? undefined : rule.approvers })
      : addRequiredSet(terms.sets, rule)),
    quorum,
    timeoutSeconds,
    ...(rule.atHalfTime.length > 0 && { escalation: [level] }),
  };
}

function addRequiredSet(
  sets: ApproverSet[],
  { approvers, quorum, atHalfTime }: MinimumApprovalRule,
): Pick<CallTerms, 'approvers' | 'sets'> {
  if (approvers === undefined) return {};
  // Those who are asked later also count for the rule.
  const required = { approvers: [...approvers, ...atHalfTime], quorum: Math.max(quorum, 1) };
  return { approvers: uniteSets([...sets, { approvers, quorum }]), sets: [...sets, required] };
}
