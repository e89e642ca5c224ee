import { createFault, type Fault } from '../../contract/issues.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { MAX_DATA_CHARACTERS } from '../../contract/run/bounds.ts';
import type { Pipeline, Variable } from '../../contract/run/pipeline.ts';
import { evaluateExpression, inferExpressionType } from './condition.ts';
import type { RunIdentity } from './inputs.ts';
import { ANYTHING, type TemplateContext } from './template-context.ts';
import { areInsertedValuesLongerThan, renderTextsInData, UnknownPlaceholder } from './template.ts';

interface EvaluatedVariables {
  readonly variables: JsonObject;
  /** Variables that could not be evaluated have the value {@link ANYTHING}, so that each mistake is reported once. */
  readonly faults: readonly Fault[];
}

/** Evaluates a run's variables in order. Each can use the inputs, the run and earlier variables. */
export function evaluateVariables(pipeline: Pipeline, inputs: JsonObject, run: RunIdentity): EvaluatedVariables {
  return evaluateVariablesInOrder(pipeline, inputs, run, ({ cel }, names) => evaluateExpression(cel, names));
}

/** Returns example values for variables before the inputs are known. */
export function createSampleVariables(pipeline: Pipeline, inputs: JsonObject): EvaluatedVariables {
  return evaluateVariablesInOrder(
    pipeline,
    inputs,
    { id: 'run.id', requester: 'run.requester' },
    ({ cel }, names, name) => {
      const typed = inferExpressionType(cel, names);
      return typed.ok ? { ok: true, value: createSampleOfType(typed.type, name) } : typed;
    },
  );
}

const TOO_LONG = `the variables have more than ${MAX_DATA_CHARACTERS} characters in total; pass long texts as files`;

type Worked = { readonly ok: true; readonly value: Json } | { readonly ok: false; readonly message: string };
type Expression = Extract<Variable, { readonly cel: string }>;

function evaluateVariablesInOrder(
  pipeline: Pipeline,
  inputs: JsonObject,
  run: RunIdentity,
  workOut: (expression: Expression, names: TemplateContext, name: string) => Worked,
): EvaluatedVariables {
  const variables: JsonObject = {};
  const faults: Fault[] = [];
  let characters = 0;
  for (const [name, variable] of Object.entries(pipeline.variables)) {
    const names = { inputs, variables, run: { ...run } };
    const isExpression = typeof variable === 'object' && !Array.isArray(variable);
    const worked = isExpression ? workOut(variable, names, name) : renderVariable(variable, names);
    if (worked.ok) characters += JSON.stringify(worked.value).length;
    const isTooLong = characters > MAX_DATA_CHARACTERS;
    variables[name] = worked.ok && !isTooLong ? worked.value : ANYTHING;
    if (worked.ok && !isTooLong) continue;
    const message = worked.ok ? TOO_LONG : worked.message;
    const segments = ['variables', name, ...(isExpression ? ['cel'] : [])];
    faults.push(createFault(segments, message));
  }
  return { variables, faults };
}

function renderVariable(data: Json, names: TemplateContext): Worked {
  // Variables can repeat long inputs or each other many times, which might not fit into memory.
  if (areInsertedValuesLongerThan(MAX_DATA_CHARACTERS, data, names)) return { ok: false, message: TOO_LONG };
  try {
    return { ok: true, value: renderTextsInData(data, names) };
  } catch (error) {
    if (!(error instanceof UnknownPlaceholder)) throw error;
    return { ok: false, message: error.message };
  }
}

function createSampleOfType(type: string, name: string): Json {
  switch (type) {
    case 'bool':
      return true;
    case 'int':
    case 'double':
      return 1;
    case 'string':
      return `variables.${name}`;
    case 'list':
      return [ANYTHING];
    default:
      return ANYTHING;
  }
}
