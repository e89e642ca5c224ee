import type { Action } from '../contract/action.ts';
import { getKindInputs } from '../contract/dispatch/kinds.ts';
import type { JsonObject } from '../contract/json.ts';
import {
  findConfiguredTool,
  listGovernable,
  type ConfiguredKinds,
  type TrialInput,
  type TrialReader,
} from '../contract/rules.ts';
import { isRecord, ownValue } from '../values/own-value.ts';
import { findAdjustments } from './adjustments/find.ts';
import type { ReadResult } from './read-with.ts';
import { readRuleInput } from './rule-input.ts';
import { describeKindForModel, findConfiguredValuesParser } from './table.ts';

/** Returns a function that applies the schemas of these kinds, as a run does. It leaves the input of a tool alone. */
export function createTrialReader(kinds: ConfiguredKinds): TrialReader {
  return (tool, input) => {
    if (!listGovernable(kinds).includes(tool)) return { input };
    const runTool = findConfiguredTool(tool, kinds);
    if (runTool !== undefined) return { input, runTool, ...warnAboutArguments(tool, input) };
    const read = applySchemas(tool, input);
    if (read.ok) return { input: read.value.input };
    const caveat = `the input was judged as written, without the defaults and transforms of ${tool} (${read.reason})`;
    return { input, caveat };
  };
}

/** An MCP tool has no defaults or transforms, so its schema only matters if it refuses the input. */
function warnAboutArguments(kind: string, input: JsonObject): Pick<TrialInput, 'caveat'> {
  if (findConfiguredValuesParser(kind) === undefined) return {};
  const read = applySchemas(kind, input);
  return read.ok
    ? {}
    : { caveat: `a run would refuse these arguments of ${kind} before the rules see them (${read.reason})` };
}

function applySchemas(kind: string, input: JsonObject): ReadResult<TrialInput> {
  const parse = findConfiguredValuesParser(kind);
  if (parse === undefined) return { ok: false, reason: "its module isn't loaded here" };
  const split = splitTrialInput(kind, input);
  if (split === undefined) return { ok: false, reason: "its schema doesn't list the target's fields" };
  const { action, inputs } = split;
  const parsed = parse(action);
  if (!parsed.ok) return parsed;
  const values = parsed.value as Record<'target' | 'payload', unknown>;
  const read = readRuleInput(action, values, findAdjustments(action, values));
  return read.ok ? { ok: true, value: { input: { ...read.value.input, ...inputs } } } : read;
}

/** Returns the action and the run's inputs that a written input stands for, if its kind is loaded and says which is which. */
export function splitTrialInput(
  kind: string,
  input: JsonObject,
): { readonly action: Action; readonly inputs: JsonObject } | undefined {
  const targetFields = findConfiguredValuesParser(kind) && listTargetFields(kind);
  if (targetFields === undefined) return undefined;
  const isFromRun = ([name]: [string, unknown]): boolean => getKindInputs(kind).includes(name);
  const fields = Object.entries(input).filter((field) => !isFromRun(field));
  const action = {
    kind,
    target: Object.fromEntries(fields.filter(([name]) => targetFields.includes(name))),
    payload: Object.fromEntries(fields.filter(([name]) => !targetFields.includes(name))),
  };
  return { action, inputs: Object.fromEntries(Object.entries(input).filter(isFromRun)) };
}

function listTargetFields(kind: string): string[] | undefined {
  let schema: unknown = describeKindForModel(kind).schema;
  for (const name of ['properties', 'target', 'properties'])
    schema = isRecord(schema) ? ownValue(schema, name) : undefined;
  return isRecord(schema) ? Object.keys(schema) : undefined;
}
