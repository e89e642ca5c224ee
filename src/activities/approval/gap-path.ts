import { describeGap, explainGap, warnApprovers } from '../../policy/dispatch/gap.ts';
import type { Store } from '../../store/open.ts';
import type { ApprovalPath } from './request-deps.ts';

/** Returns the path that `choose` finds. During a gap, people must decide, and are told of it. */
export async function askAboutGap(
  { gaps }: Pick<Store, 'gaps'>,
  choose: (mustAsk: boolean) => Promise<ApprovalPath>,
): Promise<ApprovalPath> {
  const gap = await gaps.get();
  const path = await choose(gap !== undefined);
  if (gap === undefined) return path;
  if (path.kind === 'refused')
    return { ...path, reason: `${path.reason} (${describeGap(gap)}, so each action needs an approval.)` };
  if (path.kind !== 'asked') return path;
  const cause = { code: 'gap', text: explainGap(gap), from: gap.from, until: gap.until } as const;
  return { ...path, question: { ...warnApprovers(path.question, cause), gapUntil: gap.until } };
}
