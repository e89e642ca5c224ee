import type { Json } from '../../contract/json.ts';
import { MAX_STAGES } from '../../contract/run/bounds.ts';
import type { ForEachStage } from '../../contract/run/pipeline.ts';
import { truncate } from '../../contract/text.ts';
import { evaluateExpression } from './condition.ts';
import { findGateFailure } from './gate.ts';
import { createTemplateContext, type TemplateContext } from './template-context.ts';
import { listStagesInside, findStageByPath } from './stage-paths.ts';
import { createStageRecord, type RunRecord, type StageEnd, type StageRecord } from './record.ts';
import { prepareStageInput } from './step.ts';

// Longer conditions are truncated in notes.
const MAX_SHOWN = 300;

/** What to do with a stage that starts: run it, or continue with the stages inside it. */
export interface StageStart {
  /** Set if the stage ends immediately. */
  readonly end?: StageEnd;
  /** The path of an inner list to skip. */
  readonly skippedListPath?: string;
  /** The result of a condition. */
  readonly note?: string;
  /** The entries of a `forEach`, with their stages. */
  readonly entries?: readonly Json[];
  readonly stages?: readonly StageRecord[];
}

/** Evaluates the conditions and templates of a stage. Mistakes become a failed stage. */
export function evaluateStageBeforeStart(run: RunRecord, stageRecord: StageRecord): StageStart {
  const { path } = stageRecord;
  const stage = findStageByPath(run.request.pipeline, path);
  const names = createTemplateContext(run, path);
  switch (stage?.kind) {
    case undefined:
      return createFailedStart(
        `Stage ${path} is in the record of this run, but not in its pipeline ${run.request.pipeline.name}. Start a new run with: mandate run PIPELINE`,
      );
    case 'parallel':
      return {};
    case 'condition': {
      const worked = evaluateExpression(stage.if, names);
      if (!worked.ok) return createFailedStart(`if: ${worked.message}`);
      if (typeof worked.value !== 'boolean') {
        return createFailedStart(
          `The field "if" of stage ${stage.name} must return true or false. Correct the expression: ${stage.if}`,
        );
      }
      return {
        skippedListPath: `${path}.${worked.value ? 'else' : 'then'}`,
        note: `${truncate(stage.if, MAX_SHOWN)} is ${worked.value}`,
      };
    }
    case 'forEach':
      return evaluateForEachStage(run, stage, path, names);
    case 'gate': {
      const refusal = findGateFailure(stage, names);
      if (refusal !== undefined) return { end: refusal };
      if (stage.approval === undefined) return { end: { status: 'completed' } };
      break;
    }
    case 'agent':
      break;
  }
  const step = prepareStageInput(run, stageRecord);
  return step.ok ? {} : createFailedStart(step.error);
}

function evaluateForEachStage(
  { stages }: RunRecord,
  stage: ForEachStage,
  path: string,
  names: TemplateContext,
): StageStart {
  const worked = evaluateExpression(stage.in, names);
  if (!worked.ok) return createFailedStart(`in: ${worked.message}`);
  const entries = worked.value;
  if (!Array.isArray(entries)) {
    return createFailedStart(
      `The field "in" of stage ${stage.name} must return a list. Correct the expression: ${stage.in}`,
    );
  }
  if (entries.length > stage.max) {
    return createFailedStart(
      `Stage ${stage.name} has a list of ${entries.length} entries, more than its maximum of ${stage.max}. Raise the field "max", or shorten the list: ${stage.in}`,
    );
  }
  const inside = listStagesInside({ path, stage }, entries.length, 0).map(createStageRecord);
  if (stages.length + inside.length > MAX_STAGES) {
    return createFailedStart(
      `With the ${entries.length} entries of stage ${stage.name}, the run would have more than ${MAX_STAGES} stages. Shorten the list: ${stage.in}`,
    );
  }
  return { entries, stages: inside };
}

function createFailedStart(error: string): StageStart {
  return { end: { status: 'failed', run: 'failed', error } };
}
