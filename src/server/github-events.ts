import { MandateError } from '../client/error.ts';
import { summarizeIssues } from '../contract/issues.ts';
import { tryParseJson } from '../contract/json.ts';
import { errorMessage } from '../contract/text.ts';
import { EventPayload, readSubject } from '../policy/github/event.ts';
import { coversRepo, listDrops, type Drop } from '../policy/github/filters.ts';
import { UnknownPlaceholder } from '../policy/run/template.ts';
import { startEventRun, type EventDeps } from './github-run.ts';
import { isSignedWith } from './is-same-secret.ts';
import { logToStderr } from './log.ts';
import type { Page, ServerOptions } from './routes.ts';

/** GitHub shows the answer beside the delivery, and can deliver the event again. */
interface Answer {
  readonly status: 200 | 202 | 400 | 401 | 422 | 500 | 503;
  readonly runs: readonly string[];
  /** `rule` is the index in `events.github`. */
  readonly skipped?: readonly (Drop & { readonly rule?: number })[];
  readonly error?: string;
}

interface Delivery {
  readonly id: string;
  /** The event without its action, such as `pull_request`. */
  readonly type: string;
  readonly signature: string;
  readonly body: Buffer;
}

/**
 * Adds the web hook that starts runs for signed events of GitHub. An event that is delivered again starts no second
 * run. If an event starts no run, the answer and the log say why.
 */
export function addGithubWebhook(app: Page, options: ServerOptions): void {
  const { github, store, page, log = logToStderr } = options;
  if (github === undefined) return;
  app.on('POST', ['/events/github', '/events/github/'], async (context) => {
    const header = (name: string): string => context.req.header(name) ?? '';
    const [id, type] = [header('x-github-delivery'), header('x-github-event')];
    const body = Buffer.from(await context.req.arrayBuffer());
    const delivery = { id, type, body, signature: header('x-hub-signature-256') };
    const { status, ...answer } = await answerDelivery(delivery, { ...github, store, page: page?.url });
    const { runs, skipped = [], error } = answer;
    // The headers of a refused delivery come from anyone.
    const about = { event: type.slice(0, 100), delivery: id.slice(0, 100) };
    if (error !== undefined) {
      const message = 'cannot start a run for a GitHub event; correct the error, then redeliver the event on GitHub';
      log({ level: status === 401 ? 'WARN' : 'ERROR', message, ...about, error });
    } else if (runs.length === 0) {
      const reasons = skipped.map(
        ({ rule, filter, reason }) => `${rule === undefined ? '' : `events.github[${rule}].`}${filter}: ${reason}`,
      );
      log({ level: 'INFO', message: `a GitHub event started no run: ${reasons.join('; ')}`, ...about });
    }
    return context.json(answer, status);
  });
}

async function answerDelivery({ id, type, signature, body }: Delivery, deps: EventDeps): Promise<Answer> {
  const refuse = (status: Answer['status'], error: string): Answer => ({ status, runs: [], error });
  const skip = (filter: string, reason: string): Answer => ({ status: 200, runs: [], skipped: [{ filter, reason }] });
  const { secret, rules } = deps;
  if (secret === undefined)
    return refuse(503, 'Events cannot be verified. Set MANDATE_GITHUB_EVENTS_SECRET for mandate serve.');
  if (!isSignedWith(secret, 'sha256=', body, signature))
    return refuse(401, "The signature is missing or wrong. Set the webhook's secret to MANDATE_GITHUB_EVENTS_SECRET.");
  if (!/^[\w-]{1,100}$/.test(id))
    return refuse(400, 'The header X-GitHub-Delivery is missing or invalid. Let your proxy pass it on.');
  if (rules.length === 0) return skip('events.github', 'the configuration file has no rules');
  if (type === 'ping') return skip('event', 'a ping only tests the webhook, which works');
  const payload = readPayload(body.toString());
  const { data: event, error } = EventPayload.safeParse(payload);
  if (error === undefined) return startRuns(id, [type, event.action ?? []].flat().join('.'), event, deps);
  const isWanted = rules.some(({ on }) => on.some((name) => name.split('.')[0] === type));
  if (!isWanted && payload !== undefined) return skip('on', `no rule matches the event ${type}`);
  const cause = payload === undefined ? 'it is not JSON' : summarizeIssues(error, payload);
  return refuse(400, `The event cannot be read: ${cause}. Let your proxy pass the body on unchanged.`);
}

/** Reads both content types of web hooks: JSON, and a form with the JSON in its field `payload`. */
function readPayload(body: string): unknown {
  return tryParseJson(body) ?? tryParseJson(new URLSearchParams(body).get('payload') ?? '');
}

async function startRuns(delivery: string, name: string, event: EventPayload, deps: EventDeps): Promise<Answer> {
  const { rules, store } = deps;
  const firstRunId = `github-${delivery}`;
  const subject = readSubject(event);
  const drops = rules.map((rule) => listDrops(rule, name, event));
  // A closed subject always ends its runs. A newer commit ends them only if a run takes their place.
  const isAccepted = drops.some((its) => its.length === 0);
  if (subject !== undefined && (isAccepted || (subject.isClosed && rules.some((rule) => coversRepo(rule, event))))) {
    const isRepeated = (await store.githubRuns.get(firstRunId)) !== undefined;
    if (!isRepeated) await store.githubRuns.updateSubject(subject);
  }
  const skipped = drops.flatMap((its, rule) => its.map((drop) => ({ rule, ...drop })));
  const runs: string[] = [];
  const errors: unknown[] = [];
  for (const [index, rule] of rules.filter((_, at) => drops[at]?.length === 0).entries()) {
    const runId = index === 0 ? firstRunId : `${firstRunId}-${index}`;
    try {
      const outdated = await startEventRun(runId, rule, event, deps);
      if (outdated === undefined) runs.push(runId);
      else skipped.push({ rule: rules.indexOf(rule), filter: 'cancelOutdated', reason: outdated });
    } catch (error) {
      errors.push(error);
    }
  }
  const answer = { runs, ...(skipped.length > 0 && { skipped }) };
  if (errors.length === 0) return { status: 202, ...answer };
  const isRefused = errors.every((error) => error instanceof UnknownPlaceholder || error instanceof MandateError);
  return { status: isRefused ? 422 : 500, ...answer, error: errors.map(errorMessage).join(' ') };
}
