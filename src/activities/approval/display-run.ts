import type { DisplayedRun } from '../../contract/approval/request-display.ts';
import type { LabelledText, ShownWarning } from '../../contract/call/shown-call.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { valuesText } from '../../policy/review/values-text.ts';
import { listTexts } from '../../policy/run/template.ts';
import type { Store } from '../../store/open.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';
import type { RunAction } from './run-actions.ts';
import { readRunContext, type RunContext } from './run-context.ts';
import type { StarterInputs } from './starter-inputs.ts';

// More would push the request itself off the screen.
const MAX_PROBLEMS = 10;
const MAX_OTHERS = 3;
const MAX_TEXT = 1_000;

/** Shortens a request's run context for the terminal. */
export async function displayRun(state: RequestState, store: Store): Promise<DisplayedRun | undefined> {
  const context = await readRunContext(state, store);
  if (context === undefined) return undefined;
  const { actions, objective, inputs, plan, planId, isUrgent } = context;
  const problems = actions.filter(({ problem }) => problem !== undefined).slice(0, MAX_PROBLEMS);
  const others = actions.filter(({ problem }) => problem === undefined).slice(0, MAX_OTHERS);
  const planText = typeof plan === 'object' ? Object.keys(plan).length > 0 && valuesText(plan) : plan;
  return {
    notices: listRunNotices(context),
    isUrgent,
    problems: problems.map(describeAction),
    others: others.map(describeAction),
    omitted: actions.length - problems.length - others.length,
    ...omitUndefined({
      objective: objective && shorten(objective),
      inputs: inputs && displayInputs(inputs),
      plan: planText ? shorten(planText) : undefined,
      planId,
    }),
  };
}

/** Returns all that a message may say about a run, because it can reach people who can't sign in. */
export function listMessageNotices(context: RunContext): ShownWarning[] {
  const { inputs } = context;
  const hasText = listTexts(inputs?.values).length > 0;
  const origin = hasText
    ? [`${inputs?.starter} chose the inputs, and may have written parts of the title and objective.`]
    : [];
  return [...listRunNotices(context), ...origin].map((text) =>
    context.isUrgent && text === context.problemNotice ? { text } : { text, isRoutine: true },
  );
}

function listRunNotices({ problemNotice, stepNotice, textPlanNotice }: RunContext): string[] {
  return [problemNotice, stepNotice, textPlanNotice].filter((text) => text !== undefined);
}

function displayInputs({ starter, values }: StarterInputs): DisplayedRun['inputs'] {
  const texts = Object.entries(values).map(([label, value]) => ({
    label,
    text: shorten(typeof value === 'string' ? value : valuesText(value)),
  }));
  return { starter, values: texts };
}

function describeAction({ label, title, error }: RunAction): LabelledText {
  return { label, text: shorten(error ? `${ensureEndPunctuation(title)} ${error}` : title) };
}

function shorten(text: string): string {
  return truncateWithEllipsis(text.trim(), MAX_TEXT);
}
