import { createHmac } from 'node:crypto';
import path from 'node:path';
import { ActivityExecutionAlreadyStartedError } from '@temporalio/client';
import type { Client } from '@temporalio/client';
import { z } from 'zod';
import type { CommitActivities } from '../activities/commit/commit-activities.ts';
import { parseJsonOrUndefined } from '../activities/kinds/provider/api.ts';
import { MandateError } from '../client/error.ts';
import type { GithubEvent } from '../config/events.ts';
import { runWorkflowId, TASK_QUEUES } from '../contract/ids.ts';
import type { JsonObject } from '../contract/json.ts';
import type { RunCommit } from '../contract/run/commit.ts';
import { readValidPipeline } from '../pipeline/load-pipeline.ts';
import { renderTemplate, UnknownPlaceholder } from '../policy/run/template.ts';
import { logToStderr } from './log.ts';
import type { Page, ServerOptions } from './routes.ts';
import { isSameSecret } from './is-same-secret.ts';
import type { GithubEvents } from './signed-requests.ts';

// Pipelines may use every field of an event.
const Sender = z.looseObject({ author_association: z.string() }).optional();
const Event = z.looseObject({
  action: z.string().optional(),
  repository: z.looseObject({ full_name: z.string() }),
  sender: z.looseObject({ login: z.string() }),
  comment: Sender,
  pull_request: z.looseObject({ author_association: z.string(), head: z.looseObject({ sha: z.string() }) }).optional(),
  issue: Sender,
  after: z.string().optional(),
});
type Event = z.infer<typeof Event>;

/**
 * Adds the web hook that starts runs for signed events of GitHub. An event that is delivered again starts no second
 * run.
 */
export function addGithubWebhookIfConfigured(
  app: Page,
  { github, store, page, log = logToStderr }: ServerOptions,
): void {
  if (github === undefined) return;
  app.post('/events/github', async (context) => {
    const body = await context.req.text();
    const { req } = context;
    if (!isSignedByGithub(github.secret, body, req.header('x-hub-signature-256') ?? '')) return context.body(null, 401);
    const event = Event.safeParse(parseJsonOrUndefined(body)).data;
    const delivery = req.header('x-github-delivery') ?? '';
    if (event === undefined || !/^[\w-]{1,100}$/.test(delivery)) return context.json({ runs: [] });
    const name = [req.header('x-github-event'), ...(event.action === undefined ? [] : [event.action])].join('.');
    const wanted = github.rules.filter((rule) => matchesEventRule(rule, name, event));
    const runs: string[] = [];
    try {
      for (const [index, rule] of wanted.entries()) {
        const runId = `github-${delivery}${index === 0 ? '' : `-${index}`}`;
        await startRunAndCommitStatusReports(github, { runId, rule, event, page: page?.url }, store);
        runs.push(runId);
      }
    } catch (error) {
      const isOurFault = !(error instanceof UnknownPlaceholder) && !(error instanceof MandateError);
      log({
        level: 'ERROR',
        message: `cannot start a run for GitHub event ${delivery}; correct the error, then redeliver the event on GitHub`,
        event: name,
        delivery,
        error: String(error),
      });
      // GitHub shows this answer beside the delivery, and can deliver the event again.
      return context.json({ runs, error: String(error) }, isOurFault ? 500 : 422);
    }
    return context.json({ runs }, 202);
  });
}

interface EventRun {
  readonly runId: string;
  readonly rule: GithubEvent;
  readonly event: Event;
  readonly page: string | undefined;
}

async function startRunAndCommitStatusReports(
  { client, mandate }: GithubEvents,
  { runId, rule, event, page }: EventRun,
  store: ServerOptions['store'],
): Promise<void> {
  const pipeline = await readValidPipeline(rule.run);
  const names = { event: event as unknown as JsonObject };
  const inputs = Object.fromEntries(
    Object.entries(rule.inputs).map(([name, text]) => [name, renderTemplate(text, names)]),
  );
  const baseDirectory = path.dirname(path.resolve(rule.run));
  const request = { pipeline, inputs, requester: `github:${event.sender.login}`, baseDirectory };
  await store.requesters.saveRequester({ workflowId: runWorkflowId(runId), request, person: request.requester });
  await mandate.start(request, { runId });
  const sha = event.pull_request?.head.sha ?? event.after;
  if (sha === undefined) return;
  const link = page && `${page}/runs/${encodeURIComponent(runId)}`;
  const context = `mandate/${pipeline.name}`;
  const commit = { runId, repo: event.repository.full_name, sha, context, ...(link && { link }) };
  for (const moment of ['start', 'end'] as const) await startCommitStatusActivityOnce(client, { ...commit, moment });
}

async function startCommitStatusActivityOnce(client: Client, commit: RunCommit): Promise<void> {
  try {
    await client.activity.typed<CommitActivities>().start('reportCommit', {
      id: `commit/${commit.runId}/${commit.moment}`,
      args: [commit],
      taskQueue: TASK_QUEUES.worker,
      // GitHub may deliver an event again.
      idReusePolicy: 'REJECT_DUPLICATE',
      startToCloseTimeout: '1 minute',
      // The activity sets the delay of its next attempt.
      retry: { initialInterval: '1 second', maximumInterval: '30 seconds' },
    });
  } catch (error) {
    if (!(error instanceof ActivityExecutionAlreadyStartedError)) throw error;
  }
}

/** Checks the author's association with the repository, because anyone can open issues in public ones. */
function matchesEventRule({ on, repos, from }: GithubEvent, name: string, event: Event): boolean {
  const { full_name: repo } = event.repository;
  const isFrom = repos.some((each) => each === repo || each === `${repo.split('/')[0]}/*`);
  const { author_association: author } = event.comment ?? event.pull_request ?? event.issue ?? {};
  return on.includes(name) && isFrom && (author === undefined || (from as readonly string[]).includes(author));
}

function isSignedByGithub(secret: string, body: string, signature: string): boolean {
  return isSameSecret(signature, `sha256=${createHmac('sha256', secret).update(body).digest('hex')}`);
}
