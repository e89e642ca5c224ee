import { parseOrder, RunOrder } from '../../contract/run/order.ts';
import type { RunMessage } from '../../contract/run/run-progress.ts';
import { toSentSignal } from '../../policy/approval/objecting-signal.ts';
import type { Store } from '../../store/open.ts';
import { findObjectors } from '../approval/find-objectors.ts';
import { saveRunObjections } from '../approval/objections.ts';
import type { VerifyDeps } from '../approval/verify-decision.ts';

/** Saves the objections among malformed order signals. An approver whose `cancel` is refused gets no answer either. */
export async function saveOrderObjections(
  messages: readonly RunMessage[],
  run: string,
  deps: VerifyDeps & { readonly store: Store },
): Promise<void> {
  const finding = messages
    .filter(isMalformedSignal)
    .map((message) => findObjectors(toSentSignal(message), { arrivedAtMs: message.atMs, requestIds: [], run }, deps));
  await saveRunObjections(run, (await Promise.all(finding)).flat(), deps.store);
}

function isMalformedSignal({ kind, payload }: RunMessage): boolean {
  const { data: order } = RunOrder.safeParse(kind);
  return order !== undefined && !parseOrder(payload, order).ok;
}
