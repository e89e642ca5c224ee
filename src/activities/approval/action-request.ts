import type { ApprovalRequest } from '../../contract/approval/request.ts';
import type { DispatchInput } from '../../contract/dispatch/dispatch.ts';
import type { Draft } from '../../contract/dispatch/draft.ts';
import type { JsonObject } from '../../contract/json.ts';
import { ActionApproval } from '../../contract/run/pipeline.ts';
import { truncate } from '../../contract/text.ts';
import { toCodedReason } from '../../judge/grounds.ts';
import type { ReadResult } from '../../kinds/read-with.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { originOfTask, titleOfTask } from '../../policy/agent/task-name.ts';
import {
  isRoutingUpdateWithoutRule,
  minimumRuleFor,
  toApprovalSettings,
} from '../../policy/approval/approval-rules.ts';
import { toAdjustmentsField } from '../../policy/dispatch/adjustments.ts';
import { mergeRestrictedClasses } from '../../policy/dispatch/non-delegable.ts';
import type { ActionJudgement } from '../../rules/judge-action.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { AdmittedAction } from '../dispatch/admission.ts';
import { askOperators } from './ask-operators.ts';
import { toAskingPath } from './prepare-question.ts';
import type { ActionCheck, ApprovalPath, RequestDeps } from './request-deps.ts';
import { findRuleTerms, type RequestTerms } from './rule-terms.ts';

const MAX_RISK = 200;

export interface NewAction {
  readonly input: DispatchInput;
  /** As an executor would get it, but without a signature. */
  readonly draft: Draft;
  readonly admitted: AdmittedAction;
  /** Set for a kind in `rules.kinds`. */
  readonly judged: ActionJudgement | undefined;
  /** Set if only a person's decision will do, as for a possible duplicate. */
  readonly mustAsk: boolean;
}

/** Builds the request for an action that needs approval. */
export async function askAboutAction(proposed: NewAction, nowMs: number, deps: RequestDeps): Promise<ApprovalPath> {
  const { input, draft, admitted, judged, mustAsk } = proposed;
  const { obstacle, unchecked, details } = (await deps.checkAction?.(draft)) ?? {};
  if (obstacle !== undefined)
    return { kind: 'refused', reason: `"${admitted.summary}" cannot be executed: ${obstacle}` };
  const asking = judged && needsRulesApprovers(input, judged) ? judged : undefined;
  const found = await findTerms(proposed, asking, deps);
  if (!found.ok) return { kind: 'refused', reason: found.reason };
  const { onTimeout } = found.value;
  const terms = { ...found.value, onTimeout: mustAsk && onTimeout === 'approve' ? 'reject' : onTimeout };

  const proposer = input.stage === undefined ? undefined : await deps.store.agents.findProposingAgent(draft.id);
  const coder = draft.kind === 'git_push' ? proposer?.coding && proposer : undefined;
  const checked = { ...admitted, ...omitUndefined({ details }) };
  const request = toApprovalRequest(addUncheckedNote(input, unchecked), terms, checked, coder);
  const marks = omitUndefined({
    // A coding agent has finished by the time that its push is approved.
    sharesComments: (proposer !== undefined && proposer.coding === undefined) || undefined,
    grounds: asking && toCodedReason(asking).grounds,
    converted: asking?.ruling.converted,
  } as const);
  return toAskingPath(asking === undefined ? request : citeRules(request, asking), marks, nowMs, deps);
}

/** An allowed action can need approval too, as a possible duplicate does. */
function needsRulesApprovers({ approval }: DispatchInput, { verdict, terms }: ActionJudgement): boolean {
  return verdict === 'ask' || approval === 'rules' || (approval === 'none' && terms.approvers !== undefined);
}

async function findTerms(
  { input, admitted }: NewAction,
  asking: ActionJudgement | undefined,
  deps: RequestDeps,
): Promise<ReadResult<RequestTerms>> {
  const { approval, requester } = input;
  const { kind } = input.action;
  const minimum = minimumRuleFor(deps.approvalRules, { kind, reversible: admitted.reversible });
  if (asking !== undefined) return findRuleTerms(input, asking, minimum, deps.trustNamespace);

  const isStated = typeof approval === 'object';
  const byRequester = { approvers: [{ id: requester }], rule: { requesterMayDecide: true } };
  const terms = isStated ? approval : ActionApproval.parse(toApprovalSettings(minimum) ?? byRequester);
  const needsOperators = isRoutingUpdateWithoutRule(deps.approvalRules, kind);
  return { ok: true, value: needsOperators ? await askOperators(terms, isStated, deps) : terms };
}

/** Adds the same fields as a tool call's request has. */
function citeRules(
  request: ApprovalRequest,
  { because, title, isIrreversible, ruling }: ActionJudgement,
): ApprovalRequest {
  const { rule, line, rulesVersion, contextDigest } = ruling;
  const flags = { isTitled: title !== undefined || undefined, hasFacts: contextDigest !== undefined || undefined };
  return {
    ...request,
    irreversible: request.irreversible || isIrreversible === true,
    context: { ...request.context, ...omitUndefined({ rule, line, rulesVersion, because, ...flags }) },
  };
}

/** Adds a note for approvers that no executor has checked the action. */
function addUncheckedNote(request: DispatchInput, unchecked: string | undefined): DispatchInput {
  if (unchecked === undefined) return request;
  const note = `The action's target could not be checked yet: ${unchecked}. An executor checks the target after the approval.`;
  return { ...request, found: request.found === undefined ? note : `${request.found} ${note}` };
}

/** The review of a coding agent's work is titled with its task, which the agent has not written. */
function toApprovalRequest(
  request: DispatchInput,
  approval: ActionApproval,
  admitted: AdmittedAction & ActionCheck,
  coder: AgentRecord | undefined,
): ApprovalRequest {
  const { action, agent, requester, run, stage, title, declared } = request;
  // A process without the definition of the kind does not know its risk.
  const { undo, details } = admitted;
  const risk = approval.risk ?? (undo === undefined && details === undefined ? undefined : admitted.risk);
  const risks = [risk, details].filter((each) => each !== undefined).join(' ');
  const titled = coder === undefined ? approval : { ...approval, title: approval.title ?? titleOfTask(coder) };
  return {
    ...approval,
    title: titled.title ?? title ?? admitted.summary,
    action,
    requester,
    actingAgent: agent,
    irreversible: !admitted.reversible,
    context: {
      ...buildApprovalContext(request, titled, admitted, mergeRestrictedClasses(admitted.nonDelegable, declared)),
      ...(coder && { ...originOfTask(coder), summary: admitted.summary }),
      ...(risks.length > MAX_RISK && omitUndefined({ details })),
    },
    run,
    ...omitUndefined({ stage, risk: risks === '' ? undefined : truncate(risks, MAX_RISK) }),
  };
}

/**
 * Returns what approvers see beside the action: the agent's reason, and which restricted effects would be refused
 * anyway.
 */
function buildApprovalContext(
  { agent, title, reason, concern, found }: DispatchInput,
  approval: ActionApproval,
  { summary, undo, adjustments }: AdmittedAction,
  nonDelegable: readonly string[],
): JsonObject {
  return {
    agent,
    // Only a title that the agent wrote is marked with its author.
    ...(title === undefined || approval.title !== undefined ? {} : { titledBy: agent, summary }),
    ...omitUndefined({ reason, concern, found, undo }),
    ...toAdjustmentsField(adjustments),
    ...(nonDelegable.length === 0 ? {} : { nonDelegable: [...nonDelegable] }),
  };
}
