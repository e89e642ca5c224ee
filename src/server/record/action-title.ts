import { parseActionWithItsKind } from '../../kinds/table.ts';
import { currentAction } from '../../policy/dispatch/draft-state.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { redactSecrets } from '../../values/secrets.ts';

/** Returns the title in the action's plan, the summary by its kind, or else the requester's title. */
export function actionTitle({ draft, question }: RequestState): string {
  if (draft?.step !== undefined && draft.edited === undefined) return redactSecrets(draft.step.title);
  const action = draft === undefined ? question?.approval.action : currentAction(draft);
  const read = action && parseActionWithItsKind(action, draft?.adjustments);
  if (read?.ok === true) return read.summary;
  return draft?.request.title ?? question?.subject.title ?? action?.kind.replaceAll('_', ' ') ?? '';
}
