import { TOOL_CALL } from '../../contract/call/call.ts';
import { isDecisionNeeded, type Delivery, type Notification } from '../../contract/notification.ts';
import type { Store } from '../../store/open.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { listMessageNotices } from '../approval/display-run.ts';
import { readRunContext } from '../approval/run-context.ts';
import { findActionTitle } from '../run/action-titles.ts';

/** Returns what the messages of a notification say about its run and its action. */
export async function readRunNotes(
  { class: type, run, subject, details }: Notification,
  store: Pick<Store, 'agents' | 'ledger' | 'requests' | 'runs' | 'standingApprovals'>,
): Promise<Pick<Delivery, 'runTitle' | 'hasOneStage' | 'runNotices' | 'actionTitle'>> {
  const isAboutAction = (type === 'effect_refused' || type === 'effect_unknown') && details['kind'] !== TOOL_CALL;
  const action = isAboutAction ? await store.requests.get(subject) : undefined;
  const actionTitle = action && findActionTitle(action.state);
  const record = await store.runs.get(run);
  if (record === undefined) return omitUndefined({ actionTitle });
  const request = isDecisionNeeded(type) ? await store.requests.get(subject) : undefined;
  const context = request && (await readRunContext(request.state, store));
  return omitUndefined({
    actionTitle,
    runTitle: record.label?.title,
    hasOneStage: record.stages.length === 1 || undefined,
    runNotices: context && listMessageNotices(context),
  });
}
