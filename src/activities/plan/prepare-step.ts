import type { AgentDeps } from '../../agent-runtime/agent-deps.ts';
import { runDetectors } from '../../agent-runtime/enforcement/enforce.ts';
import { findKnownViolation, readRedirectedScope } from '../../agent-runtime/redirected-scope.ts';
import type { AgentTrust } from '../../contract/agent/trust.ts';
import type { EventAnswer } from '../../contract/agent/workflow-protocol.ts';
import { DispatchInput } from '../../contract/dispatch/dispatch.ts';
import { capitalizeFirstLetter } from '../../contract/text.ts';
import { addKindInputs } from '../../kinds/run-inputs.ts';
import { findSessionServer, hasKey } from '../../kinds/table.ts';
import { AgentLifecycle } from '../../policy/agent/agent-lifecycle.ts';
import { screenProposal, toDispatchRequest, type CheckResults } from '../../policy/agent/proposal.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { needsSession } from '../../policy/agent/sessions.ts';
import { findScopeViolation, pickLowerTier } from '../../policy/agent/tier.ts';
import { DONE_IN_OTHER_SESSION } from '../../policy/plan/answers.ts';
import { toItemLabel } from '../../policy/plan/items.ts';
import type { CheckedProposal, StepRefusal } from '../../policy/plan/list-proposal.ts';
import type { RecordedStep } from '../../policy/plan/state.ts';
import { followListedKind } from '../../policy/run/listed-kinds.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import type { SentProposal } from '../agent/workflow/admit-proposal.ts';
import type { ReadProposal } from '../agent/workflow/read-event.ts';
import type { RequestDeps } from '../approval/request-deps.ts';
import { validateActionSize } from '../dispatch/admission.ts';
import { digestKeyForLedger } from '../dispatch/proposed-key.ts';
import { checkNamedKind, type NamedPipelineDeps } from '../run/removed-kind.ts';
import { checkStep } from './check-step.ts';
import { answerDoneStep } from './done-step.ts';
import { warnOfUnseenIds } from './unseen-ids.ts';

export interface PlanDeps extends AgentDeps, Pick<NamedPipelineDeps, 'namedPipelines'> {
  readonly requests: RequestDeps;
}

/** What the proposals of one event share. */
export interface SentEvent extends Pick<SentProposal, 'sender' | 'agent' | 'turn'> {
  readonly earnedTier: AgentTrust['tier'];
  readonly lastId?: string | undefined;
}

interface PreparedStep {
  readonly checks: CheckResults;
  readonly prepared?: RecordedStep | StepRefusal;
}

/** Checks a proposal for a turn's list, without reading that list. Nothing executable is stored. */
export async function checkProposal(read: ReadProposal, sent: SentEvent, deps: PlanDeps): Promise<CheckedProposal> {
  const { agent, sender, lastId } = sent;
  const origin = { sender: sender.numbering, historyEventId: sender.historyEventId, lastId };
  if ('refusal' in read) {
    const { refusal: reason, proposal: cited, id = '', item } = read;
    const call = { ...origin, proposalId: id, kind: cited?.actionKind };
    return { is: 'malformed', call, item: readItem(item, agent), reason, cited: { ...cited } };
  }

  const { event } = read;
  const about = {
    call: { ...origin, proposalId: event.id, kind: event.action.kind },
    item: readItem(event.item, agent),
  };
  const { done, ...checked } = await prepareUnlessDone({ ...sent, ...read }, sent.earnedTier, deps);
  return done === undefined ? { is: 'checked', ...about, event, ...checked } : { is: 'done', ...about, answer: done };
}

/** Labels only count if the pipeline says what an item is. */
function readItem(given: string | undefined, { spec }: AgentRecord): string | undefined {
  return spec.stage.plan?.item === undefined ? undefined : toItemLabel(given);
}

/** A completed step can be listed again if it needs a session, because no session carries over between plans. */
async function prepareUnlessDone(
  sent: SentProposal,
  earnedTier: AgentTrust['tier'],
  deps: PlanDeps,
): Promise<PreparedStep & { readonly done?: EventAnswer }> {
  const { action } = sent.event;
  const done = await answerDoneStep(action, sent.agent, deps.store);
  if (done === undefined) return prepareStep(sent, earnedTier, deps);
  if (!needsSession(sent.agent, findSessionServer(action.kind))) return { done, checks: {} };
  if (hasKey(action.kind)) return { done: { ...done, message: DONE_IN_OTHER_SESSION }, checks: {} };
  const again = await prepareStep(sent, earnedTier, deps);
  if (again.prepared === undefined || 'outcome' in again.prepared) return again;
  if (again.prepared.step.session === undefined) return { done, checks: {} };
  return { ...again, prepared: { ...again.prepared, hasRunBefore: true } };
}

/** Does everything that may call other systems. Returns no step if the stage or a detector refuses the proposal. */
async function prepareStep(sent: SentProposal, earnedTier: AgentTrust['tier'], deps: PlanDeps): Promise<PreparedStep> {
  const { event, sender, agent } = sent;
  const { spec } = agent;
  const keyDigest = digestKeyForLedger(event.action, spec.inputs);
  const tooLarge = validateActionSize(event.action);
  if (tooLarge !== undefined)
    return { checks: { keyDigest }, prepared: { outcome: 'Invalid', reason: tooLarge, isOverLimit: true } };
  const { removal } = await checkNamedKind(event.action.kind, spec, deps);
  if (removal !== undefined) return { checks: { keyDigest }, prepared: { outcome: 'Denied', reason: removal } };

  const tier = pickLowerTier(earnedTier, spec.stage.agent.tier);
  const completed = addKindInputs(event.action, spec.inputs);
  const redirected =
    agent.acknowledged.length === 0 ? undefined : await readRedirectedScope(spec.runId, spec.stage.name, deps.store);
  const outside =
    findScopeViolation(deps.tierRules, tier, spec.stage.scope, completed) ??
    findKnownViolation(redirected, agent, completed);
  const judged = await runDetectors({ id: sender.id, spec, proposal: event, isForPlan: true }, deps);
  const checks = { outside, judged, isForPlan: true, keyDigest } as const;
  const rule = screenProposal(new AgentLifecycle(agent), event, checks);
  if ('outcome' in rule) return { checks };

  const terms = followListedKind(rule, deps.requests.actionRules?.kinds);
  // The step's facts are stored under the ID that the plan's request will get.
  const { title: _title, ...request } = toDispatchRequest(agent, event, agent.requestId, terms, judged);
  // The agent can still report its confidence, so that's checked when the list is complete.
  const input = DispatchInput.parse({ ...request, confidence: 1 });
  const checked = await checkStep(input, agent, deps.requests);
  if ('outcome' in checked) return { checks, prepared: checked };

  const warnings = [...(await warnOfUnseenIds(sent, deps)), ...checked.step.warnings];
  if (input.found !== undefined)
    warnings.push({ code: 'found', text: ensureEndPunctuation(capitalizeFirstLetter(input.found)) });
  const item = readItem(event.item, agent);
  const step = { ...checked.step, warnings, ...omitUndefined({ keyDigest, item }) };
  const origin = { sender: sender.numbering, proposalId: event.id, historyEventId: sender.historyEventId };
  return { checks, prepared: { ...checked, step, ...origin } };
}
