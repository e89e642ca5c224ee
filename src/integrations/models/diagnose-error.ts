// Decides whether waiting or sending less can help. Providers have no common codes for that, so this reads their words.
import { APICallError, InvalidResponseDataError } from 'ai';
import type { ModelRequest } from '../../contract/agent/model-call.ts';
import { parseRetryAfterSeconds } from '../../lib/http/retry-after.ts';
import { isRecord } from '../../values/own-value.ts';
import { ModelFailure, type FailureKind } from './model-failure.ts';
import { estimateTokens } from './tokens.ts';

const CONTEXT_TOO_LONG = [
  /context[ _](?:length|window|limit|size)/i,
  /(?:prompt|input) (?:is )?too long/i,
  /(?:input|prompt) token count/i,
  /maximum (?:prompt|model) length/i,
  /reduce the length of the messages/i,
  /exceeded model token limit/i,
  /range of input length/i,
  /too many (?:input )?tokens|too many total text bytes/i,
  /`inputs` (?:tokens|must have less)/,
  /request payload size exceeds/i,
];
// These have status 429, like a rate limit.
const OVER_MINUTE_LIMIT = /request too large/i;
const QUOTA_SPENT =
  /insufficient[_ ](?:quota|balance)|spend_limit_reached|PerDay|(?:tokens|requests)[ -]per[ -]day|limit: 0\b/i;
// Anthropic and Google use the same words whether the minute's tokens are spent or the request alone exceeds them.
const TOKENS_PER_MINUTE = [/([\d,]+) input tokens per minute/, /InputTokens\w*PerMinute.*?"quotaValue": *"(\d+)"/s];

const NEVER_CONNECTS = /CERT|SSL|TLS|UNABLE_TO_VERIFY|INVALID_ARG|MAX_SIZE|bad port|Proxy response \(4/;
// These can match that too, as in "socket disconnected before secure TLS connection was established".
const INTERRUPTED = /ECONNRESET|TIMEOUT|BAD_RECORD_MAC|UNEXPECTED_EOF|INTERNAL_ERROR|Proxy response \((?:408|429)/;

interface Attempt {
  readonly request: ModelRequest;
  readonly keyVariable: string | undefined;
}

export function diagnoseError(error: unknown, attempt: Attempt): ModelFailure {
  if (error instanceof ModelFailure) return error;
  if (APICallError.isInstance(error))
    return error.statusCode === undefined ? diagnoseConnection(error, attempt) : diagnoseResponse(error, attempt);
  const { name, message } = error instanceof Error ? error : new Error(String(error));
  if (name === 'TimeoutError') return new ModelFailure('timeout', "The model didn't reply within ten minutes.");
  const kind = InvalidResponseDataError.isInstance(error) ? 'brokenReply' : 'permanent';
  return new ModelFailure(kind, `The model call failed: ${message}`);
}

/** Returns the text of a provider's error. OpenAI's SDK has already parsed an error that came with status 200. */
export function readErrorBody({ responseBody, message }: APICallError): string {
  return typeof responseBody === 'string' ? responseBody : message;
}

function diagnoseConnection(error: APICallError, { request }: Attempt): ModelFailure {
  const causes = describeCauses(error.cause);
  const host = URL.canParse(error.url) ? ` at ${new URL(error.url).host}` : '';
  const message = `Can't reach the model${host}: ${causes || error.message}`;
  if (NEVER_CONNECTS.test(causes) && !INTERRUPTED.test(causes)) return new ModelFailure('permanent', message);
  const hasReplied = request.messages.some(({ role }) => role === 'assistant');
  return new ModelFailure(causes.includes('ENOTFOUND') && !hasReplied ? 'unknownHost' : 'outage', message);
}

/** Returns the innermost cause, with its code. */
function describeCauses(error: unknown): string {
  if (!(error instanceof Error)) return '';
  const code = 'code' in error && typeof error.code === 'string' ? error.code : '';
  return (
    describeCauses(error.cause) || (error.message.includes(code) ? error.message : `${code} ${error.message}`.trim())
  );
}

function diagnoseResponse(error: APICallError, attempt: Attempt): ModelFailure {
  const body = readErrorBody(error);
  // OpenAI's SDK says 400 for an error that came with status 200.
  const status = isRecord(error.responseBody) ? 200 : (error.statusCode ?? 200);
  const reason = error.data === undefined && body.trim() ? body.trim() : error.message;
  // Google puts the delay in the body.
  const retryAfter = error.responseHeaders?.['retry-after'] ?? /"retryDelay": *"(\d+)[\d.]*s"/.exec(body)?.[1];
  return new ModelFailure(
    isOverMinuteLimit(status, body, attempt) ? 'overMinuteLimit' : classifyResponse(status, body),
    `The model call failed: ${status} ${reason}${advise(status, error, attempt)}`,
    parseRetryAfterSeconds(retryAfter, Date.now()),
  );
}

function advise(status: number, { url }: APICallError, { keyVariable }: Attempt): string {
  if (status === 401) return ` Check ${keyVariable ?? 'the model\'s "apiKey"'}.`;
  if (status !== 404 || !URL.canParse(url)) return '';
  // A query can hold a key.
  const { origin, pathname } = new URL(url);
  return ` Mandate called ${origin}${pathname}, so check the model's "name" and "url".`;
}

function isOverMinuteLimit(status: number, body: string, { request }: Attempt): boolean {
  if (status !== 429 || QUOTA_SPENT.test(body)) return false;
  const limits = TOKENS_PER_MINUTE.flatMap((pattern) => pattern.exec(body)?.[1] ?? []);
  return limits.some((limit) => estimateTokens(request) > Number(limit.replaceAll(',', '')));
}

export function classifyResponse(status: number, body: string): FailureKind {
  if (status === 200) {
    // A gateway that has already sent status 200 puts the real one into the error.
    const inner = /"error": *\{[^{}]*"code": *"?([45]\d\d)\b/.exec(body)?.[1];
    if (inner !== undefined) return classifyResponse(Number(inner), body);
    if (!/"error"|^[^{<]/.test(body)) return 'brokenReply';
  }
  if (status === 429) {
    if (OVER_MINUTE_LIMIT.test(body)) return 'tooLong';
    return QUOTA_SPENT.test(body) ? 'permanent' : 'rateLimit';
  }
  if ([401, 402, 403].includes(status)) return 'permanent';
  if (status === 413 || CONTEXT_TOO_LONG.some((pattern) => pattern.test(body))) return 'tooLong';
  // Bedrock answers 424 if the model itself failed.
  if ([200, 409, 424].includes(status)) return 'brokenReply';
  if (status === 500) return 'serverError';
  return status === 408 || (status > 501 && ![505, 511, 525, 526].includes(status)) ? 'outage' : 'permanent';
}
