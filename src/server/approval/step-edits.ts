// A step's editor is a single action's, with the step's number before the name of each field.
import { readProposedPlan, type PlanStep } from '../../contract/agent/exact-plan.ts';
import type { CodedReason } from '../../contract/call/grounds.ts';
import { findStepFormats } from '../../display/plan/step-formats.ts';
import { citeStep, mergeCorrections } from '../../policy/plan/corrections.ts';
import { readRequestedPlan } from '../../policy/plan/requested-plan.ts';
import type { Store } from '../../store/open.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { FieldError } from '../frame/field-error.tsx';
import { placeEditRefusal, readFormEdits, type Form, type FormEdits } from './form-edits.ts';
import { readTickEdits } from './plan-ticks.ts';
import type { FoundRequest } from './requests.tsx';
import { listActionVersions } from './seen-version.ts';
import { toEditSetting, type EditSetting } from './value-editors.ts';

/** The field of the button that opens a step's editor. */
export const OPEN_STEP = 'open';

/** An open editor, with what the viewer has typed into it. */
export interface StepEdits extends FormEdits {
  readonly number: number;
  readonly step: PlanStep;
  readonly setting: EditSetting;
  /** Set if a colleague has corrected the step since the editor was opened. */
  readonly isOvertaken: boolean;
}

export interface PlanEdits extends Pick<FormEdits, 'edits' | 'problem'> {
  readonly steps: readonly StepEdits[];
}

/** Returns the names of the hidden fields that say which version of a step an editor shows, and in which units. */
export function nameEditorFields(number: number): Record<'version' | 'units' | 'prefix', string> {
  return { version: `editing.${number}`, units: `units.${number}`, prefix: `${number}.` };
}

/** Reads a plan's ticks and open editors as one edit. Returns undefined for any other form. */
export async function readPlanEdits(
  form: Form,
  found: FoundRequest,
  zone: string,
  store: Pick<Store, 'rules' | 'callLog'>,
): Promise<PlanEdits | undefined> {
  const { item } = found;
  const ticks = readTickEdits(form, item);
  if (ticks === undefined) return undefined;
  const open = (readRequestedPlan(item)?.steps ?? [])
    .map((step, index) => ({ step, number: index + 1 }))
    .filter(({ step, number }) => step.editable !== undefined && isEditorOpen(form, number));
  if (open.length === 0) return { edits: ticks, steps: [] };

  const texts = await store.rules.mapTexts(open.flatMap(({ step }) => step.ruling?.rulesVersion ?? []));
  const facts = await store.callLog.mapFacts(item.requestId);
  const toSetting = (step: PlanStep): EditSetting => {
    const { action, digest, editable = [], ruling } = step;
    const context = facts.get(ruling?.contextDigest ?? '');
    const known = omitUndefined({
      converted: ruling?.converted,
      facts: context && { context, read: ruling?.shownFacts ?? [], time: item.createdAt },
    });
    const show = findStepFormats(step, context, texts, Date.parse(item.createdAt));
    return toEditSetting({ action, digest, editable, ...known }, show, zone);
  };
  const steps = open.map(({ step, number }): StepEdits => {
    const own = selectStepFields(form, number);
    const version = form[nameEditorFields(number).version] ?? step.digest;
    const isOvertaken = version !== step.digest;
    const seen = isOvertaken ? findVersion(found, number, version) : undefined;
    const setting = { ...toSetting(step), seen: seen && toSetting(seen) };
    return { number, step, setting, isOvertaken, ...readFormEdits({ ...own, digest: version }, setting) };
  });

  const changed = steps.filter(({ edits }) => Object.keys(edits).length > 0);
  const added = new Map(changed.map(({ number, edits }) => [number, edits]));
  const wrong = steps.find(({ problem }) => problem !== undefined);
  return {
    steps,
    edits: { ...ticks, ...(added.size > 0 && { corrections: mergeCorrections(item.action, added) }) },
    problem: wrong?.problem && placeInStep(wrong.problem, wrong.number),
  };
}

/** Places a refusal at the step that it starts with. */
export function placeStepRefusal(refusal: CodedReason, { steps }: PlanEdits): FieldError | string {
  const named = steps.find(({ number }) => refusal.because.startsWith(citeStep(number, '')));
  const because = named === undefined ? refusal.because : refusal.because.slice(citeStep(named.number, '').length);
  const placed = named && placeEditRefusal({ ...refusal, because }, named);
  if (named !== undefined && typeof placed === 'object') return placeInStep(placed, named.number);
  return placeEditRefusal(refusal, { fields: [], typed: new Map() });
}

function placeInStep(problem: FieldError | string, number: number): FieldError | string {
  if (typeof problem === 'string') return problem;
  return { ...problem, field: `edit.${nameEditorFields(number).prefix}${problem.field.slice('edit.'.length)}` };
}

function isEditorOpen(form: Form, number: number): boolean {
  return form[nameEditorFields(number).version] !== undefined || form[OPEN_STEP] === String(number);
}

function selectStepFields(form: Form, number: number): Form {
  const { prefix, units } = nameEditorFields(number);
  const start = `edit.${prefix}`;
  const own = Object.entries(form).filter(([name]) => name.startsWith(start));
  return {
    units: form[units],
    ...Object.fromEntries(own.map(([name, text]) => [`edit.${name.slice(start.length)}`, text])),
  };
}

function findVersion({ state }: FoundRequest, number: number, digest: unknown): PlanStep | undefined {
  const plans = listActionVersions(state).map((action) => readProposedPlan(action));
  const versions = plans.map((plan) => plan?.correctedSteps?.[number] ?? plan?.steps[number - 1]);
  return versions.find((step) => step?.digest === digest);
}
