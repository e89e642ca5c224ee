import { MandateError } from '../../client/error.ts';
import { isNoServerConfigured, readConfig } from '../../config/config.ts';
import type { PullRequestTasks } from '../../contract/run/pull-request-tasks.ts';
import { escapeControls, quoteIdForShell } from '../../values/plain-text.ts';
import { describeOpenTask } from '../../policy/pull-request/tasks.ts';
import { withOptionalStore } from '../access/store.ts';
import { CommandError } from '../errors.ts';
import { printAnswer } from '../output.ts';

/** The command that has found another task for its pull request. */
interface Request {
  readonly url: string;
  /** Whether the user has added words, which the other task does not get. */
  readonly hasText: boolean;
  readonly json: boolean;
}

/** Asks the Mandate that would run the task about a pull request's earlier tasks. Starts no server. */
export async function fetchPullRequestTasks(url: string): Promise<PullRequestTasks> {
  if (isNoServerConfigured(process.env)) {
    const config = readConfig(process.env);
    const tasks = await withOptionalStore(config, ({ runs }) => runs.readPullRequestTasks(url), { mayMigrate: true });
    return tasks ?? { seen: [] };
  }
  // Slow to load, and only necessary for another server.
  const { withReader } = await import('../access/reader.ts');
  return withReader((reader) => reader.pullRequestTasks(url));
}

/** Names the open task. That is no error for cron, but it is one if the user's words would be lost. */
export function reportOpenTask(runId: string, { url, hasText, json }: Request): void {
  const message = describeOpenTask(runId, url);
  if (!hasText) return printAnswer(json, { pullRequest: url, openRun: runId }, () => escapeControls(message));
  throw new CommandError('PullRequest', message, {
    hint: `Wait for that task to finish, or cancel it: mandate cancel ${quoteIdForShell(runId)}`,
  });
}

/** Names the task that another command has started at the same moment, if that is why a run was refused. */
export async function explainRefusedTask(error: unknown, runId: string, request: Request): Promise<void> {
  const isRefused = error instanceof MandateError && ['InvalidInput', 'RunFailed'].includes(error.type);
  const other = isRefused ? (await fetchPullRequestTasks(request.url)).openRun : undefined;
  if (other === undefined || other === runId) throw error;
  reportOpenTask(other, request);
}
