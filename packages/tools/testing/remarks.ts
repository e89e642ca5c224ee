import type { ToolCall } from '../../../src/contract/call/call.ts';
import type { Json, JsonObject } from '../../../src/contract/json.ts';
import { selectRivals, type CallVersion } from '../shared/rival-corrections.ts';
import {
  getArguments,
  isEqualCall,
  isReplaceable,
  isSibling,
  isUnclaimed,
  mayHaveRun,
  toSortedJson,
  type Action,
  type EarlierCall,
} from './actions.ts';

// A remark only explains a call, so a model that writes its call anew rewords it. The rest of the call is its gist.

const EXPLANATIONS = ['reason', 'justification', 'rationale', 'explanation', 'memo'];
const BESIDE_AMOUNT = ['note', 'comment', 'description', 'summary', 'message', 'details'];
const AMOUNTS = ['amount', 'quantity', 'qty', 'price', 'total', 'cents'];
const BY_IMPORTANCE: readonly EarlierCall[] = ['done', 'unknown', 'running', 'open', 'rejected'];

/** Returns the paths of the remarks, and the other arguments. It looks into objects, but not into lists. */
export function splitRemarks(
  input: JsonObject,
  names: true | readonly string[] = true,
  prefix = '',
): { readonly paths: string[]; readonly gist: JsonObject } {
  const words = Object.keys(input).flatMap(splitWords);
  const usual = words.some((word) => AMOUNTS.includes(word)) ? [...EXPLANATIONS, ...BESIDE_AMOUNT] : EXPLANATIONS;
  const paths: string[] = [];
  const gist: [string, Json][] = [];
  for (const [name, value] of Object.entries(input)) {
    const path = prefix + name;
    const isUsual = (typeof value === 'string' || value === null) && usual.includes(splitWords(name).at(-1) ?? '');
    if (names === true ? isUsual : names.includes(name) || names.includes(path)) {
      paths.push(path);
    } else if (isRecord(value)) {
      const inner = splitRemarks(value, names, `${path}.`);
      paths.push(...inner.paths);
      if (Object.keys(inner.gist).length > 0) gist.push([name, inner.gist]);
    } else {
      gist.push([name, value]);
    }
  }
  return { paths, gist: Object.fromEntries(gist) };
}

function splitWords(name: string): string[] {
  return name.split(/[\s_-]+|(?<=[a-z\d])(?=[A-Z])/).map((word) => word.toLowerCase());
}

export function isRecord(value: Json | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function hasOnlyRemarks({ input, remarks }: ToolCall): boolean {
  return Object.keys(splitRemarks(input, remarks).gist).length === 0;
}

/** Returns the server's advice for the developer of a possible duplicate. */
export function adviseOnRemarks({ tool, input, remarks }: ToolCall): string | undefined {
  const [name] = splitRemarks(input).paths;
  if (remarks !== undefined || name === undefined) return undefined;
  return `${tool} needs approval as a possible duplicate, because ${name} doesn't tell calls apart. If it should, set the option remarks to false.`;
}

function comparesRemarks({ key, repeatable, remarks = true }: ToolCall): boolean {
  return key === undefined && repeatable !== true && (remarks === true || remarks.length > 0);
}

/** Returns the gists of the requested and of the edited arguments, or none if the call is not compared. */
function listGists(call: ToolCall, edited: JsonObject): string[] {
  const { session, tool, input, remarks } = call;
  if (!comparesRemarks(call)) return [];
  return [input, edited].map((each) => toSortedJson([session, tool, splitRemarks(each, remarks).gist]));
}

/** Returns the actions from which a call differs only in remarks, or that correct the same draft. `own` is its action. */
export function listAlike(actions: readonly Action[], call: ToolCall, own: Action): Action[] {
  const gists = listGists(call, getArguments(own));
  const corrections = listOtherCorrections(actions, call, own);
  return actions.filter((other) => {
    const edited = getArguments(other);
    if (isEqualCall(other.call, call) || isEqualCall({ ...other.call, input: edited }, call)) return false;
    const isReworded = listGists(other.call, edited).some((gist) => gists.includes(gist));
    return (isReworded && canBeRepeated(other)) || corrections.includes(other);
  });
}

function canBeRepeated(action: Action): boolean {
  const keepsApproval = isReplaceable(action) && action.approvedAt !== undefined;
  return mayHaveRun(action) || isUnclaimed(action) || action.status === 'rejected' || keepsApproval;
}

function listOtherCorrections(actions: readonly Action[], call: ToolCall, own: Action): Action[] {
  if (call.key !== undefined || call.repeatable === true) return [];
  const siblings = actions.filter((other) => other !== own && isSibling(other, call) && canBeRepeated(other));
  if (siblings.every(({ sentBack }) => sentBack === undefined)) return [];
  const rivals = selectRivals<Version>({ ...toVersion(own), sentBackAt: undefined }, siblings.map(toVersion));
  return rivals.map(({ action }) => action);
}

type Version = CallVersion & { readonly action: Action };

function toVersion(action: Action): Version {
  const { call, made, sentBack } = action;
  const input = splitRemarks(call.input).gist;
  return { action, input, madeAtMs: made.atMs, order: made.order, sentBackAt: sentBack?.at };
}

/** Returns those that the call may repeat. The first call does not become a repeat because a second one waits. */
export function listReworded(actions: readonly Action[], call: ToolCall, own: Action): Action[] {
  return listAlike(actions, call, own).filter(
    (other) => mayHaveRun(other) || actions.indexOf(other) < actions.indexOf(own),
  );
}

/** Returns whether a possible duplicate has started, and the approver of `own` may not have known that. */
export function overtakes(other: Action, own: Action): boolean {
  if (own.approvedAt === undefined || !mayHaveRun(other)) return false;
  if ((other.claimedAt ?? 0) > own.approvedAt) return true;
  if (own.warnedOf?.some((call) => isEqualCall(call, other.call)) === true) return false;
  // The test is the only approver. The later request has warned it, unless it took an edit to make the two alike.
  const [ownGist, otherGist] = [own, other].map(({ call }) => listGists(call, call.input)[0]);
  return other.approvedAt === undefined || ownGist !== otherGist;
}

/** Returns the state that matters most to the user, among those of the calls that a model may have duplicated. */
export function summarizeEarlier(own: Action, others: readonly Action[]): EarlierCall | undefined {
  const states: string[] = others.map((other) =>
    mayHaveRun(other) || other.status === 'rejected' ? other.status : 'open',
  );
  return BY_IMPORTANCE.find((state) => states.includes(state)) ?? (own.outdated && 'outdated');
}
