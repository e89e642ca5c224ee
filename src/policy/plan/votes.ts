import { digestOf } from '../../contract/canonical.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { applyDecision } from '../approval/decide.ts';
import { quorumGroups } from '../approval/quorum.ts';
import { listLevels } from '../approval/rights.ts';
import { getAppliedEdits, mergeApprovers, type ApprovalState, type Vote } from '../approval/state.ts';

type CastVote = Pick<Vote, 'by' | 'decisionId'> & {
  readonly reason?: string | undefined;
  readonly group?: string | undefined;
};

/** Returns whether the votes on a plan would also have approved a step's own request. */
export function wouldVotesApprove(plan: ApprovalState, own: ApprovalState, step: number): boolean {
  const { terms, digest, clockMs } = own;
  // Someone from an escalation only counts if the step's request would have reached them in the same way.
  const level = digestLevels(own) === digestLevels(plan) ? plan.level : 0;
  let state: ApprovalState = { ...own, level, approvers: mergeApprovers(...listLevels(terms).slice(0, level + 1)) };
  const cast = (verdict: string, { by, decisionId, reason, group }: CastVote): void => {
    const isAskedGroup = verdict === 'approve' && quorumGroups(terms)?.includes(group ?? '');
    const details = omitUndefined({ reason, group: isAskedGroup ? group : undefined });
    ({ state } = applyDecision(state, { by, decisionId, verdict, digest, ...details }, clockMs));
  };

  // Rejections go first, so that someone who was outvoted on the plan keeps their veto on the step.
  for (const vote of listDissent(plan, step)) cast('reject', vote);
  for (const vote of plan.approvals) cast('approve', vote);
  return state.status === 'approved';
}

/** Returns the votes against a step, including those that a later edit has removed: rejections, and unticking it. */
export function listDissent({ accepted, rejections, approvals }: ApprovalState, step: number): CastVote[] {
  const everCast = accepted.flatMap((each) => {
    const skip = getAppliedEdits(each)?.['skip'];
    if (Array.isArray(skip) && skip.includes(step)) return { ...each.decision, reason: 'unticked' };
    return each.decision.verdict === 'reject' ? each.decision : [];
  });
  return [...rejections, ...everCast].filter(({ by }) => !approvals.some((vote) => vote.by === by));
}

function digestLevels({ terms }: ApprovalState): string {
  return digestOf([terms.approvers, terms.escalation]);
}
