import type { ApprovalPath } from './request-deps.ts';

/** Something that approvers have to know about an action, such as that it may be a duplicate. */
export interface Caution {
  /** Whether the action needs a request for this reason alone. */
  readonly mustAsk: boolean;
  /** Adds a warning to a request, or the cause to a refusal. */
  explain(path: ApprovalPath): ApprovalPath | Promise<ApprovalPath>;
}

export type ChoosePath = (mustAsk: boolean) => Promise<ApprovalPath>;

/** Returns the path that `choose` finds, with the warnings. The last caution's is shown first. */
export async function chooseWithCautions(cautions: readonly Caution[], choose: ChoosePath): Promise<ApprovalPath> {
  let path = await choose(cautions.some(({ mustAsk }) => mustAsk));
  for (const caution of cautions) path = await caution.explain(path);
  return path;
}
