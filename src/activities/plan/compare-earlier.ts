import type { EarlierPlans, EarlierStep } from '../../contract/agent/exact-plan.ts';
import { mayTakeEffect, type PastAction } from '../../policy/agent/earlier-actions.ts';
import { toTraits } from '../../policy/agent/likeness.ts';
import { MAX_LIST_BYTES } from '../../policy/plan/limits.ts';
import { listCandidates, type EarlierEntry } from '../../policy/plan/listed-actions.ts';
import {
  BRIEF_MARK_BYTES,
  findDoubt,
  listMatches,
  markBriefly,
  markStep,
  type SimilarAction,
  type RanAction,
  type Resemblance,
} from '../../policy/plan/repeated-steps.ts';
import type { ApprovedPlan, ListedStep, RecordedStep, StepList } from '../../policy/plan/state.ts';
import type { Store } from '../../store/open.ts';
import { countJsonBytes } from '../../values/json-bytes.ts';
import { nameEarlierAction } from '../approval/duplicate-path.ts';

export interface StageHistory {
  /** The stage's actions, including those from before a restart, oldest first. */
  readonly actions: readonly PastAction[];
  readonly plans: readonly ApprovedPlan[];
}

type NameAction = (action: PastAction) => Promise<string>;

/**
 * Adds the stage's earlier actions to a list, and marks the steps that resemble them. Approving the plan accepts a
 * likeness to a completed action that its request lists. `recorded` has the same steps as the list.
 */
export async function compareWithEarlier(
  list: StepList,
  recorded: readonly RecordedStep[],
  { actions, plans }: StageHistory,
  { requests }: Pick<Store, 'requests'>,
): Promise<StepList> {
  const names = new Map<string, string>();
  const nameAction: NameAction = async (action) => {
    const name = names.get(action.actionId) ?? (await nameEarlierAction(action, requests));
    names.set(action.actionId, name);
    return name;
  };
  // Models reword targets, so only a person can tell whether a step repeats another action of its kind.
  const kinds = new Set(list.steps.map(({ step }) => step.action.kind));
  const ran = actions
    .filter(({ action, status }) => mayTakeEffect(status) && kinds.has(action.kind))
    .map((each): RanAction => ({ traits: toTraits(each), ...each }))
    .toReversed();
  // A plan that is made again after a restore finds its own actions, and doesn't repeat them.
  const ownIds = new Set(list.steps.map(({ actionId }) => actionId));
  const others = ran.filter(({ actionId }) => !ownIds.has(actionId));
  const planned = new Set(plans.flatMap(({ actionIds }) => actionIds));
  const forgotten = new Set(others.map(({ actionId }) => actionId).filter((actionId) => !planned.has(actionId)));
  const traits = recorded.map(({ step, key, gists }) => toTraits({ action: step.action, key, gists }));
  const matches = listMatches(traits, others, forgotten).map((own, index) =>
    own.filter(({ actionId }) => recorded[index]?.duplicateOf.includes(actionId) !== true),
  );

  const candidates = await findCandidates(ran, matches.flat(), plans, list.before, nameAction);
  const room = MAX_LIST_BYTES - countRequestBytes(list) - list.steps.length * BRIEF_MARK_BYTES;
  const { unlistedIds, ...listed } = listCandidates(candidates, list.before, room);

  const unlisted = new Set(unlistedIds);
  const resemblances: (Resemblance | undefined)[] = [];
  for (const [index, own] of matches.entries()) {
    const [closest] = own;
    const details = { more: own.length - 1, doubt: findDoubt(own, unlisted) };
    const { ownApprovers } = recorded[index] ?? {};
    resemblances.push(closest && { closest, title: await nameAction(closest), ownApprovers, ...details });
  }
  const markSteps = (mark: typeof markStep): StepList => {
    const steps = list.steps.map((each, index): ListedStep => {
      const found = resemblances[index];
      if (found === undefined) return each;
      return { ...each, step: mark(each.step, found), ...(found.doubt !== undefined && { mayRepeat: true }) };
    });
    return { ...list, ...listed, steps };
  };
  const marked = markSteps(markStep);
  return countRequestBytes(marked) <= MAX_LIST_BYTES ? marked : markSteps(markBriefly);
}

/** Returns the actions that `before` doesn't show. Those that a step resembles come first. */
async function findCandidates(
  ran: readonly RanAction[],
  matches: readonly SimilarAction[],
  plans: readonly ApprovedPlan[],
  before: EarlierPlans | undefined,
  nameAction: NameAction,
): Promise<EarlierEntry[]> {
  const matchedIds = new Set(matches.map(({ actionId }) => actionId));
  const rank = ({ actionId, status }: RanAction): number =>
    Number(!matchedIds.has(actionId)) * 2 + Number(status === 'completed');
  const places = new Map<string, Pick<EarlierStep, 'plan' | 'number'>>(
    plans.flatMap(({ number: plan, actionIds }) => actionIds.map((id, index) => [id, { plan, number: index + 1 }])),
  );
  const shownIds = new Set(before?.steps.map(({ plan, number }) => plans[plan - 1]?.actionIds[number - 1]));

  const candidates: EarlierEntry[] = [];
  for (const each of ran.toSorted((a, b) => rank(a) - rank(b))) {
    const { actionId, action, status } = each;
    const place = places.get(actionId);
    const isResembled = matchedIds.has(actionId);
    if (place === undefined) {
      candidates.push({
        actionId,
        isResembled,
        restarted: { kind: action.kind, title: await nameAction(each), status },
      });
    } else if (status === 'completed' && isResembled && !shownIds.has(actionId)) {
      // Large results have crowded it out, and a step that resembles it would have to ask. Its title is enough.
      candidates.push({ actionId, isResembled, step: { ...place, title: await nameAction(each), outcome: 'done' } });
    }
  }
  return candidates;
}

/** Returns the list with the marked steps, or as it was if their warnings wouldn't fit into its request. */
export function markStepsIfRoom(list: StepList, mark: (listed: ListedStep) => ListedStep): StepList {
  const marked = { ...list, steps: list.steps.map(mark) };
  return countRequestBytes(marked) <= MAX_LIST_BYTES ? marked : list;
}

function countRequestBytes({ steps, knownIds: _knownIds, ...list }: StepList): number {
  return countJsonBytes({ ...list, steps: steps.map(({ step }) => step) });
}
