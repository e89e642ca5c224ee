import type { InboxItem } from '../../contract/approval/request.ts';
import type { PauseView } from '../../contract/pause.ts';
import { findHoldingPause, namePaused } from '../../display/request/holding-pause.ts';
import { findAgentNamedInRequest } from './request-summary.ts';

export function describePauseDelayingAction(item: InboxItem, pauses: readonly PauseView[]): string | undefined {
  const pause = findHoldingPause(
    { action: item.action, run: item.runId, agent: findAgentNamedInRequest(item) },
    pauses,
  );
  return pause && namePaused(pause);
}
