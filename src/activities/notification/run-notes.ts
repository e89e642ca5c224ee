import { isDecisionNeeded, type Delivery, type Notification } from '../../contract/notification.ts';
import type { Store } from '../../store/open.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { listMessageNotices } from '../approval/display-run.ts';
import { readRunContext } from '../approval/run-context.ts';

/** Returns what the messages of a notification say about its run. */
export async function readRunNotes(
  { class: type, run, subject }: Notification,
  store: Pick<Store, 'agents' | 'ledger' | 'requests' | 'runs' | 'standingApprovals'>,
): Promise<Pick<Delivery, 'runTitle' | 'runNotices'>> {
  const record = await store.runs.get(run);
  if (record === undefined) return {};
  const request = isDecisionNeeded(type) ? await store.requests.get(subject) : undefined;
  const context = request && (await readRunContext(request.state, store));
  return omitUndefined({ runTitle: record.label?.title, runNotices: context && listMessageNotices(context) });
}
