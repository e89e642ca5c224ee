import { readExactPlan, selectTicked, type PlanStep } from '../../contract/agent/exact-plan.ts';
import { redactSecrets } from '../../values/secrets.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';
import { toOneLine } from '../agent/questions.ts';
import type { RequestState } from '../approval/request-state.ts';
import { getAppliedEdits, type ApprovalState } from '../approval/state.ts';
import { describeVote } from '../review/requested-changes.ts';
import { extendSkip } from './items.ts';

// Each unticked step carries a copy.
const MAX_COMMENT = 300;

/** Returns the digests of the actions that an approved plan leaves out. They count as rejected. */
export function listUntickedDigests({ status, action }: Pick<ApprovalState, 'status' | 'action'>): string[] {
  const plan = status === 'approved' ? readExactPlan(action) : undefined;
  if (plan === undefined) return [];
  const digests = plan.steps.map(({ digest }) => digest);
  // In "restart, migrate, restart", one restart may stay.
  const ticked = new Set(selectTicked(digests, plan.skip));
  return [...new Set(digests)].filter((digest) => !ticked.has(digest));
}

/** A version of a plan is known by its stage and its number. */
interface PlanPlace {
  readonly run: string;
  readonly stage: string;
  readonly number: number;
}

type Unticked = NonNullable<PlanStep['unticked']>;

/**
 * Marks the steps of a revision that an approver unticked in a version that was sent back. `rejected` has the run's
 * rejected requests, newest first.
 */
export function markUnticked<Listed extends { readonly step: PlanStep }>(
  listed: readonly Listed[],
  rejected: readonly RequestState[],
  place: PlanPlace,
): Listed[] {
  const known = new Map<string, Unticked | undefined>();
  for (const { question } of rejected.toReversed())
    for (const [name, unticked] of question === undefined ? [] : listUnticks(question.approval, place))
      known.set(name, unticked);

  const names = nameOccurrences(listed.map(({ step }) => step.digest));
  return listed.map((each, index) => {
    // A list that returns from a recheck still has the marks of the steps that were ticked again.
    const { unticked: _outdated, ...step } = each.step;
    const unticked = known.get(names[index] ?? '');
    if (unticked === undefined) return { ...each, step };
    const { resembles: _resembles, change: _change, was: _was, ...same } = step;
    return { ...each, step: { ...same, unticked } };
  });
}

/** Returns the steps that start unticked in a plan's request. */
export function listKeptUnticks(steps: readonly PlanStep[]): number[] {
  const numbers = steps.flatMap(({ unticked }, index) => (unticked === undefined ? [] : index + 1));
  return extendSkip(steps, numbers);
}

/** Returns who has unticked each step of a version. A ticked step has nobody, which overrules an earlier version. */
function listUnticks(approval: ApprovalState, place: PlanPlace): [string, Unticked | undefined][] {
  const { action } = approval;
  const plan = readExactPlan(action);
  const isVersion = action.target['run'] === place.run && action.target['stage'] === place.stage;
  if (plan === undefined || !isVersion || (plan.number ?? 1) !== place.number) return [];

  const authors = mapUntickAuthors(plan.steps, approval);
  // The model may list a corrected step with either version of its values.
  const versions = [
    plan.steps.map(({ digest }) => digest),
    plan.steps.map((step) => step.correctedFrom ?? step.digest),
  ];
  return versions.flatMap((digests) =>
    nameOccurrences(digests).map((name, index): [string, Unticked | undefined] => [name, authors.get(index + 1)]),
  );
}

/** Returns who has unticked each step that a request now leaves out, by its number. */
export function mapUntickAuthors(
  steps: readonly PlanStep[],
  { accepted }: Pick<ApprovalState, 'accepted'>,
): Map<number, Unticked | undefined> {
  let authors = new Map(listKeptUnticks(steps).map((number) => [number, steps[number - 1]?.unticked]));
  for (const each of accepted) {
    const skip = getAppliedEdits(each)?.['skip'];
    if (!Array.isArray(skip)) continue;
    const author = toUnticked(each.decision);
    const before = authors;
    authors = new Map(skip.map(Number).map((number) => [number, before.has(number) ? before.get(number) : author]));
  }
  return authors;
}

function toUnticked(decision: ApprovalState['accepted'][number]['decision']): Unticked {
  const words = toOneLine(redactSecrets(describeVote(decision).reason ?? '')).trim();
  return { by: decision.by, ...(words !== '' && { comment: truncateWithEllipsis(words, MAX_COMMENT) }) };
}

/** In "restart, migrate, restart", only one of the restarts may be unticked. */
function nameOccurrences(digests: readonly string[]): string[] {
  const counts = new Map<string, number>();
  return digests.map((digest) => {
    counts.set(digest, (counts.get(digest) ?? 0) + 1);
    return `${digest} ${counts.get(digest)}`;
  });
}
