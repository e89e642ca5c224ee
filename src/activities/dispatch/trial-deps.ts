import { createChannels } from '../../notifications/channels.ts';
import { createEmptyChanges, type ActionRequest } from '../../policy/approval/request-state.ts';
import type { TierRules } from '../../policy/agent/tier.ts';
import { DraftLifecycle } from '../../policy/dispatch/draft-lifecycle.ts';
import { createCaller } from '../../store/approval/create-caller.ts';
import type { Store } from '../../store/open.ts';
import { applyApprovalPath } from '../approval/approval-path.ts';
import type { RightsDeps } from '../approval/current-rights.ts';
import type { ApprovalPath, RequestDeps } from '../approval/request-deps.ts';
import type { FounderKeys } from './founder-keys.ts';

/** The settings of a server, from which a trial also takes those of workers and executors. */
export interface TrialSettings extends Omit<RightsDeps, 'store'>, Pick<RequestDeps, 'limits'> {
  readonly tierRules: TierRules;
  readonly founderKeys?: FounderKeys | undefined;
}

export type TrialDeps = RequestDeps & TrialSettings;

/**
 * Runs work whose writes are all rolled back. If `viewer` is the store of someone who doesn't see everything, the work
 * finds no budgets, because they add up everyone's calls, and only the standing approvals that the person may see.
 */
export async function rehearseFor<Result>(
  viewer: Store,
  settings: TrialSettings,
  work: (deps: TrialDeps) => Promise<Result>,
): Promise<Result> {
  const liveAt = new Date().toISOString();
  const visible = viewer.visibility && (await viewer.standingApprovals.list({ liveAt }));
  const hide = (store: Store): Store =>
    visible === undefined
      ? store
      : {
          ...store,
          budgets: { ...store.budgets, toCharges: async () => [] },
          standingApprovals: { ...store.standingApprovals, list: async () => visible },
        };
  // Only workers know the real channels.
  const channels = createChannels({ webhooks: [], defaults: ['log'], approvals: { notify: [], requireChannels: {} } });
  const { standingApprovers, operators } = settings;
  return viewer.rehearse((store) => work({ ...settings, standingApprovers, operators, channels, store: hide(store) }));
}

/** Saves how an action is approved, as a worker does when it opens the request. */
export async function savePath(state: ActionRequest, path: ApprovalPath, store: Store): Promise<void> {
  const changes = createEmptyChanges();
  const opened = applyApprovalPath(state, new DraftLifecycle(state.draft, changes), path, changes, Date.now());
  const caller = { ...createCaller(state.requestId), execution: '', given: '' };
  await store.requests.upsertRequest(caller, () => ({ state: opened, changes, createCallerAnswer: () => null }));
}
