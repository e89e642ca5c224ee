import type { PlanStep } from '../../contract/agent/exact-plan.ts';
import { toModelCall } from '../../contract/agent/model-names.ts';
import type { EventAnswer } from '../../contract/agent/workflow-protocol.ts';
import { redactSecrets, redactSecretsIn } from '../../values/secrets.ts';
import { quoteJson } from '../agent/earlier-actions.ts';
import { TURN_ENDED } from '../agent/workflow-turn.ts';
import { joinSentences } from '../call/model-messages.ts';
import { quoteEach } from '../../values/plain-text.ts';
import { LIMITS } from './recording.ts';
import type { RecordedStep } from './state.ts';

// What a model reads while it makes a list. These texts follow the rules in `model-messages.ts`.

export const TOO_LATE: EventAnswer = { outcome: 'refused', reason: TURN_ENDED, message: `Not done: ${TURN_ENDED}` };

export const ALREADY_PLANNED =
  'Already planned: the plan has an identical call, so this one was not added. It has not run, and runs once if the plan is approved.';

export const NOW_SHARED =
  'Several items need it, so it keeps its earlier place and belongs to none of them. If it fails, no later step runs.';

export const CLEARED_SINCE: EventAnswer = {
  outcome: 'refused',
  reason: 'The plan was cleared after this call.',
  message: 'Not added to the plan: the plan was cleared after this call. If you still need it, call again.',
};

export const CLEAR_AGAIN = 'Call clear_plan again, by itself, and then add every action that the plan should have.';

const NO_LIST = 'A plan can only be cleared while it is being made, in a stage with plan.replan.';
export const NOTHING_TO_CLEAR: EventAnswer = { outcome: 'refused', reason: NO_LIST, message: `Not done: ${NO_LIST}` };

const RUNS_AGAIN =
  'An identical call has already run in an earlier plan, so this one would run a second time, and needs an approval of its own. Only keep it if later steps need what it opens or selects.';

export function confirmStep({ step, displacement, hasRunBefore }: RecordedStep): string {
  return joinSentences(
    'Planned: this call is now in the plan. It has not run, and only runs if the plan is approved. Do not repeat it.',
    hasRunBefore && RUNS_AGAIN,
    ...step.warnings.map(({ text }) => `The approver will see this note: ${JSON.stringify(text)}`),
    displacement,
  );
}

export function explainRefusedStep(reason: string): string {
  return `Not added to the plan: ${reason} If that is a mistake in the arguments, correct them and call again. Otherwise leave it out, and say so in your explanation.`;
}

export function explainRepeatedKey({ title }: PlanStep): string {
  return `The plan already has a step with the same key (${title}), and only one of them could run.`;
}

export function explainHole(item: string): string {
  const name = JSON.stringify(item);
  return `All later calls for ${name} are left out too, even if their answer was "Planned". Make them again after you have corrected this one. Unless you correct it, ${warnOfEarlierSteps(name)}`;
}

export function refuseBehindHole(item: string): EventAnswer & { readonly reason: string } {
  const name = JSON.stringify(item);
  const reason = `An earlier call for ${name} was refused, and this one may depend on it.`;
  const advice = `Correct that call first, and then make this one again. Otherwise leave ${name} out, and say so in your explanation.`;
  return { outcome: 'refused', reason, message: `Not added to the plan: ${reason} ${advice}` };
}

/** These items have lost a call because the list is full. */
export function explainCutItems(items: readonly string[]): string | undefined {
  if (items.length === 0) return undefined;
  return `A plan only has whole items, so ${warnOfEarlierSteps(quoteEach([...new Set(items)]))}`;
}

function warnOfEarlierSteps(names: string): string {
  return `the earlier steps for ${names} are removed too, except for any that another step may need.`;
}

/** Quotes a step's title, or its call if another step of the list has the same title, such as "Execute SQL". */
export function nameForModel({ title, action, digest }: PlanStep, list: readonly PlanStep[]): string {
  const isAmbiguous = list.some((other) => other.title === title && other.digest !== digest);
  return isAmbiguous ? quoteJson(toModelCall(redactSecretsIn(action))) : JSON.stringify(redactSecrets(title));
}

/** `removed` names the later steps that have lost their place in the list. */
export function explainFullList(limit: string, removed: readonly string[], hasNextPlan: boolean): string {
  const also = removed.length === 0 ? '' : ` These later steps were removed too: ${removed.join(', ')}.`;
  return `Not added to the plan: ${limit}${also} ${adviseLeavingOut('this call', hasNextPlan)}`;
}

export function explainRemovedSteps(limit: string, removed: readonly string[], hasNextPlan: boolean): string {
  return `${limit} To keep the order, these later steps were removed: ${removed.join(', ')}. ${adviseLeavingOut('those calls', hasNextPlan)}`;
}

function adviseLeavingOut(calls: string, hasNextPlan: boolean): string {
  return `Leave ${calls} and all later ones ${hasNextPlan ? 'for your next plan' : 'out'}, and say so in your explanation.`;
}

export function explainDoneStep(isEdited: boolean): string {
  const version = isEdited ? ', as changed by an approver' : '';
  return `Already done: this call ran in an earlier plan${version}, so it was not added and does not run again. Do not repeat it.`;
}

export const DONE_IN_OTHER_SESSION =
  'Already done: this call ran in an earlier plan, and its key only lets it run once, so it was not added. The new plan has a new session, without anything that this call opened or selected. If a later step needs that, use another tool to open it first, or leave that step out.';

export function confirmClearing(removed: readonly string[], lacksCall: boolean, isWithdrawal: boolean): EventAnswer {
  const message = joinSentences(
    isWithdrawal ? 'Withdrawn: the plan will not run, and can no longer be kept.' : undefined,
    removed.length === 0
      ? 'Cleared: the plan had no steps.'
      : `Cleared: these steps did not run, and you may add them again: ${quoteEach(removed)}.`,
    lacksCall ? `${LIMITS.cleared} ${CLEAR_AGAIN}` : 'Add every action that the plan should have, in order.',
  );
  return { outcome: 'recorded', removed: [...removed], message };
}
