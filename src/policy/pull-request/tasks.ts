import type { AgentRepository, Pipeline } from '../../contract/run/pipeline.ts';
import { quoteIdForShell } from '../../values/plain-text.ts';

/** A file that Mandate has read on GitHub for an agent. */
interface GivenFile {
  readonly name: string;
  readonly title: string;
  readonly text: string;
  /** Its folder in the agent's clone. */
  readonly folder: string;
}

export const FEEDBACK_FOLDER = '.pr-feedback';
export const ISSUE_FOLDER = '.github-issue';

/** Returns the files of a stage's pull request and issue. */
export function listGivenFiles({ feedback, issue }: AgentRepository = {}): GivenFile[] {
  return [
    ...(feedback?.files ?? []).map((file) => ({ ...file, folder: FEEDBACK_FOLDER })),
    ...(issue?.files ?? []).map((file) => ({ ...file, folder: ISSUE_FOLDER })),
  ];
}

/** Returns the address of the pull request that a pipeline answers. A template may stand for another one in each run. */
export function findAnsweredPull({ stages }: Pick<Pipeline, 'stages'>): string | undefined {
  const urls = stages.map((stage) => (stage.kind === 'agent' ? stage.repository?.feedback?.url : undefined));
  return urls.find((url) => url !== undefined && !url.includes('{{'));
}

/** The refusal of a run is stored, and the open task may be someone else's. */
export function explainTakenPull(url: string): string {
  return `Another task for ${url} is still open. Wait until it has ended.`;
}

export function describeOpenTask(runId: string, url: string): string {
  return `The task ${runId} for ${url} is still open. Follow it with: mandate follow ${quoteIdForShell(runId)}`;
}
