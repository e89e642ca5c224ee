import { ApplicationFailure, Context, log } from '@temporalio/activity';
import { WorkflowNotFoundError, type WorkflowClient } from '@temporalio/client';
import { runWorkflowId } from '../../../contract/ids.ts';
import { CommitStatus, RunCommit } from '../../../contract/run/commit.ts';
import type { RunStatus } from '../../../contract/run/run.ts';
import { errorMessage, truncate } from '../../../contract/text.ts';
import { parseExternalInput } from '../../../failures.ts';
import type { Store } from '../../../store/open.ts';
import type { GithubRun } from '../../../store/run/github-runs.ts';
import { requireCertainRefusal } from '../../../kinds/refusal.ts';
import { createProviderApi } from '../../../lib/http/api.ts';
import { isWorkflowOpen } from '../../../lib/workflow-status.ts';

export interface CommitActivities {
  /** Makes a commit status show the state of its newest run. Only one may run at a time for each status. */
  syncCommitStatus(input: unknown): Promise<void>;
  /** Takes over the run of an activity that an earlier version started. */
  reportCommit(input: unknown): Promise<void>;
}

export interface CommitDeps {
  readonly store: Pick<Store, 'githubRuns' | 'runs'>;
  /** The GitHub API, and a token that may write commit statuses. */
  readonly commitStatus: { readonly url: string; readonly token: string | undefined };
}

export const NO_STATUS_TOKEN = 'Cannot report commit statuses. Set MANDATE_GITHUB_STATUS_TOKEN for the worker role.';

/** The time that the server may take to start a run after it has saved it. */
export const STARTED_WITHIN_MS = 60_000;

// GitHub ends a request after ten seconds, so a request without an answer cannot overtake the next one.
const ANSWERED_WITHIN_MS = 30_000;
const MAX_DESCRIPTION = 140;

const STATES: Readonly<Record<RunStatus, 'pending' | 'success' | 'failure' | 'error'>> = {
  running: 'pending',
  paused: 'pending',
  completed: 'success',
  rejected: 'failure',
  failed: 'failure',
  revoked: 'error',
  cancelled: 'error',
};

export function createCommitStatusActivities({ store, commitStatus }: CommitDeps): CommitActivities {
  const { githubRuns } = store;
  return {
    async syncCommitStatus(input) {
      const commit = parseExternalInput(CommitStatus, input, 'A commit status');
      const workflows = Context.current().client.workflow;
      // The run may change while GitHub answers.
      for (let hasSent = true; hasSent;) {
        hasSent = false;
        let isNewest = true;
        const runs = await githubRuns.listForStatus(commit);
        // A closed pull request does not decide the status of another one with the same commit.
        const outdated = runs.filter(({ status, cancelReason }) => status === 'cancelled' && cancelReason !== null);
        const isOverwritten = outdated.some(({ reported }) => reported !== 'cancelled');
        for (const run of [...runs.filter((each) => !outdated.includes(each)), ...outdated]) {
          const status = await readRunStatus(run, workflows);
          if (status === undefined) continue;
          const mustSend = isNewest && status !== null && (status !== run.reported || isOverwritten);
          const refusal = mustSend ? await sendStatus(commit, run, status, commitStatus) : undefined;
          if (status === null || status !== run.reported) await githubRuns.saveReported(run.run, status, refusal);
          hasSent ||= mustSend;
          isNewest &&= status === null;
        }
      }
    },

    async reportCommit(input) {
      const { runId: run, repo, sha, context, link } = parseExternalInput(RunCommit, input, 'A commit status');
      if ((await githubRuns.get(run)) !== undefined) return;
      const page = link?.replace(/\/runs\/[^/]+$/, '') ?? null;
      const createdAt = (await store.runs.get(run))?.startedAt ?? new Date().toISOString();
      await githubRuns.add({ run, repo, sha, context, page, createdAt, subject: null, authors: [] });
    },
  };
}

/**
 * Returns null if a run never started, and undefined if it may still start. A refused run has no record, so the status
 * of its workflow counts.
 */
export async function readRunStatus(run: GithubRun, workflows: WorkflowClient): Promise<RunStatus | null | undefined> {
  if (run.status !== null) return run.status;
  if (Date.now() - Date.parse(run.createdAt) < STARTED_WITHIN_MS) return undefined;
  try {
    const { status } = await workflows.getHandle(runWorkflowId(run.run)).describe();
    if (status.name === 'COMPLETED') return undefined;
    return isWorkflowOpen(status.name) ? 'running' : 'failed';
  } catch (error) {
    if (error instanceof WorkflowNotFoundError) return null;
    throw error;
  }
}

/** Returns GitHub's refusal, if any. Throws if a retry can help. */
async function sendStatus(
  { repo, sha, context }: CommitStatus,
  { run, page, cancelReason }: GithubRun,
  status: RunStatus,
  { url, token }: CommitDeps['commitStatus'],
): Promise<string | undefined> {
  if (token === undefined) throw createRetryError(NO_STATUS_TOKEN);
  const subject = `The status of commit ${sha} in ${repo}`;
  const why = status === 'cancelled' && cancelReason !== null ? ` ${cancelReason}` : '';
  const description = truncate(`The run is ${status}.${why}`, MAX_DESCRIPTION);
  const link = page === null ? {} : { target_url: `${page}/runs/${encodeURIComponent(run)}` };
  const answer = await createProviderApi({ url, token })
    .request(`/repos/${repo}/statuses/${sha}`, {
      method: 'POST',
      body: { state: STATES[status], context, description, ...link },
      signal: AbortSignal.timeout(ANSWERED_WITHIN_MS),
    })
    .catch((error: unknown) => {
      throw createRetryError(`${subject} got no answer: ${errorMessage(error)}. Mandate will retry.`);
    });
  if (answer.status >= 200 && answer.status < 300) return undefined;
  const said = `${answer.status} ${answer.said}`;
  const refused = [403, 429].includes(answer.status) ? requireCertainRefusal(subject, answer) : undefined;
  const holdSeconds = refused !== undefined && 'failed' in refused ? refused.holdSeconds : undefined;
  if (holdSeconds !== undefined || answer.status >= 500 || [408, 409].includes(answer.status))
    throw createRetryError(`${subject} was not accepted: ${said}. Mandate will retry.`, holdSeconds);
  const advice = [401, 403, 404].includes(answer.status)
    ? `Give MANDATE_GITHUB_STATUS_TOKEN the permission "Commit statuses: write" for ${repo}, then restart the worker.`
    : 'Push a new commit, or redeliver the event on GitHub.';
  const refusal = `${subject} was refused: ${said}. ${advice}`;
  log.error(refusal, { runId: run });
  return refusal;
}

function createRetryError(message: string, seconds?: number): ApplicationFailure {
  const delay = seconds === undefined ? {} : { nextRetryDelay: seconds * 1_000 };
  return ApplicationFailure.create({ type: 'NotReported', message, ...delay });
}
