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
    return failureWithFix(
      "GitHub events are refused, because their signatures can't be verified",
      "set MANDATE_GITHUB_EVENTS_SECRET to the webhook's secret",
    );
  const { url, token } = config.commitStatus;
  const todo = 'set MANDATE_GITHUB_STATUS_TOKEN to a token with the permission "Commit statuses: write"';
  if (token === undefined) return warningWithFix("runs can't set commit statuses", todo);
  // Needs no permission, and does not count towards the limit.
  const { status, said } = await createProviderApi({ url, token }).request('/rate_limit', {
    signal: AbortSignal.timeout(ANSWERED_WITHIN_MS),
  });
  if (status === 401) return failureWithFix(`GitHub rejected the token: ${said}`, todo);
  const [refused] = (await withOptionalStore(config, ({ githubRuns }) => githubRuns.listRefused())) ?? [];
  if (refused !== undefined) return warningWithFix(`can't report run ${refused.run} to GitHub`, refused.refusal ?? '');
  return passedCheck(`events start runs that set these commit statuses: ${[...names].join(', ')}`);
}
