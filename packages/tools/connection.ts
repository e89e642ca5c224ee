import { AccessError, CallError, invalid, type CallStatus } from './errors.ts';
import { toJson } from './json.ts';
import type { GovernOptions } from './options.ts';
import { field, isObject, sleep, unref, type Fields } from './values.ts';

export interface Answer {
  readonly status: CallStatus | 'run' | 'ready' | 'recorded' | 'withdrawn' | 'refused';
  readonly id?: string;
  readonly message?: string;
  /** The error of an earlier execution, which `message` quotes. */
  readonly error?: string;
  readonly edits?: Fields;
  readonly result?: unknown;
  readonly isReplay?: boolean;
  readonly at?: string;
  readonly startWithinMs?: number;
  readonly isRunning?: boolean;
  readonly reversible?: boolean;
  /** Added by this client: why the look-up of the context has failed. */
  readonly cause?: unknown;
}

const MAX_RESULT_BYTES = 15 * 1_024 * 1_024;
export const RETRY_MS = 500;
export const REMEDY = 'start Mandate (mandate dev) or check MANDATE_URL';

interface Waiting {
  /** Retries go on until this time, and at least for `retrySeconds`. */
  readonly until?: number;
  /** How long Mandate may hold the answer back. */
  readonly seconds?: number;
  readonly signal?: AbortSignal | undefined;
  /** The answer to a claim is awaited despite the signal, so that the claim can be given back. */
  readonly isClaim?: boolean;
}

export async function post(
  options: GovernOptions,
  path: string,
  given: Fields | (() => Promise<Fields>),
  waiting: Waiting = {},
): Promise<Answer> {
  const { until = 0, seconds = 0, signal, isClaim = false } = waiting;
  const { url, agentKey } = readAccess(options);
  const retryMs = (options.retrySeconds ?? 20) * 1_000;
  const headers = { authorization: `Bearer ${agentKey}`, 'content-type': 'application/json' };
  for (let giveUpAt; ; await sleep(RETRY_MS)) {
    const body = typeof given === 'function' ? await given() : given;
    const text = toJson(body, MAX_RESULT_BYTES);
    giveUpAt ??= Math.max(until, Date.now() + retryMs);
    const timeout = AbortSignal.timeout(Math.ceil(seconds * 1_000 + Math.max(retryMs, 1_000)));
    const response = await fetch(`${url}/api/calls${path}`, {
      method: 'POST',
      headers,
      body: text,
      redirect: 'manual',
      signal: signal === undefined || isClaim ? timeout : AbortSignal.any([signal, timeout]),
    })
      .then(async (received) => ({ code: received.status, text: await received.text() }))
      .catch(() => undefined);
    if (response !== undefined && !isTemporary(response.code)) {
      return readAnswer(response.code, response.text, path);
    }
    if (isClaim && (signal?.aborted === true || Date.now() >= giveUpAt))
      await giveBack(`${url}/api/calls`, headers, JSON.stringify({ ...body, unstarted: true }));
    signal?.throwIfAborted();
    if (Date.now() >= giveUpAt) {
      const advice = `Make the same call again later, or tell the user to ${REMEDY}. Do not try it in another way.`;
      throw new CallError('unreachable', `Not executed: Mandate, which must permit it, does not answer. ${advice}`);
    }
  }
}

/** Never throws: the caller needs the result even if Mandate is away, and then records the outcome as unknown. */
export async function reportOutcome(options: GovernOptions, actionId: string, report: Fields): Promise<void> {
  const path = `/${encodeURIComponent(actionId)}/outcome`;
  try {
    await post(options, path, report);
  } catch (error) {
    if (error instanceof CallError && error.status === 'unreachable') return;
    // The outcome matters more than a result that is too large or no JSON.
    await post(options, path, { attempt: report['attempt'], outcome: report['outcome'] }).catch(() => undefined);
  }
}

/** Reports that an attempt without an answer will never start. Retries for eight minutes, unless the process ends. */
async function giveBack(url: string, headers: Record<string, string>, body: string, delayMs = 1_000): Promise<void> {
  const signal = AbortSignal.timeout(1_000);
  const code = await fetch(url, { method: 'POST', headers, body, redirect: 'manual', signal })
    .then((response) => response.text().then(() => response.status))
    .catch(() => undefined);
  if ((code !== undefined && !isTemporary(code)) || delayMs > 256_000) return;
  unref(setTimeout(() => void giveBack(url, headers, body, delayMs * 2), delayMs));
}

function isTemporary(code: number): boolean {
  return code >= 500 || code === 408 || code === 429;
}

export function readAccess(options: GovernOptions): { url: string; agentKey: string } {
  const env = typeof process === 'undefined' ? {} : process.env;
  const url = (options.url ?? env['MANDATE_URL'] ?? '').trim().replace(/\/+$/, '');
  const agentKey = (options.agentKey ?? env['MANDATE_AGENT_KEY'] ?? '').trim();
  const advice = 'Tell the user to set it to the value from: mandate keys create NAME';
  if (!/^https?:/i.test(url) || !URL.canParse(url)) throw invalid(`MANDATE_URL is not an HTTP address. ${advice}`);
  if (!/^[!-~]+$/.test(agentKey)) throw invalid(`MANDATE_AGENT_KEY is not a key. ${advice}`);
  return { url, agentKey };
}

function readAnswer(code: number, text: string, path: string): Answer {
  let body: unknown;
  try {
    body = JSON.parse(text);
  } catch {
    // Reported below, like any other answer that is not Mandate's.
  }
  const { status, id, message } = isObject(body) ? body : ({} as Fields);
  if (code === 200 && typeof status === 'string' && typeof (id ?? message) === 'string') return body as Answer;
  const reason = field(field(body, 'error'), 'message');
  const option = typeof reason === 'string' ? findNewOption(code, reason, path) : undefined;
  if (option !== undefined) throw invalid(`this Mandate is too old for ${option}. Tell the user to upgrade it.`);
  if (typeof reason !== 'string' || code === 404)
    throw new AccessError(`the answer (HTTP ${code}) is not Mandate's. Tell the user to check MANDATE_URL.`);
  throw code === 401 || code === 403 ? new AccessError(reason) : invalid(reason);
}

/** Returns the option that a server has refused because it does not know it. */
function findNewOption(code: number, reason: string, path: string): string | undefined {
  if (path === '/watched' && code === 404) return 'the option watch';
  if (path.endsWith('/withdraw') && code === 404) return 'withdrawals';
  if (code !== 400) return undefined;
  if (/\balias: unknown field/.test(reason)) return 'a tool that the model knows by another name';
  if (/\bcontext(?:Failed)?: unknown field/.test(reason)) return 'the option context';
  return reason.includes('repeatable: must be true or false, given "ask"') ? "repeatable: 'ask'" : undefined;
}
