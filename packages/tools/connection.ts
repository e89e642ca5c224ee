import type { Answer } from './answer.ts';
import { AccessError, invalid, SettingError, TooOldError } from './errors.ts';
import { toJson } from './json.ts';
import { CORRECT_OR_TELL } from './messages.ts';
import { findMissingFeature, findMissingRoute, inferWaitsFor, isAboutRemarks } from './older-servers.ts';
import type { GovernOptions } from './options.ts';
import { OutageError } from './outage.ts';
import { field, isObject, sleep, tryTo, unref, type Fields } from './values.ts';
import { warnOnce } from './warnings.ts';

const MAX_RESULT_BYTES = 15 * 1_024 * 1_024;
export const RETRY_MS = 500;
// Any other answer has an id or a message, which tells it from that of another site.
const BARE_STATUSES: readonly unknown[] = ['listed', 'approved', 'ended', 'not_due', 'released'];

interface Waiting {
  /** Retries go on until this time, and at least for `retrySeconds`. */
  readonly until?: number;
  /** How long Mandate may hold the answer back. */
  readonly seconds?: number;
  readonly signal?: AbortSignal | undefined;
  /** The answer to a claim is awaited despite the signal, so that the claim can be given back. */
  readonly isClaim?: boolean;
  /** What the model reads if Mandate is unreachable. Default: that the call was not done. */
  readonly outageMessage?: string | undefined;
}

interface Access {
  readonly url: string;
  readonly agentKey: string;
}

/** A function is called again for each try. */
type Body = Fields | (() => Promise<Fields>);

/** The server's answer, or why another try is needed. */
type Received = { readonly code: number; readonly body: unknown } | { readonly failure: unknown };

/** Sends a call, and prints the warning of its answer. */
export async function postCall(options: GovernOptions, given: Body, waiting: Waiting = {}): Promise<Answer> {
  const answer = await post(options, '', given, waiting).catch((error: unknown) => {
    if (!canOmitRemarks(options, error)) throw error;
    if (options.remarks === undefined)
      warnOnce('this Mandate is too old to recognize a reworded call, which can run twice. Upgrade it, or set key.');
    return post(options, '', async () => ({ ...(await readBody(given)), remarks: undefined }), waiting);
  });
  if (typeof answer['warning'] === 'string') warnOnce(answer['warning']);
  if (answer['status'] === 'waiting') answer['waitsFor'] ??= inferWaitsFor(answer);
  return answer as unknown as Answer;
}

/** A program that has not asked for remarks keeps working with a server that does not know them. */
function canOmitRemarks({ remarks }: GovernOptions, error: unknown): boolean {
  if (!(error instanceof TooOldError) || !isAboutRemarks(error.feature)) return false;
  if (Array.isArray(remarks)) return remarks.length === 0;
  return remarks !== true;
}

/** Posts to a route below `/api/calls`, and retries while Mandate does not answer. */
export async function post(options: GovernOptions, path: string, given: Body, waiting: Waiting = {}): Promise<Fields> {
  const { until = 0, seconds = 0, signal, isClaim = false } = waiting;
  const access = readAccess(options);
  const retryMs = (options.retrySeconds ?? 20) * 1_000;
  let giveUpAt: number | undefined;
  for (;;) {
    const body = await readBody(given);
    const text = toJson(body, MAX_RESULT_BYTES);
    giveUpAt ??= Math.max(until, Date.now() + retryMs);
    const timeout = AbortSignal.timeout(Math.ceil(seconds * 1_000 + Math.max(retryMs, 1_000)));
    const ending = signal === undefined || isClaim ? timeout : AbortSignal.any([signal, timeout]);
    const received = await send(access, path, text, ending);
    if ('code' in received) return readAnswer(received.code, received.body, path);

    const isOver = Date.now() >= giveUpAt;
    const isLastTry = isOver || signal?.aborted === true;
    // Remarks do not identify the attempt, and an older server would refuse them.
    if (isClaim && isLastTry) await giveBack(access, JSON.stringify({ ...body, remarks: undefined, unstarted: true }));
    signal?.throwIfAborted();
    if (isOver) throw new OutageError(access.url, received.failure, waiting.outageMessage);
    await sleep(RETRY_MS);
  }
}

async function readBody(given: Body): Promise<Fields> {
  return typeof given === 'function' ? given() : given;
}

async function send({ url, agentKey }: Access, path: string, text: string, signal: AbortSignal): Promise<Received> {
  const headers = { authorization: `Bearer ${agentKey}`, 'content-type': 'application/json' };
  try {
    const response = await fetch(`${url}/api/calls${path}`, {
      method: 'POST',
      headers,
      body: text,
      redirect: 'manual',
      signal,
    });
    const answered = await response.text();
    const body = tryTo((): unknown => JSON.parse(answered));
    const code = response.status;
    if (!isTemporary(code)) return { code, body };
    const reason = field(field(body, 'error'), 'message');
    return { failure: new Error(typeof reason === 'string' ? `HTTP ${code}: ${reason}` : `HTTP ${code}`) };
  } catch (failure) {
    return { failure };
  }
}

/** Reports that an attempt without an answer will never start. Retries for eight minutes, unless the process ends. */
async function giveBack(access: Access, text: string, delayMs = 1_000): Promise<void> {
  const received = await send(access, '', text, AbortSignal.timeout(1_000));
  if ('code' in received || delayMs > 256_000) return;
  unref(setTimeout(() => void giveBack(access, text, delayMs * 2), delayMs));
}

function isTemporary(code: number): boolean {
  return code >= 500 || code === 408 || code === 429;
}

export function readAccess(options: GovernOptions): Access {
  const env = typeof process === 'undefined' ? {} : process.env;
  const url = (options.url ?? env['MANDATE_URL'] ?? '').trim().replace(/\/+$/, '');
  const agentKey = (options.agentKey ?? env['MANDATE_AGENT_KEY'] ?? '').trim();
  if (!/^https?:/i.test(url) || !URL.canParse(url)) throw new SettingError('MANDATE_URL is not an HTTP address.');
  if (!/^[!-~]+$/.test(agentKey)) throw new SettingError('MANDATE_AGENT_KEY is not a key.');
  return { url, agentKey };
}

function readAnswer(code: number, body: unknown, path: string): Fields {
  if (code === 200 && isAnswer(body)) return body;
  const error = field(body, 'error');
  const reason = field(error, 'message');
  const foreign = new AccessError(`the answer (HTTP ${code}) is not Mandate's.`, 'Tell the user to check MANDATE_URL.');
  if (typeof reason !== 'string') throw foreign;
  if (code === 401 || code === 403) throw new AccessError(reason);
  const missing = code === 404 ? findMissingRoute(path) : findMissingFeature(error);
  if (missing !== undefined) throw new TooOldError(missing);
  throw code === 404 ? foreign : invalid(reason, CORRECT_OR_TELL);
}

function isAnswer(body: unknown): body is Fields {
  if (!isObject(body) || typeof body['status'] !== 'string') return false;
  return typeof (body['id'] ?? body['message']) === 'string' || BARE_STATUSES.includes(body['status']);
}
