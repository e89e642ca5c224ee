import type { ApproverGroup, ApproverSet } from '../contract/approval/terms.ts';
import { coversPath } from '../contract/value-path.ts';
import { omitUndefined } from '../values/omit-undefined.ts';

/** People of whom a number must approve. */
export interface LineApprovers {
  /** Default: the approvers of the file, or else those of the agent. */
  readonly approvers?: ({ readonly id: string } | ApproverGroup)[];
  readonly quorum?: number;
}

/** Who decides about a call, and how. */
export interface LineTerms extends LineApprovers {
  /** Further approvers whom the call needs too, because several lines count. */
  readonly also?: LineApprovers[];
  readonly timeoutSeconds?: number;
  /** The arguments that an approver may change. */
  readonly editable?: string[];
}

const GROUP = 'group:';

/** Converts the names of a rules file, where `group:finance` is a group. */
export function toApprovers(names: readonly string[]): NonNullable<LineTerms['approvers']> {
  return names.map((name) => (name.startsWith(GROUP) ? { group: name.slice(GROUP.length).trim() } : { id: name }));
}

/**
 * Returns terms that keep the restrictions of all lines, in whatever order they stand. The approvers of the file decide
 * if no line names any, and for a line with only a quorum.
 */
export function combineTerms(lines: readonly (LineTerms | undefined)[], fileApprovers?: readonly string[]): LineTerms {
  const all = lines.map((terms) => terms ?? {});
  const named = all.flatMap(listApproverSets).filter(namesPeople);
  const defaults = fileApprovers === undefined ? {} : { approvers: toApprovers(fileApprovers) };
  const [first, ...also] = dropImplied((named.length === 0 ? [{}] : named).map((set) => ({ ...defaults, ...set })));
  const deadlines = all.flatMap(({ timeoutSeconds }) => timeoutSeconds ?? []);
  return {
    ...first,
    ...omitUndefined({
      also: also.length === 0 ? undefined : also,
      timeoutSeconds: deadlines.length === 0 ? undefined : Math.min(...deadlines),
      editable: intersectEditable(all),
    }),
  };
}

function intersectEditable(all: readonly LineTerms[]): string[] | undefined {
  const lists = all.flatMap(({ editable }) => (editable === undefined ? [] : [editable]));
  if (lists.length === 0 || all.length === 1) return lists[0];
  // A rule without `editable` permits no edits.
  if (lists.length < all.length) return [];
  return [...new Set(lists.flat())].filter((name) => lists.every((names) => coversPath(names, name))).toSorted();
}

/** Sorts sets, and drops each that is met whenever another one is. */
function dropImplied(sets: readonly LineApprovers[]): LineApprovers[] {
  const sorted = [...new Map(sets.map((set) => [JSON.stringify([set.approvers, set.quorum ?? 1, set.quorum]), set]))]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([, set]) => set);
  const listCandidates = indexByRarestName(sorted);
  return sorted.filter(
    (set, index) =>
      !listCandidates(set).some(
        ([at, other]) => at !== index && implies(other, set) && (at < index || !implies(set, other)),
      ),
  );
}

type NumberedSet = readonly [number, LineApprovers];

/** Returns a function that lists the sets that may lie within a set, so that not all pairs need to be compared. */
function indexByRarestName(sets: readonly LineApprovers[]): (set: LineApprovers) => NumberedSet[] {
  const counts = new Map<string, number>();
  for (const name of sets.flatMap(listNames)) counts.set(name, (counts.get(name) ?? 0) + 1);
  const byName = new Map<string | undefined, NumberedSet[]>();
  for (const [at, set] of sets.entries()) {
    const [rarest] = listNames(set).toSorted((a, b) => (counts.get(a) ?? 0) - (counts.get(b) ?? 0));
    const group = byName.get(rarest) ?? [];
    group.push([at, set]);
    byName.set(rarest, group);
  }
  return (set) => [undefined, ...listNames(set)].flatMap((name) => byName.get(name) ?? []);
}

/** Returns each set of approvers that must reach its quorum. */
export function listApproverSets({ approvers, quorum, also = [] }: LineTerms): LineApprovers[] {
  return [omitUndefined({ approvers, quorum }), ...also];
}

/** Returns the sets that name their approvers, and how many people must approve in any case. */
export function toNamedSets(terms: LineTerms): { readonly sets: ApproverSet[]; readonly quorum: number } {
  const all = listApproverSets(terms);
  const sets = all.flatMap(({ approvers, quorum = 1 }) => (approvers === undefined ? [] : { approvers, quorum }));
  return { sets, quorum: Math.max(...all.map(({ quorum = 1 }) => quorum)) };
}

/** Returns whether every approval under the `asked` terms would also be one under the `needed` terms. */
export function satisfies(asked: LineTerms, needed: LineTerms): boolean {
  const sets = listApproverSets(asked);
  return listApproverSets(needed).every((set) => sets.some((each) => implies(each, set)));
}

function implies(asked: LineApprovers, needed: LineApprovers): boolean {
  const allowed = listNames(needed);
  return (asked.quorum ?? 1) >= (needed.quorum ?? 1) && listNames(asked).every((name) => allowed.includes(name));
}

function listNames({ approvers }: LineApprovers): string[] {
  return approvers?.map((each) => ('id' in each ? `person ${each.id}` : JSON.stringify(each))) ?? [''];
}

/** Adds the approvers of the file to terms that name none. */
export function completeTerms(terms: LineTerms | undefined, approvers: readonly string[] | undefined): LineTerms {
  return combineTerms([terms], approvers);
}

/** Fills the gaps of a line's terms from another line. A quorum stays with the approvers for whom it was written. */
export function mergeTerms(first: LineTerms = {}, second: LineTerms = {}): LineTerms {
  const { approvers: _approvers, quorum: _quorum, also: _also, ...others } = second;
  return { ...(namesPeople(first) ? others : second), ...first };
}

function namesPeople({ approvers, quorum }: LineTerms): boolean {
  return approvers !== undefined || quorum !== undefined;
}

/** Returns whether any approver may edit a call into one with this judgement. The approvers of a budget guard it. */
export function permitsAnyEdit({
  verdict,
  budget,
  terms,
}: {
  readonly verdict: string;
  readonly budget?: unknown;
  readonly terms: LineTerms;
}): boolean {
  return verdict === 'allow' && (budget === undefined || !namesPeople(terms));
}
