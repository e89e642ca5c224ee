import type { PlanStep, SeparateRequest, StepWarning } from '../../contract/agent/exact-plan.ts';
import { DispatchInput } from '../../contract/dispatch/dispatch.ts';
import type { JsonObject } from '../../contract/json.ts';
import { findStepFormats } from '../../display/plan/step-formats.ts';
import { refuseEditedValues } from '../../judge/edited-values.ts';
import { adjustEdit } from '../../kinds/adjustments/edit.ts';
import { findConfiguredValuesParser } from '../../kinds/table.ts';
import { toDispatchRequest } from '../../policy/agent/proposal.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { compareFacts } from '../../policy/call/changed-facts.ts';
import { toRuleInput } from '../../policy/dispatch/ruling.ts';
import { traceCorrection } from '../../policy/plan/corrections.ts';
import type { RecordedStep } from '../../policy/plan/state.ts';
import { followListedKind } from '../../policy/run/listed-kinds.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { RequestDeps } from '../approval/request-deps.ts';
import type { adjustNewAction } from '../dispatch/admission.ts';
import { digestKeyForLedger } from '../dispatch/proposed-key.ts';
import { checkStep } from './check-step.ts';

export interface Correcting {
  readonly agent: AgentRecord;
  readonly editor: string;
  readonly deps: RequestDeps;
}

interface StepEdit {
  readonly proposed: PlanStep;
  /** The version that the editor saw, which may have a colleague's correction. */
  readonly shown: PlanStep;
  readonly action: PlanStep['action'];
}

export type CorrectedStep = Omit<RecordedStep, 'sender' | 'proposalId'>;

const NEW_FACTS: SeparateRequest = {
  code: 'concern',
  text: 'Its facts have changed with the edit, so its approvers are asked again.',
};

/**
 * Returns a step as it would have been listed with the new values, or why they're refused. Its target can't change, so
 * it stays within the agent's scope and tier.
 */
export async function correctStep(
  { proposed, shown, action }: StepEdit,
  { agent, deps }: Correcting,
): Promise<CorrectedStep | string> {
  const input = toStepInput({ ...proposed, action }, agent, deps);
  if (input === undefined) return `The stage doesn't allow ${action.kind}.`;
  const checked = await checkStep(input, agent, deps, adjustCorrection(shown, action));
  if ('outcome' in checked) return checked.reason;

  const fresh = checked.step;
  const [seen, current] = await Promise.all([readFacts(shown, agent, deps), readFacts(fresh, agent, deps)]);
  const texts = await deps.store.rules.mapTexts(shown.ruling?.rulesVersion ? [shown.ruling.rulesVersion] : []);
  const wrongValue = refuseEditedValues(
    findStepFormats(shown, seen, texts, Date.now()),
    { input: toRuleInput(shown.action, shown.ruling?.converted), context: seen },
    { input: toRuleInput(action, fresh.ruling?.converted), context: seen },
  );
  if (wrongValue !== undefined) return wrongValue;

  // As with a single action, the editor's approval doesn't cover facts that they haven't seen.
  const hasNewFacts = compareFacts(seen, current, fresh.ruling?.shownFacts ?? []).length > 0;
  const { editable, item, unticked, lacksEarlierSteps } = proposed;
  const step: PlanStep = {
    ...fresh,
    ...traceCorrection(proposed, action),
    warnings: [...keepFindings(proposed, action), ...fresh.warnings],
    ...omitUndefined({ editable, item, unticked, lacksEarlierSteps }),
    ...omitUndefined({ keyDigest: digestKeyForLedger(action, agent.spec.inputs) }),
    ...(hasNewFacts && { hasNewFacts, asks: fresh.asks ?? NEW_FACTS }),
  };
  return { ...checked, step };
}

/** Returns undefined if the stage doesn't allow the step's kind. */
export function toStepInput(
  { action, reason, declared }: PlanStep,
  agent: AgentRecord,
  { actionRules }: RequestDeps,
): DispatchInput | undefined {
  const rule = agent.spec.stage.actions.find(({ kind }) => kind === action.kind);
  if (rule === undefined) return undefined;
  const proposal = { type: 'proposal', id: 'correction', action, reason, declared } as const;
  const terms = followListedKind(rule, actionRules?.kinds);
  return DispatchInput.parse({
    ...toDispatchRequest(agent, proposal, agent.requestId, terms, undefined),
    confidence: 1,
  });
}

/** As with a single action, defaults keep the values that the approver saw, and computed values follow the edit. */
export function adjustCorrection(shown: PlanStep, action: PlanStep['action']): ReturnType<typeof adjustNewAction> {
  const parse = findConfiguredValuesParser(action.kind);
  if (parse === undefined || shown.adjustments === undefined) return {};
  const adjusted = adjustEdit(parse, shown.action, action, shown.adjustments);
  if (!adjusted.ok) return { fault: adjusted.reason };
  return { adjustments: { ...adjusted.value, ...omitUndefined({ pinDigest: shown.adjustments.pinDigest }) } };
}

async function readFacts({ ruling }: PlanStep, agent: AgentRecord, { store }: RequestDeps): Promise<JsonObject> {
  const digest = ruling?.contextDigest;
  return (digest === undefined ? undefined : await store.callLog.findFacts(agent.requestId, digest)) ?? {};
}

/** Detectors look for a model's mistakes, so they don't judge a person's values. A made-up ID may be gone, though. */
function keepFindings({ warnings }: PlanStep, action: PlanStep['action']): StepWarning[] {
  const text = JSON.stringify(action).toLowerCase();
  return warnings.filter(({ code, ids }) => {
    if (code === 'unseen_id') return ids?.some((id) => text.includes(id.toLowerCase())) ?? true;
    return code === 'found' || code === 'incomplete_item';
  });
}
