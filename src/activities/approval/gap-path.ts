import type { Gap } from '../../contract/global-stop.ts';
import { describeGap, explainGap, warnApprovers } from '../../policy/dispatch/gap.ts';
import type { Store } from '../../store/open.ts';
import type { Caution } from './caution.ts';
import type { ApprovalPath } from './request-deps.ts';

/** During a gap, people must decide, and are told of it. */
export async function readGapCaution({ gaps }: Pick<Store, 'gaps'>): Promise<Caution> {
  const gap = await gaps.get();
  return { mustAsk: gap !== undefined, explain: (path) => (gap === undefined ? path : addGapWarning(path, gap)) };
}

function addGapWarning(path: ApprovalPath, gap: Gap): ApprovalPath {
  if (path.kind === 'refused')
    return { ...path, reason: `${path.reason} (${describeGap(gap)}, so each action needs an approval.)` };
  if (path.kind !== 'asked') return path;
  const cause = { code: 'gap', text: explainGap(gap), from: gap.from, until: gap.until } as const;
  return { ...path, question: { ...warnApprovers(path.question, cause), gapUntil: gap.until } };
}
