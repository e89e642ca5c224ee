import { parseActionWithItsKind } from '../../kinds/table.ts';
import { currentAction } from '../../policy/dispatch/draft-state.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';

/** Returns the summary by the action's kind, or else the requester's title. */
export function actionTitle({ draft, question }: RequestState): string {
  const action = draft === undefined ? question?.approval.action : currentAction(draft);
  const read = action && parseActionWithItsKind(action, draft?.adjustments);
  if (read?.ok === true) return read.summary;
  return draft?.request.title ?? question?.subject.title ?? action?.kind.replaceAll('_', ' ') ?? '';
}
