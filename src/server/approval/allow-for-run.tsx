import type { Context } from 'hono';
import { newId } from '../../lib/new-id.ts';
import { MandateError } from '../../client/error.ts';
import { digestOf } from '../../contract/canonical.ts';
import { standingApprovalAction, type StandingApproval } from '../../contract/standing-approval.ts';
import { REPEAT_LIMITS, findRepeatScope } from '../../policy/standing-approval/repeat-scope.ts';
import { requestRunApproval } from '../ask-as.ts';
import { sendDecisionAsTokenOwner } from './decision-form.ts';
import type { Html } from '../frame/icon.tsx';
import { RefusalNotice } from '../frame/message.tsx';
import type { FoundRequest } from './requests.tsx';
import type { PageEnv, ServerOptions } from '../routes.ts';

const NOT_GRANTED = "Mandate couldn't save that, so you'll be asked again";

/**
 * Requests a standing approval for the rest of the run, and approves it as the person who has just approved the action.
 * Returns its id, or the reason why it was not granted.
 */
export async function grantStandingApprovalForRun(
  context: Context<PageEnv>,
  { item, state }: FoundRequest,
  { store, mandate }: ServerOptions,
): Promise<string | { readonly refused: Html }> {
  const scope = findRepeatScope(item, state);
  const { person } = context.get('viewer');
  const { approvers = [], terms } = state.question?.approval ?? {};
  // Includes the groups for which the person decides.
  const approver = approvers.find(({ id }) => id === person);
  if (scope === undefined || terms === undefined || approver === undefined) {
    return { refused: createApprovedOnlyOnceNotice('this action needs an approval each time') };
  }
  const id = newId();
  const wanted: StandingApproval = {
    id,
    scope,
    maxUses: REPEAT_LIMITS.uses,
    expiresAt: new Date(Date.now() + REPEAT_LIMITS.hours * 3_600_000).toISOString(),
    reason: `allow the action of request ${item.requestId} again for the rest of the run`,
  };
  try {
    const { rule, timeoutSeconds, escalation } = terms;
    // A person who was asked as a member of a group grants it as one, so that it ends when they leave.
    const askedAs = state.question?.askedAs.flat() ?? [];
    const groups = askedAs.filter((each) => 'group' in each && approver.groups.includes(each.group));
    const isNamed = groups.length === 0 || askedAs.some((each) => 'id' in each && each.id === person);
    const approval = { approvers: isNamed ? [approver] : groups, rule, timeoutSeconds, escalation };
    const asked = await requestRunApproval(
      { mandate: wanted, requester: item.requester, approval },
      { mandate, store },
    );
    const { error } = await asked.fetchOutcome();
    if (error !== undefined) return { refused: createApprovedOnlyOnceNotice(NOT_GRANTED, error) };
  } catch (error) {
    if (!(error instanceof MandateError)) throw error;
    return { refused: createApprovedOnlyOnceNotice(NOT_GRANTED, error.message) };
  }
  const decision = {
    verdict: 'approve',
    digest: digestOf(standingApprovalAction(wanted)),
    reason: wanted.reason,
  } as const;
  const { answer, problem } = await sendDecisionAsTokenOwner(context.get('session').token, id, decision, mandate);
  if (answer?.outcome === 'accepted' && answer.status === 'approved') return id;
  if (answer?.outcome !== 'accepted') return { refused: createApprovedOnlyOnceNotice(NOT_GRANTED, problem) };
  return {
    refused: createApprovedOnlyOnceNotice('other approvers must also allow the repetition, and have been asked'),
  };
}

function createApprovedOnlyOnceNotice(why: string, detail?: string): Html {
  const text = `The action is approved once, but not for the rest of the run: ${why}.`;
  return <RefusalNotice refusal={{ text, detail }} />;
}
