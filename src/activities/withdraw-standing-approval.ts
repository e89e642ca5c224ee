import {
  StandingApproval,
  MANDATE_GRANT,
  type StandingRequestStatus,
  type WithdrawalOutcome,
} from '../contract/standing-approval.ts';
import type { StandingApprovalWithdrawal } from '../store/standing-approvals.ts';
import type { Store } from '../store/open.ts';

/**
 * Withdraws a standing approval, or cancels its request if it was not granted yet. Returns undefined if there is
 * neither.
 */
export async function withdrawStandingApproval(
  withdrawal: StandingApprovalWithdrawal,
  { standingApprovals, requests }: Pick<Store, 'standingApprovals' | 'requests'>,
  cancelStandingApproval: (mandateId: string) => Promise<StandingRequestStatus | undefined>,
): Promise<WithdrawalOutcome | undefined> {
  let withdrawn = await standingApprovals.withdraw(withdrawal);
  if (withdrawn === undefined) {
    const { id } = withdrawal;
    if (!StandingApproval.shape.id.safeParse(id).success) return undefined;
    // Other requests have ids of the same form.
    const asked = (await requests.get(id))?.state.question?.approval.action.kind;
    if (asked !== undefined && asked !== MANDATE_GRANT) return undefined;
    const status = await cancelStandingApproval(id);
    if (status === 'pending') return { outcome: 'asked' };
    if (status === 'taken_back') {
      await standingApprovals.recordWithdrawalBeforeGrant(withdrawal);
      return { outcome: status };
    }
    // The request ended for another reason.
    if (status !== undefined && status !== 'granted') return { outcome: 'not_granted', status };
    // It may have been granted in the meantime.
    withdrawn = await standingApprovals.withdraw(withdrawal);
  }
  if (withdrawn === undefined) return undefined;
  const { first, mandate } = withdrawn;
  return { outcome: first ? 'withdrawn' : 'already_withdrawn', mandate };
}
