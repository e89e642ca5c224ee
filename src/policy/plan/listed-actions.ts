import type { EarlierPlans, EarlierStep, ExactPlan } from '../../contract/agent/exact-plan.ts';
import { groupByKey } from '../../values/group-by.ts';
import { countJsonBytes } from '../../values/json-bytes.ts';

const MAX_EARLIER_BYTES = 24 * 1_024;
// A step that resembles an unlisted action has to ask, so there's room for the titles of nine full plans.
const MAX_RESEMBLED_BYTES = 768 * 1_024;

type RestartedAction = ExactPlan['earlier'][number];

/** An action that a plan's request should list: one from before a restart, or a step that `before` has left out. */
export type EarlierEntry = { readonly actionId: string; readonly isResembled?: boolean } & (
  { readonly restarted: RestartedAction } | { readonly step: EarlierStep }
);

export interface ListedActions extends Pick<ExactPlan, 'earlier' | 'moreEarlier' | 'before'> {
  /** The candidates that didn't fit. */
  readonly unlistedIds: readonly string[];
}

/** Lists as many candidates as fit into `room` bytes, and counts the others. The most important ones come first. */
export function listCandidates(
  candidates: readonly EarlierEntry[],
  before: EarlierPlans | undefined,
  room: number,
): ListedActions {
  const findLimit = ({ isResembled }: EarlierEntry): number =>
    Math.min(room, isResembled ? MAX_RESEMBLED_BYTES : MAX_EARLIER_BYTES);
  let bytes = 0;
  const listed = candidates.filter((each) => (bytes += countJsonBytes(selectEntry(each)) + 1) <= findLimit(each));
  const unlisted = candidates.slice(listed.length);

  const byKind = groupByKey(selectRestarted(unlisted), ({ kind }) => kind);
  const moreEarlier = [...byKind].map(([kind, actions]) => ({ kind, count: actions.length }));
  const steps = listed.flatMap((each) => ('step' in each ? each.step : []));
  return {
    earlier: selectRestarted(listed),
    ...(moreEarlier.length > 0 && { moreEarlier }),
    ...(before !== undefined && { before: addDoneSteps(before, steps) }),
    unlistedIds: unlisted.map(({ actionId }) => actionId),
  };
}

function selectEntry(candidate: EarlierEntry): RestartedAction | EarlierStep {
  return 'step' in candidate ? candidate.step : candidate.restarted;
}

function selectRestarted(candidates: readonly EarlierEntry[]): RestartedAction[] {
  return candidates.flatMap((each) => ('restarted' in each ? each.restarted : []));
}

function addDoneSteps({ steps, omitted, ...others }: EarlierPlans, added: readonly EarlierStep[]): EarlierPlans {
  return {
    ...others,
    steps: [...steps, ...added].toSorted((a, b) => a.plan - b.plan || a.number - b.number),
    omitted: omitted
      .map((group) => (group.outcome === 'done' ? { ...group, count: group.count - added.length } : group))
      .filter(({ count }) => count > 0),
  };
}
