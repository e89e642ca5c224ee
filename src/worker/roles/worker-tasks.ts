import { recordUnstartedAgents } from '../../activities/agent/unstarted-agents.ts';
import { recordStalls } from '../../activities/agent/workflow/stalls.ts';
import { watchEndedHolds } from '../../activities/order/release-held.ts';
import { describeLoadedKinds } from '../../config/warnings.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { attendCalls } from '../../integrations/calls/report.ts';
import { followGithubRuns } from '../follow-github-runs.ts';
import { createSilenceWatch, LOOKS } from '../orphaned-activities.ts';
import { listenForAnswers } from '../channels.ts';
import { watchExecutors } from '../executor-watch.ts';
import { runInBackground, type BackgroundTask } from '../role-worker.ts';
import { startEndingOrphanedWork } from '../orphan-sweep.ts';
import { createNotificationSweep } from '../start-notifications.ts';
import { hasOwnKinds, watchRulesWarnings } from '../start-warnings.ts';
import { pruneHourly } from '../retention/hourly.ts';
import { createApprovalRulesCheck } from '../approval-rules-check.ts';
import { watchWarnings } from '../warning-watch.ts';
import { createWarningLogger, pruneFiles, stopAllOnLedgerLoss, type SharedDeps } from './common.ts';
import type { RoleOptions } from './role-options.ts';
import type { WorkerActionRules } from '../../rules/action-rules.ts';
import type { Channels } from '../../notifications/channels.ts';
import { hasModels } from '../required-settings.ts';

type WorkerDeps = SharedDeps & { readonly channels: Channels };

const TELL_EVERY_MS = 1_000;
const ATTEND_CALLS_EVERY_MS = 5_000;
const CHECK_RULES_EVERY_MS = 2_000;
const CHECK_PIPELINES_EVERY_MS = 1_000;
const CHECK_EXECUTORS_EVERY_MS = 15_000;
const CHECK_HOLDS_EVERY_MS = 1_000;
const CHECK_STALLS_EVERY_MS = 2_000;
const CHECK_WARNINGS_EVERY_MS = 15_000;

/** Starts the periodic work of the role `worker`. */
export function startWorkerTasks(
  options: RoleOptions,
  deps: WorkerDeps,
  ownRules: WorkerActionRules,
): BackgroundTask[] {
  const { config, store, client, pipelines } = options;
  const { channels, limits } = deps;
  const checkWarnings = watchWarnings(store, limits);
  return [
    stopAllOnLedgerLoss(options),
    runInBackground(
      () => checkWarnings(Date.now()),
      createWarningLogger('cannot check limits and pauses; retrying'),
      CHECK_WARNINGS_EVERY_MS,
    ),
    runInBackground(
      () => store.unusedApprovals.notifyOfExpired(Date.now()),
      createWarningLogger('cannot check for expired approvals; retrying'),
      CHECK_WARNINGS_EVERY_MS,
    ),
    pruneHourly('rows', store, config, createWarningLogger('cannot prune the database; retrying in an hour')),
    // Otherwise, the role `agents` does this.
    ...(config.mode.hostsAgents ? [] : [pruneFiles(options)]),
    followGithubRuns(client, deps, createWarningLogger('cannot track runs started by GitHub events; retrying')),
    listenForAnswers({
      client,
      store,
      channels,
      onTrouble: createWarningLogger('cannot read replies from a channel; retrying'),
    }),
    startEndingOrphanedWork({
      workflows: client.workflow,
      store,
      limits,
      onTrouble: createWarningLogger('cannot clean up after a closed workflow; retrying'),
    }),
    runInBackground(
      () => attendCalls({ ...deps, client }),
      createWarningLogger('cannot check for tool calls without a report; retrying'),
      ATTEND_CALLS_EVERY_MS,
    ),
    runInBackground(
      createApprovalRulesCheck(client, deps),
      createWarningLogger('cannot compare open requests with the approval rules; retrying'),
      CHECK_RULES_EVERY_MS,
    ),
    runInBackground(
      async () => (ownRules.kinds.length + config.kinds.length === 0 ? undefined : ownRules.announce()),
      createWarningLogger('cannot store the rules for actions; retrying'),
      CHECK_RULES_EVERY_MS,
    ),
    ...sayRulesWarnings(options),
    runInBackground(
      () => pipelines.refresh(),
      createWarningLogger('cannot store a changed pipeline; retrying'),
      CHECK_PIPELINES_EVERY_MS,
    ),
    runInBackground(
      createSilenceWatch(client, store, (unstarted) => recordUnstartedAgents(unstarted, store)),
      createWarningLogger('cannot check agent heartbeats; retrying'),
      (config.heartbeatSeconds * 1_000) / LOOKS,
    ),
    runInBackground(
      async (stopping) => {
        if (config.agentWorkflows.length > 0 || hasModels(config)) await recordStalls(client.workflow, store, stopping);
      },
      createWarningLogger("cannot check on agents' workflows; retrying"),
      CHECK_STALLS_EVERY_MS,
    ),
    runInBackground(
      watchEndedHolds(store, client.workflow),
      createWarningLogger('cannot continue work after a pause; retrying'),
      CHECK_HOLDS_EVERY_MS,
    ),
    runInBackground(
      watchExecutors({ store }),
      createWarningLogger('cannot check whether an executor is running; retrying'),
      CHECK_EXECUTORS_EVERY_MS,
    ),
    runInBackground(
      createNotificationSweep({ client, notifications: store.notifications }),
      createWarningLogger('cannot send pending notifications; retrying'),
      TELL_EVERY_MS,
    ),
  ];
}

function sayRulesWarnings({ config, store, say }: RoleOptions): BackgroundTask[] {
  const kinds = describeLoadedKinds(config);
  if (!hasOwnKinds(kinds) || say === undefined) return [];
  const listNew = watchRulesWarnings(config, store, kinds);
  const check = async (): Promise<void> => {
    for (const warning of await listNew()) say(`Warning: ${escapeControls(warning)}`);
  };
  return [runInBackground(check, createWarningLogger('cannot check the rules; retrying'), CHECK_RULES_EVERY_MS)];
}
