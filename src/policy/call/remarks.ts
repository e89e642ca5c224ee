import { isRecord } from '../../values/own-value.ts';
import type { ToolCall } from '../../contract/call/call.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { Json, JsonObject } from '../../contract/json.ts';

// A remark is an argument that only explains a call. A model that writes its call anew rewords it: "wet box" becomes
// "damaged items". The rest of the call is its gist.

/** The names of a tool's remarks, or `true` for the usual ones. */
export type Remarks = NonNullable<ToolCall['remarks']>;

export const EXPLANATIONS = ['reason', 'justification', 'rationale', 'explanation', 'memo'];
// Without an amount, these are what the call is about, as the message of a chat tool is.
export const BESIDE_AMOUNT = ['note', 'comment', 'description', 'summary', 'message', 'details'];
export const AMOUNTS = ['amount', 'quantity', 'qty', 'price', 'total', 'cents'];

interface SplitArguments {
  /** The remarks by their paths, such as `reason` or `request.reason`. */
  readonly remarks: JsonObject;
  readonly others: JsonObject;
}

/** Separates the remarks of a call from its other arguments. It looks into objects, but not into lists. */
export function splitRemarks(input: JsonObject, names: Remarks = true, prefix = ''): SplitArguments {
  const remarks: [string, Json][] = [];
  const others: [string, Json][] = [];
  const isUsualRemark = createUsualTest(input);
  for (const [name, value] of Object.entries(input)) {
    const path = prefix + name;
    const isRemark = names === true ? isUsualRemark(name, value) : names.includes(name) || names.includes(path);
    if (isRemark) {
      remarks.push([path, value]);
    } else if (isRecord(value)) {
      const inner = splitRemarks(value, names, `${path}.`);
      remarks.push(...Object.entries(inner.remarks));
      if (Object.keys(inner.others).length > 0) others.push([name, inner.others]);
    } else {
      others.push([name, value]);
    }
  }
  return { remarks: Object.fromEntries(remarks), others: Object.fromEntries(others) };
}

/** Returns whether only its facts can say what a call does, as with `cancel_flight(reason)`. */
export function hasOnlyRemarks({ input, remarks }: ToolCall): boolean {
  return Object.keys(splitRemarks(input, remarks).others).length === 0;
}

function createUsualTest(input: JsonObject): (name: string, value: Json) => boolean {
  const words = Object.keys(input).flatMap(splitWords);
  const hasAmount = words.some((word) => AMOUNTS.includes(word));
  const usual = hasAmount ? [...EXPLANATIONS, ...BESIDE_AMOUNT] : EXPLANATIONS;
  return (name, value) => {
    // Strict schemas make a model write null for an argument that it leaves out.
    const isText = typeof value === 'string' || value === null;
    return isText && usual.includes(splitWords(name).at(-1) ?? '');
  };
}

export function splitWords(name: string): string[] {
  return name.split(/[\s_-]+|(?<=[a-z\d])(?=[A-Z])/).map((word) => word.toLowerCase());
}

/** Returns the remarks in which a call may differ from a possible repeat, or undefined if it is not compared. */
export function findComparedRemarks({ key, repeatable, remarks = true }: ToolCall): Remarks | undefined {
  if (key !== undefined || repeatable === true) return undefined;
  return remarks === true || remarks.length > 0 ? remarks : undefined;
}

/** Returns advice for the developer of a possible duplicate, unless they have chosen its remarks or a model wrote it. */
export function adviseOnRemarks({ tool, input, remarks }: ToolCall): string | undefined {
  const [name] = Object.keys(splitRemarks(input).remarks);
  if (remarks !== undefined || name === undefined) return undefined;
  return `${tool} needs approval as a possible duplicate, because ${name} doesn't tell calls apart. If it should, set the option remarks to false.`;
}

/** Returns the digest that calls in one scope, such as a session, share if they differ only in remarks. */
export function digestGist(scope: string, tool: string, input: JsonObject, remarks: Remarks): string {
  return digestOf([scope, tool, splitRemarks(input, remarks).others]);
}
