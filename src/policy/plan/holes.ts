// A call that is refused during planning leaves a hole in its item, as a failed step would. The item's later calls
// stay out, because a corrected backup must come before its deletion. Its earlier steps keep their places until the list
// is complete, because models only repeat the call that was refused.
import type { StepWarning } from '../../contract/agent/exact-plan.ts';
import { groupByKey } from '../../values/group-by.ts';
import { toItemKey } from './items.ts';
import { isProposedBefore, isSamePosition, type ProposalPosition } from './proposal-order.ts';
import type { RecordedStep } from './state.ts';

export interface ItemCall extends ProposalPosition {
  /** Missing if the call was malformed. */
  readonly kind?: string | undefined;
  readonly historyEventId: number;
  /** If its event has several proposals: the last one that was made before its answer. */
  readonly lastId?: string | undefined;
}

export interface Hole extends ProposalPosition {
  /** The refused call, or the latest attempt to correct it. */
  readonly refused: ItemCall;
  readonly filledBy?: ProposalPosition;
}

const INCOMPLETE: StepWarning = {
  code: 'incomplete_item',
  text: "A later step of this item couldn't be added to the plan. This one stays, because other steps may need it.",
};

/** Returns an item's holes after a refusal. A refusal that an earlier hole covers adds none. */
export function addHole(holes: readonly Hole[], refused: ItemCall): readonly Hole[] {
  const cover = holes.find((hole) => isSamePosition(hole, refused) || isInside(refused, hole));
  const { sender, proposalId } = refused;
  if (cover === undefined)
    return [...holes.filter((hole) => !isProposedBefore(refused, hole)), { sender, proposalId, refused }];
  const isAttempt = hasKindOf(refused, cover) && !isProposedBefore(refused, cover.refused);
  return isAttempt ? holes.map((hole) => (hole === cover ? { ...hole, refused } : hole)) : holes;
}

/** Returns whether a call has to stay out, because a call that its item made before it is missing. */
export function isBehindHole(holes: readonly Hole[], call: ItemCall): boolean {
  return holes.some((hole) => isInside(call, hole) && !fills(call, hole));
}

export function fillHoles(holes: readonly Hole[], call: ItemCall): readonly Hole[] {
  const filledBy = { sender: call.sender, proposalId: call.proposalId };
  if (!holes.some((hole) => fills(call, hole))) return holes;
  return holes.map((hole) => (fills(call, hole) ? { ...hole, filledBy } : hole));
}

/** A filled hole still covers the calls in between, whose events may be late or repeated. */
function isInside(call: ProposalPosition, hole: Hole): boolean {
  return !isProposedBefore(call, hole) && (hole.filledBy === undefined || isProposedBefore(call, hole.filledBy));
}

/** A program that ignores the answer goes on with another kind, and the rest of a reply was written before it. */
function fills(call: ItemCall, hole: Hole): boolean {
  const { refused, filledBy } = hole;
  if (filledBy !== undefined) return false;
  // The second attempt of an event can succeed where the first didn't.
  if (isSamePosition(call, refused)) return true;
  return hasKindOf(call, hole) && !isProposedBefore(call, refused) && !isMadeTogether(call, refused);
}

function hasKindOf({ kind }: ItemCall, { refused }: Hole): boolean {
  return refused.kind === undefined || refused.kind === kind;
}

function isMadeTogether(call: ItemCall, refused: ItemCall): boolean {
  if (call.sender !== refused.sender) return false;
  if (call.historyEventId === refused.historyEventId) return true;
  if (refused.lastId !== undefined) return Number(call.proposalId) <= Number(refused.lastId);
  // Single events only keep in step with the history if nothing else happens between them.
  return call.historyEventId - refused.historyEventId === Number(call.proposalId) - Number(refused.proposalId);
}

/**
 * An item that can't be finished isn't started, or a service could be stopped and never started again. But as after a
 * failure, a step can only be missing if each later one belongs to an item that has its own step of that kind.
 */
export function omitIncompleteItems(
  steps: readonly RecordedStep[],
  holes: ReadonlyMap<string, readonly Hole[]>,
): RecordedStep[] {
  const isIncomplete = (item: string): boolean => holes.get(item)?.some(({ filledBy }) => !filledBy) === true;
  const byItem = groupByKey(steps, ({ step }) => toItemKey(step));
  const kept: RecordedStep[] = [];
  const keptItems = new Set<string | undefined>();
  // The kinds that every later item has. Missing while no step follows.
  let shared: readonly string[] | undefined;

  for (const recorded of steps.toReversed()) {
    const { step } = recorded;
    const item = toItemKey(step);
    const isEnd = item !== undefined && isIncomplete(item) && !keptItems.has(item);
    const isNeeded = shared !== undefined && (step.session !== undefined || !shared.includes(step.action.kind));
    if (isEnd && !isNeeded) continue;
    kept.push(isEnd ? { ...recorded, step: { ...step, warnings: [INCOMPLETE, ...step.warnings] } } : recorded);
    if (keptItems.has(item)) continue;

    keptItems.add(item);
    const own: readonly RecordedStep[] = item === undefined ? [] : (byItem.get(item) ?? []);
    // The steps of an incomplete item that come after this one are gone.
    const kinds = own.slice(0, own.indexOf(recorded) + 1).map((each) => each.step.action.kind);
    shared = (shared ?? kinds).filter((kind) => kinds.includes(kind));
  }
  return kept.toReversed();
}
