import { createProviderApi } from '../../lib/http/api.ts';
import type { Config } from '../../config/config.ts';
import { readEventPipeline } from '../../pipeline/event-pipeline.ts';
import { withOptionalStore } from '../access/store.ts';
import { failureWithFix, passedCheck, warningWithFix, type CheckOutcome } from './diagnosis.ts';

const ANSWERED_WITHIN_MS = 10_000;

export function usesGithubEvents({ events }: Config): boolean {
  return events.github.length > 0;
}

/** Checks the way from an event to a commit status, and names the statuses that a branch can require. */
export async function checkGithubEvents(config: Config): Promise<CheckOutcome> {
  const names = new Set<string>();
  for (const rule of config.events.github) names.add(`mandate/${(await readEventPipeline(rule, config)).name}`);
  if (config.events.githubSecret === undefined)
    return failureWithFix('events are refused', "set MANDATE_GITHUB_EVENTS_SECRET to the web hook's secret");
  const { url, token } = config.commitStatus;
  const todo = 'set MANDATE_GITHUB_STATUS_TOKEN to a token with the permission "Commit statuses: write"';
  if (token === undefined) return warningWithFix('runs report no commit statuses', todo);
  // Needs no permission, and does not count towards the limit.
  const { status, said } = await createProviderApi({ url, token }).request('/rate_limit', {
    signal: AbortSignal.timeout(ANSWERED_WITHIN_MS),
  });
  if (status === 401) return failureWithFix(`GitHub refuses the token: ${said}`, todo);
  const [refused] = (await withOptionalStore(config, ({ githubRuns }) => githubRuns.listRefused())) ?? [];
  if (refused !== undefined) return warningWithFix(`run ${refused.run} is not reported`, refused.refusal ?? '');
  return passedCheck(`events start runs with the statuses ${[...names].join(', ')}`);
}
