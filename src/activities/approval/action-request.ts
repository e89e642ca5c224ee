import type { ApprovalRequest } from '../../contract/approval/request.ts';
import type { CodedReason } from '../../contract/call/grounds.ts';
import type { DispatchInput } from '../../contract/dispatch/dispatch.ts';
import type { Draft } from '../../contract/dispatch/draft.ts';
import { getReversibility } from '../../contract/dispatch/kinds.ts';
import type { JsonObject } from '../../contract/json.ts';
import { ActionApproval } from '../../contract/run/pipeline.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';
import { coversPath } from '../../contract/value-path.ts';
import { toCodedReason, citeApprovalRules, MAY_BE_DUPLICATE } from '../../judge/grounds.ts';
import { toNamedSets } from '../../judge/terms.ts';
import type { ReadResult } from '../../kinds/read-with.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { originOfTask, titleOfTask } from '../../policy/agent/task-name.ts';
import {
  isRoutingUpdateWithoutRule,
  minimumRuleFor,
  toApprovalSettings,
  waiveDefaultMinimum,
  type MinimumApprovalRule,
} from '../../policy/approval/approval-rules.ts';
import { toAdjustmentsField } from '../../policy/dispatch/adjustments.ts';
import { mergeRestrictedClasses } from '../../policy/dispatch/non-delegable.ts';
import type { ActionJudgement } from '../../rules/judge-action.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { AdmittedAction } from '../dispatch/admission.ts';
import { askInsteadOfStarter, askOperators } from './ask-operators.ts';
import { toAskingPath } from './prepare-question.ts';
import type { ActionCheck, ApprovalPath, RequestDeps } from './request-deps.ts';
import { explainMissingApprovers } from './requester.ts';
import { findRuleTerms, type RequestTerms } from './rule-terms.ts';

const MAX_RISK = 200;

export interface NewAction {
  readonly input: DispatchInput;
  /** As an executor would get it, but without a signature. */
  readonly draft: Draft;
  readonly admitted: AdmittedAction;
  /** Set if the rules judge its kind. */
  readonly judged: ActionJudgement | undefined;
  /** Set if only a person's decision will do, as for a possible duplicate. */
  readonly mustAsk: boolean;
  readonly isProven: boolean;
  readonly mayUseStandingApproval: boolean;
  /** Standing approvals to ignore. Set if the action was approved before, without a request. */
  readonly notCoveredBy?: readonly string[] | undefined;
  readonly proposer?: AgentRecord | undefined;
  /** Set if an executor has just checked the action. */
  readonly checked?: ActionCheck;
  /** Set in a stage with an exact plan, whose approvers decide if nobody else is named. */
  readonly planTerms?: ActionApproval | undefined;
  /** Set if `approval: none` doesn't excuse an irreversible action from its requester's proof. */
  readonly needsProof?: boolean | undefined;
  /** Set if the action would need no approval in another stage. */
  readonly asksOnlyForPlan?: boolean;
}

/** Builds the request for an action that needs approval. */
export async function askAboutAction(proposed: NewAction, nowMs: number, deps: RequestDeps): Promise<ApprovalPath> {
  const { input, draft, admitted, judged, mustAsk, proposer, planTerms, asksOnlyForPlan = false } = proposed;
  const { obstacle, unchecked, details } = proposed.checked ?? (await deps.checkAction?.(draft)) ?? {};
  if (obstacle !== undefined) return refuseImpossible(proposed, obstacle);
  const citesRules = judged !== undefined && (asksOnlyForPlan || needsRulesApprovers(input, judged));
  const asking = citesRules ? await explainRequest(judged, proposed, deps) : undefined;
  const found = await findTerms(proposed, asking, deps);
  if (!found.ok) return { kind: 'refused', reason: found.reason };
  const { onTimeout } = found.value;
  const needsVotes = mustAsk || planTerms !== undefined || !proposed.isProven;
  const terms = { ...found.value, onTimeout: needsVotes && onTimeout === 'approve' ? 'reject' : onTimeout };

  const coder = draft.kind === 'git_push' ? proposer?.coding && proposer : undefined;
  const checked = { ...admitted, ...omitUndefined({ details }) };
  const noted = addUncheckedNote(input, unchecked);
  const { title: agentTitle, ...untitled } = noted;
  const request =
    asking === undefined
      ? toApprovalRequest(noted, terms, checked, coder)
      : citeRules(toApprovalRequest(untitled, terms, checked, coder), asking, agentTitle);
  const marks = omitUndefined({
    // A coding agent has finished by the time that its push is approved.
    sharesComments: (proposer !== undefined && proposer.coding === undefined) || undefined,
    grounds: asking && toCodedReason(asking).grounds,
    converted: asking?.ruling.converted,
  } as const);
  const path = await toAskingPath(judged ? restrictByRules(request, judged) : request, marks, nowMs, deps);
  return path.kind === 'asked' ? { ...path, asksRulesApprovers: citesRules && !asksOnlyForPlan } : path;
}

export function refuseImpossible({ admitted }: NewAction, obstacle: string): ApprovalPath {
  return { kind: 'refused', reason: `"${admitted.summary}" cannot be executed: ${obstacle}` };
}

/** Returns the approval rule that still applies with `approval: rules`. */
export function findMinimumForRules({ draft, admitted }: NewAction, deps: RequestDeps): MinimumApprovalRule {
  return minimumRuleFor(waiveDefaultMinimum(deps.approvalRules), { kind: draft.kind, reversible: admitted.reversible });
}

/** An allowed action can need approval too, as a possible duplicate does. */
function needsRulesApprovers({ approval }: DispatchInput, { verdict, terms }: ActionJudgement): boolean {
  return verdict === 'ask' || approval === 'rules' || (approval === 'none' && terms.approvers !== undefined);
}

const HAS_WARNING: CodedReason = {
  because: 'this is normally allowed, but there is a warning about it',
  grounds: { code: 'other' },
};

/** The reason of an `allow` rule doesn't say why approvers are asked anyway. */
async function explainRequest(
  judged: ActionJudgement,
  proposed: NewAction,
  deps: RequestDeps,
): Promise<ActionJudgement> {
  if (judged.verdict !== 'allow') return judged;
  const { allowNone, where } = findMinimumForRules(proposed, deps);
  if (!allowNone) return { ...judged, ...citeApprovalRules(where) };
  const mayBeDuplicate = proposed.mustAsk && (await deps.store.gaps.get()) === undefined;
  return { ...judged, ...(mayBeDuplicate ? MAY_BE_DUPLICATE : HAS_WARNING) };
}

async function findTerms(
  { input, admitted, planTerms, asksOnlyForPlan, isProven }: NewAction,
  asking: ActionJudgement | undefined,
  deps: RequestDeps,
): Promise<ReadResult<RequestTerms>> {
  if (planTerms !== undefined && asksOnlyForPlan === true)
    return { ok: true, value: { ...planTerms, ...omitUndefined({ title: asking?.title }) } };

  const { requester } = input;
  const { kind } = input.action;
  const minimum = minimumRuleFor(deps.approvalRules, { kind, reversible: admitted.reversible });
  const needsOperators = isRoutingUpdateWithoutRule(deps.approvalRules, kind);
  const namesApprovers =
    typeof input.approval === 'object' ||
    needsOperators ||
    minimum.approvers !== undefined ||
    toNamedSets(asking?.terms ?? {}).sets.length > 0;
  const approval = namesApprovers ? input.approval : (planTerms ?? input.approval);
  // The requester would be asked, but nobody knows who that is.
  if (!isProven && !namesApprovers && planTerms === undefined)
    return { ok: false, reason: explainMissingApprovers(input) };
  if (asking !== undefined) return findRuleTerms({ ...input, approval }, asking, minimum, deps.trustNamespace);

  const isStated = typeof approval === 'object';
  const byRequester = { approvers: [{ id: requester }], rule: { requesterMayDecide: true } };
  const configured = toApprovalSettings(minimum);
  const terms = isStated ? approval : ActionApproval.parse(configured ?? byRequester);
  const asksStarter = !isStated && configured === undefined && (await deps.store.runs.get(input.run))?.isNamed === true;
  if (asksStarter) return askInsteadOfStarter(terms, requester, deps);
  return { ok: true, value: needsOperators ? await askOperators(terms, isStated, deps) : terms };
}

/** Adds the same fields as a tool call's request has. */
function citeRules(
  request: ApprovalRequest,
  { because, title, ruling, context }: ActionJudgement,
  agentTitle: string | undefined,
): ApprovalRequest {
  const { rule, line, rulesVersion } = ruling;
  const hasFacts = Object.keys(context ?? {}).length > 0 || undefined;
  const flags = { isTitled: title !== undefined || undefined, hasFacts };
  return {
    ...request,
    context: { ...request.context, ...omitUndefined({ rule, line, rulesVersion, because, agentTitle, ...flags }) },
  };
}

/** This also applies if only the pipeline's approvers are asked. */
function restrictByRules(request: ApprovalRequest, { isIrreversible }: ActionJudgement): ApprovalRequest {
  const { action, context } = request;
  // Rules don't tell the target's fields from the payload's.
  const editable = request.editable.filter((name) => !coversPath(Object.keys(action.target), name));
  const undo = getReversibility(action.kind);
  if (isIrreversible !== true || (undo?.possible === 'no' && !undo.isUnknown)) return { ...request, editable };
  return { ...request, editable, irreversible: true, context: { ...context, undo: 'no' } };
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
    ...omitUndefined({ stage, risk: risks === '' ? undefined : truncateWithEllipsis(risks, MAX_RISK) }),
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
