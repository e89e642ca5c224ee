import type { Action } from '../../contract/action.ts';
import type { ApprovalRequest, ApprovalRequestInput, ApprovalResult } from '../../contract/approval/request.ts';
import { isKnownKind, listKindNames } from '../../contract/dispatch/kinds.ts';
import {
  ANY_REVERSIBLE_KIND,
  standingApprovalAction,
  StandingApproval,
  MANDATE_GRANT,
  getRequestedStandingApproval,
  type StandingApprovalInput,
  type GrantOutcome,
  type StandingApprovalApprovers,
} from '../../contract/standing-approval.ts';
import { standingApprovalLedgerRun } from '../../contract/ids.ts';
import { summarizeIssues } from '../../contract/issues.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { ApprovalSettings } from '../../contract/run/pipeline.ts';
import { BLANK_TEXT, hasContent, toValidTitle } from '../../contract/text.ts';
import { validateApprovalRequest } from '../approval/opening.ts';
import { standingApprovalText } from './coverage.ts';

/** The longest life of a standing approval, so that it is reviewed once a year. */
export const MAX_STANDING_DAYS = 366;

/** Returns why the expiry of a standing approval is invalid, or undefined. */
export function validateExpiry({ expiresAt }: Pick<StandingApproval, 'expiresAt'>, nowMs: number): string | undefined {
  const lifeMs = Date.parse(expiresAt) - nowMs;
  if (lifeMs <= 0) return `mandate.expiresAt: must be in the future, given ${expiresAt}`;
  if (lifeMs > MAX_STANDING_DAYS * 86_400_000) {
    return `mandate.expiresAt: must be at most ${MAX_STANDING_DAYS} days away, given ${expiresAt}`;
  }
  return undefined;
}

/**
 * Returns why these people cannot be asked about a standing approval, or undefined. The agents that it covers do not
 * decide about it.
 */
export function validateImpartiality(
  { scope }: Pick<StandingApproval, 'scope'>,
  { approvers, escalation }: Pick<ApprovalSettings, 'approvers' | 'escalation'>,
): string | undefined {
  const named = [
    { field: 'approvers', asked: approvers },
    ...escalation.map(({ to }, level) => ({ field: `escalation[${level}].to`, asked: to })),
  ];
  for (const { field, asked } of named) {
    const own = asked.find((each) => 'id' in each && scope.agents.includes(each.id));
    if (own === undefined || !('id' in own)) continue;
    return `approval.${field}: must not name an agent that the standing approval covers, given ${JSON.stringify(own.id)}`;
  }
  return undefined;
}

/** Returns why no decision could grant a standing approval, or undefined. Members of groups are resolved later. */
export function validateApprovalSettings({
  mandate: standingApproval,
  requester,
  approval,
}: StandingApprovalInput): string | undefined {
  const { approvers, rule } = approval;
  const fault = validateApprovalRequest({
    ...approval,
    requester,
    irreversible: true,
    action: standingApprovalAction(standingApproval),
  });
  if (fault === undefined) return undefined;
  if (fault.error !== 'UnsatisfiableQuorum') return `approval.${fault.message}`;
  const isBarred = !rule.requesterMayDecide && approvers.some((each) => 'id' in each && each.id === requester);
  return `approval.${fault.message}${isBarred ? `; ${JSON.stringify(requester)} is the requester and may not decide` : ''}`;
}

/** Builds the request that asks people for a standing approval. */
export function standingApprovalRequest({
  mandate: standingApproval,
  requester,
  approval,
}: StandingApprovalInput): ApprovalRequestInput {
  return {
    ...omitUndefined(approval),
    title: approval.title ?? standingApprovalTitle(standingApproval),
    requester,
    action: standingApprovalAction(standingApproval),
  };
}

/**
 * Validates a request for a standing approval and returns it as people see it, or the reason for its refusal. If the
 * operator has configured the approvers, the requester only chooses the timeout. Other levels, channels or texts could
 * make the decision easier.
 */
export function prepareStandingRequest(
  request: ApprovalRequest,
  requestId: string,
  configuredApprovers: StandingApprovalApprovers | undefined,
  nowMs: number,
): ApprovalRequest | { readonly refused: string } {
  const given = getRequestedStandingApproval(request.action);
  const read = StandingApproval.safeParse(given);
  if (!read.success) return { refused: `mandate.${summarizeIssues(read.error, given)}` };
  const { data: standingApproval } = read;
  // The schema also reads standing approvals that were granted before this check.
  if (!hasContent(standingApproval.reason)) return { refused: `mandate.reason: ${BLANK_TEXT}` };
  // Two requests about one standing approval could grant it twice.
  if (standingApproval.id !== requestId)
    return {
      refused: `The request id must be ${standingApproval.id}, the id of the requested standing approval, not ${requestId}.`,
    };
  const unknown = standingApproval.scope.kinds.find((kind) => kind !== ANY_REVERSIBLE_KIND && !isKnownKind(kind));
  if (unknown !== undefined) {
    return { refused: `mandate.scope.kinds: must be one of ${listKindNames().join(', ')}, given "${unknown}"` };
  }
  const asked = overrideApprovalTerms(request, configuredApprovers);
  const expired = validateExpiry(standingApproval, nowMs);
  if (expired !== undefined) return { refused: expired };
  const refusal = validateImpartiality(standingApproval, asked);
  if (refusal !== undefined) {
    return {
      refused:
        configuredApprovers === undefined
          ? refusal
          : `${refusal}; correct approvals.mandates in the configuration file`,
    };
  }
  return {
    ...asked,
    title: configuredApprovers === undefined ? request.title : standingApprovalTitle(standingApproval),
    run: standingApprovalLedgerRun(standingApproval.id),
  };
}

/**
 * Applies the configured approvers to a request that gives an agent more rights, and drops the requester's own terms.
 */
export function overrideApprovalTerms(
  request: ApprovalRequest,
  configuredApprovers: StandingApprovalApprovers | undefined,
): ApprovalRequest {
  const { title, timeoutSeconds, requester, action } = request;
  const settings = configuredApprovers && ApprovalSettings.parse({ ...configuredApprovers, timeoutSeconds });
  return {
    ...(settings === undefined ? request : { ...settings, context: {}, requester, action, title }),
    // It needs an explicit approval of exactly this content.
    irreversible: true,
    editable: [],
  };
}

/**
 * Returns the standing approval that people have granted. Returns undefined if they have not, or if it had expired by
 * then. A timeout never grants one.
 */
export function grantedStandingApproval({ status, action, endedAtMs }: Ended): StandingApproval | undefined {
  if (status !== 'approved' || action.kind !== MANDATE_GRANT) return undefined;
  const standingApproval = StandingApproval.safeParse(getRequestedStandingApproval(action)).data;
  return standingApproval && validateExpiry(standingApproval, endedAtMs) === undefined ? standingApproval : undefined;
}

type End = Pick<GrantOutcome, 'status' | 'grantedBy' | 'error'>;

/** Converts the end of a request into the result of its standing approval. */
export function toStandingResult({ status, action, endedAt, decisions }: ApprovalResult): End {
  const filterDecisionsByVerdict = (verdict: string): typeof decisions =>
    decisions.filter((each) => each.verdict === verdict);
  switch (status) {
    case 'approved':
      return grantedStandingApproval({ status, action, endedAtMs: Date.parse(endedAt) }) === undefined
        ? {
            status: 'expired',
            error:
              'The standing approval had expired before it was granted. Request one with a later end, with: mandate standing grant',
          }
        : { status: 'granted', grantedBy: filterDecisionsByVerdict('approve').map((each) => each.by) };
    case 'rejected':
      return {
        status,
        error: filterDecisionsByVerdict('reject')
          .map((each) => `Rejected by ${each.by}: ${each.reason ?? 'no reason given'}`)
          .join('; '),
      };
    case 'expired':
      return {
        status,
        error:
          'Nobody decided before the deadline, so the standing approval was not granted. Request a new one with: mandate standing grant',
      };
    case 'superseded':
      return {
        status: 'cancelled',
        error:
          'This request was replaced by a newer one, so the standing approval was not granted. Find the newer request with: mandate inbox',
      };
    case 'cancelled':
    case 'pending':
    case 'suspended':
      return {
        status: 'cancelled',
        error: 'The request for the standing approval was cancelled. Request a new one with: mandate standing grant',
      };
  }
}

interface Ended {
  readonly status: string;
  readonly action: Action;
  readonly endedAtMs: number;
}

function standingApprovalTitle(standingApproval: StandingApproval): string {
  return toValidTitle(`Standing approval: ${standingApprovalText(standingApproval)}`);
}
