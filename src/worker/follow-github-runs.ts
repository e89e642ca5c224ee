import { ActivityExecutionAlreadyStartedError, type Client } from '@temporalio/client';
import { cancelWorkflow } from '../activities/cancel-workflow.ts';
import {
  NO_STATUS_TOKEN,
  readRunStatus,
  STARTED_WITHIN_MS,
  type CommitActivities,
  type CommitDeps,
} from '../integrations/tasks/github/commit-activities.ts';
import { TASK_QUEUES } from '../contract/ids.ts';
import type { CommitStatus } from '../contract/run/commit.ts';
import { runInBackground, type BackgroundTask } from './role-worker.ts';

const LOOK_EVERY_MS = 1_000;
// For workers without a token, which seldom have anything to do, and for work that is still due.
const LOOK_AGAIN_MS = 15_000;

/**
 * Cancels the runs of closed pull requests and earlier commits, and reports statuses that have changed. Only the
 * database is polled, so a waiting run costs no calls of Temporal or GitHub. Several processes can do this.
 */
export function followGithubRuns(
  client: Client,
  { store: { githubRuns, runs }, commitStatus: { token } }: CommitDeps,
  onTrouble: (trouble: unknown) => void,
): BackgroundTask {
  const begunAt = new Map<string, number>();
  const begin = async (key: string, work: () => Promise<void>): Promise<void> => {
    if (begunAt.has(key)) return;
    await work();
    begunAt.set(key, performance.now());
  };
  const cancelRun = async (runId: string): Promise<void> => {
    const run = await runs.get(runId);
    if (run !== undefined) await cancelWorkflow(run.workflowId, client.workflow);
  };
  let hasRetried = false;
  const follow = async (): Promise<void> => {
    for (const [key, atMs] of begunAt) if (performance.now() - atMs > LOOK_AGAIN_MS) begunAt.delete(key);
    for (const { run } of await githubRuns.listOutdated()) await begin(`${run} outdated`, () => cancelRun(run));
    // A new process may have a new token.
    if (!hasRetried) for (const { run } of await githubRuns.listRefused()) await githubRuns.retryRefused(run);
    hasRetried = true;
    const due = await githubRuns.listUnreported(new Date(Date.now() - STARTED_WITHIN_MS).toISOString());
    for (const each of due) {
      const { run, repo, sha, context } = each;
      await begin(`${run} ${each.status}`, async () => {
        if (sha !== null) return token === undefined ? undefined : startSync(client, { repo, sha, context });
        const status = await readRunStatus(each, client.workflow);
        if (status !== undefined) await githubRuns.saveReported(run, status);
      });
    }
    if (token === undefined && due.some(({ sha }) => sha !== null)) throw new Error(NO_STATUS_TOKEN);
  };
  return runInBackground(follow, onTrouble, token === undefined ? LOOK_AGAIN_MS : LOOK_EVERY_MS);
}

async function startSync(client: Client, status: CommitStatus): Promise<void> {
  try {
    await client.activity.typed<CommitActivities>().start('syncCommitStatus', {
      // One writer for each status, so that no state overtakes a later one.
      id: `commit/${status.repo}/${status.sha}/${status.context}`,
      args: [status],
      taskQueue: TASK_QUEUES.worker,
      startToCloseTimeout: '2 minutes',
      retry: { initialInterval: '1 second', maximumInterval: '2 minutes' },
    });
  } catch (error) {
    if (!(error instanceof ActivityExecutionAlreadyStartedError)) throw error;
  }
}
