import { readExactPlan, type AnsweredQuestion } from '../../contract/agent/exact-plan.ts';
import type {
  DisplayedDetails,
  DisplayedPlan,
  DisplayedStep,
  PlanBackground,
} from '../../contract/approval/request-display.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import type { PlanRequest } from '../../policy/plan/requested-plan.ts';
import { toLabelledText, type Audience } from '../call/show-call.ts';
import { listStepsWithFacts } from './list-text.ts';
import { formatChangedLines } from '../review/changed-lines.ts';
import { quoteLines, valuesText } from '../../policy/review/values-text.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { showPlan, type PlanStore, type ShownPlan, type ShownStep } from './show-plan.ts';
import { isLeadingNote, type PreviousRow, type StepDetails, type StepNote, type StepRow } from './step-details.ts';

/** Puts an exact plan into plain words, for the terminal and for messages. */
export async function displayPlan(
  item: InboxItem,
  store: PlanStore,
  audience: Audience,
): Promise<DisplayedPlan | undefined> {
  const shown = await showPlan(item, store, audience);
  return shown && displayShownPlan(shown, item, audience);
}

export function displayShownPlan(shown: ShownPlan, item: PlanRequest, audience: Audience): DisplayedPlan {
  const { objective, explanation, steps, shared } = shown;
  const incomplete = new Set(audience.seesFacts ? [] : listStepsWithFacts(item));
  return {
    objective,
    explanation: typeof explanation === 'string' ? explanation : valuesText(explanation),
    steps: steps.map((step) => displayStep(step, incomplete.has(step.number))),
    shared: shared.map((each) => ({ heading: each.heading, ...displayDetails(each, incomplete.size > 0) })),
    background: displayBackground(shown),
    removed: readExactPlan(item.action)?.removed ?? [],
  };
}

function displayBackground({ background, answers }: ShownPlan): PlanBackground {
  const earlierSteps = background.earlierSteps.map(({ text, result }) =>
    [text, result?.line, result?.link].filter(Boolean).join(' '),
  );
  return { ...background, ...(answers.length > 0 && { answers: answers.map(formatAnswer) }), earlierSteps };
}

function formatAnswer({ question, by, answer }: AnsweredQuestion): string {
  return ['The agent asked:', quoteLines(question), `${escapeControls(by)} answered:`, quoteLines(answer)].join('\n');
}

function displayStep(step: ShownStep, omitsFacts: boolean): DisplayedStep {
  const { title, marks, traits } = step;
  const details = displayDetails(step, omitsFacts);
  if (!omitsFacts) return { title, marks, traits, ...details };
  // A client without the summary shows the note instead.
  const notes = [{ label: 'Facts', text: 'see the web UI', isRepeated: true } as const, ...details.notes];
  return { title, marks, traits: { ...traits, flags: [...traits.flags, 'Facts in the web UI'] }, ...details, notes };
}

function displayDetails(details: StepDetails, omitsFacts: boolean): DisplayedDetails {
  const { values, added, facts, previous, corrected, notes } = details;
  const replaced = values.flatMap(({ was, text: _text, ...row }) => (was && !omitsFacts ? { ...row, ...was } : []));
  const sections = [
    { heading: 'Replaces', values: toTexts(replaced) },
    { heading: 'Filled in automatically', values: toTexts(added) },
    { heading: 'Facts', values: toTexts(facts) },
    { heading: 'Before the edit', values: toTexts(corrected.filter(({ change }) => change === undefined)) },
    { heading: 'Edited by an approver', values: corrected.flatMap(displayChange) },
    { heading: 'In the last plan', values: toTexts(previous.filter(({ change }) => change === undefined)) },
    { heading: 'Changes since the last plan', values: previous.flatMap(displayChange) },
  ];
  return {
    values: toTexts(values),
    sections: sections.filter((each) => each.values.length > 0),
    notes: notes.map(displayNote),
  };
}

function displayNote(note: StepNote): DisplayedDetails['notes'][number] {
  const { about: _about, ...shown } = note;
  return isLeadingNote(note) ? { ...shown, isFirst: true } : shown;
}

function displayChange({ label, change }: PreviousRow): DisplayedDetails['values'] {
  if (change === undefined) return [];
  // A paragraph is a single line, so its sentences are compared instead.
  const isParagraph = !`${change.was}${change.willBe}`.includes('\n');
  const split = (text: string): string[] => text.split(isParagraph ? /(?<=[.!?;]) / : '\n');
  return [{ label, text: formatChangedLines(split(change.was), split(change.willBe)) }];
}

/** A row without a path is only a link. */
function toTexts(rows: readonly StepRow[]): DisplayedDetails['values'] {
  return rows
    .filter(({ path }) => path !== undefined)
    .map((row) => ({ ...toLabelledText(row), ...omitUndefined({ isRepeated: row.isRepeated }) }));
}
