import type { ToolCall } from '../../../src/contract/call/call.ts';
import type { Json, JsonObject } from '../../../src/contract/json.ts';
import {
  getArguments,
  isEqualCall,
  isReplaceable,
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

/** Returns the gists of the requested and of the edited arguments, or none if the call is not compared. */
function listGists(call: ToolCall, edited: JsonObject): string[] {
  const { session, tool, input, key, repeatable, remarks = true } = call;
  const hasRemarks = remarks === true || remarks.length > 0;
  if (key !== undefined || repeatable === true || !hasRemarks) return [];
  return [input, edited].map((each) => toSortedJson([session, tool, splitRemarks(each, remarks).gist]));
}

/** Returns the actions from which a call differs only in remarks. `own` is its action. */
export function listAlike(actions: readonly Action[], call: ToolCall, own: Action): Action[] {
  const gists = listGists(call, getArguments(own));
  return actions.filter((other) => {
    const edited = getArguments(other);
    if (isEqualCall(other.call, call) || isEqualCall({ ...other.call, input: edited }, call)) return false;
    if (!listGists(other.call, edited).some((gist) => gists.includes(gist))) return false;
    const keepsApproval = isReplaceable(other) && other.approvedAt !== undefined;
    return mayHaveRun(other) || isUnclaimed(other) || other.status === 'rejected' || keepsApproval;
  });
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
export function summarizeEarlier(others: readonly Action[]): EarlierCall | undefined {
  const states = others.map((other) => (mayHaveRun(other) || other.status === 'rejected' ? other.status : 'open'));
  return BY_IMPORTANCE.find((state) => states.includes(state));
}
