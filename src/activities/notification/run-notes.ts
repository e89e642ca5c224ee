import { isDecisionNeeded, type Delivery, type Notification } from '../../contract/notification.ts';
import type { Store } from '../../store/open.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { listRunNotices } from '../approval/display-run.ts';
import { readRunContext } from '../approval/run-context.ts';

/** Returns what the messages of a notification say about its run. */
export async function readRunNotes(
  { class: type, run, subject }: Notification,
  store: Pick<Store, 'agents' | 'ledger' | 'requests' | 'runs' | 'standingApprovals'>,
): Promise<Pick<Delivery, 'runTitle' | 'runNotices'>> {
  const runState = await store.runs.getState(run);
  if (runState === undefined) return {};
  const request = isDecisionNeeded(type) ? await store.requests.get(subject) : undefined;
  const runNotices = request && listRunNotices(await readRunContext(request.state, store));
  return omitUndefined({ runTitle: runState.title, runNotices });
}
