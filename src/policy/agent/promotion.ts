import type { ApprovalRequest } from '../../contract/approval/request.ts';
import type { AgentTrust, Promotion, TrackRecord } from '../../contract/agent/trust.ts';
import type { StandingApprovalApprovers } from '../../contract/standing-approval.ts';
import { trustLedgerRun } from '../../contract/ids.ts';
import { BLANK_TEXT, hasContent, toValidTitle } from '../../contract/text.ts';
import { overrideApprovalTerms } from '../standing-approval/admission.ts';

/**
 * Prepares a promotion request: adds the agent's history and the configured approvers, and forbids approval on
 * timeout. Returns the reason if the promotion is not possible.
 */
export function preparePromotionRequest(
  request: ApprovalRequest,
  { agent, tier, until, reason }: Promotion,
  { trust, record }: { readonly trust: AgentTrust; readonly record: TrackRecord },
  configuredApprovers: StandingApprovalApprovers | undefined,
  nowMs: number,
): ApprovalRequest | { readonly refused: string } {
  if (!hasContent(reason)) return { refused: `reason: ${BLANK_TEXT}` };
  if (trust.revocation !== undefined) {
    return { refused: `Agent ${agent} is revoked. Reinstate it first with: mandate agents reinstate ${agent}` };
  }
  if (until !== undefined && Date.parse(until) <= nowMs) {
    return { refused: `until: must be in the future, given ${until}` };
  }
  const title = `Give agent ${agent} the tier ${tier}, ${until === undefined ? 'permanently' : `until ${until}`}`;
  return {
    ...overrideApprovalTerms(request, configuredApprovers),
    title: toValidTitle(title),
    context: { has: trust.tier, record: { ...record } },
    run: trustLedgerRun(agent),
  };
}
