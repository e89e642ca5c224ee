import path from 'node:path';
import { MandateError } from '../client/error.ts';
import type { GithubEvent } from '../contract/github-events.ts';
import { runWorkflowId } from '../contract/ids.ts';
import type { JsonObject } from '../contract/json.ts';
import { readEventPipeline } from '../pipeline/event-pipeline.ts';
import { findCommit, listLogins, readSubject, type EventPayload } from '../policy/github/event.ts';
import { renderEventInputs } from '../policy/github/inputs.ts';
import { GITHUB_ISSUER, toGithubName } from '../contract/github-login.ts';
import type { Store } from '../store/open.ts';
import type { GithubEvents } from './signed-requests.ts';

export interface EventDeps extends GithubEvents {
  readonly store: Store;
  /** The public address of the page. */
  readonly page: string | undefined;
}

/** Starts the run of a rule for an event, once. Returns the reason instead if a later event has made it outdated. */
export async function startEventRun(
  runId: string,
  rule: GithubEvent,
  event: EventPayload,
  { store, mandate, page, config }: EventDeps,
): Promise<string | undefined> {
  if ((await store.runs.get(runId)) !== undefined) {
    await store.githubRuns.retryRefused(runId);
    return undefined;
  }
  const pipeline = await readEventPipeline(rule, config, await store.accessSettings.listEventPipelines());
  const inputs = renderEventInputs(rule.inputs, pipeline, event as unknown as JsonObject);
  const subject = readSubject(event);
  const outdated = await store.githubRuns.add({
    run: runId,
    repo: event.repository.full_name,
    // A run about a subject that is already closed, such as a deployment after a merge, does not end with it.
    subject: rule.cancelOutdated && subject?.isClosed === false ? subject.id : null,
    sha: findCommit(event) ?? null,
    context: `mandate/${pipeline.name}`,
    page: page ?? null,
    authors: listLogins(event),
    createdAt: new Date().toISOString(),
  });
  if (outdated !== undefined) return outdated;

  const { login } = event.sender;
  const person = await store.identities.findPerson({ issuer: GITHUB_ISSUER, subject: login.toLowerCase() });
  const requester = person ?? toGithubName(login);
  const request = { pipeline, inputs, requester, baseDirectory: path.dirname(path.resolve(rule.run)) };
  // GitHub's signature proves the requester.
  await store.requesters.saveRequester({ workflowId: runWorkflowId(runId), request, person: requester });
  try {
    await mandate.start(request, { runId });
  } catch (error) {
    const isUnlinked =
      error instanceof MandateError &&
      error.faults.some(({ unknownApprovers }) => unknownApprovers?.includes(requester));
    if (!isUnlinked) throw error;
    const message = `The pipeline needs approval from ${requester}, who isn't linked to a Mandate account. Choose other approvers, or run: mandate people link ID ${login} --github`;
    throw new MandateError(error.type, message, { cause: error });
  }
  return undefined;
}
