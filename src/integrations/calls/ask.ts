import { citeBudget, describeUses } from '../../judge/budget.ts';
import type { CallState } from '../../policy/call/call-state.ts';
import type { DraftLifecycle } from '../../policy/dispatch/draft-lifecycle.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import { toCallState, type Call } from './call.ts';
import { buildCallUpdate, saveUpdate, type Changed } from './change.ts';
import type { CallDeps } from './deps.ts';
import { listFactRecords } from './log.ts';
import { findBudget, type Ruling } from './ruling.ts';
import { saveForPollers } from './save-later.ts';
import { notifyWorkflow } from './workflow.ts';

interface Asking {
  readonly action: StoredCall;
  readonly ruling: Ruling;
  /** Default: the budget or the standing approval is used up. */
  readonly reason?: string | undefined;
  /** The budget that is used up. Default: one of those of the ruling. */
  readonly exceeded?: string | undefined;
}

/** Passes an action to people that a line or a standing approval no longer covers. A worker opens the request. */
export async function passToPeople(call: Call, asking: Asking, deps: CallDeps): Promise<Changed> {
  const { action, ruling } = asking;
  const update = buildCallUpdate(action.state, (draft) => reopen(draft, call, asking));
  update.changes.judged.push(...listFactRecords(action.state.requestId, call, ruling));
  const reopened = await saveUpdate(action, deps.store, { ...update, saveRelated: saveForPollers(call, update.state) });
  return notifyWorkflow(deps.client, reopened);
}

export function reopen(draft: DraftLifecycle, call: Call, asking: Asking): Partial<CallState> {
  const { action, ruling, reason } = asking;
  const budget = reason === undefined ? findBudget(action.state, ruling) : undefined;
  const exceeded = budget && citeBudget(asking.exceeded ?? describeUses(budget));
  draft.reopenUncoveredDraft(reason ?? exceeded?.because ?? 'its standing approval has ended');
  return { ...toCallState(call, ruling), ...exceeded };
}
