import { EventSourceParserStream } from 'eventsource-parser/stream';
import { describePublicHttp, isPublicHttp } from '../../packages/tools/shared/public-http.ts';
import { ApiError, OPERATIONS, type AnswerOf, type InputOf, type OperationName, type PathOf } from '../contract/api.ts';
import type { LedgerEntry } from '../contract/ledger.ts';
import { explainMismatch, PROTOCOL, PROTOCOL_HEADER } from '../contract/protocol.ts';
import type { RequestRow, RequestRowsQuery } from '../contract/request-table.ts';
import type { RunRow, RunRowsQuery } from '../contract/run/run-table.ts';
import { streamLines } from '../files/line-splitter.ts';
import { toShownEntry } from '../policy/ledger-content.ts';
import { MandateError } from './error.ts';
import { createApiAccessProof } from './prove-order.ts';

/** The address of `mandate serve` and the caller's personal token, which signs requests and is never sent. */
export interface ApiAccess {
  readonly url: string;
  readonly token: string;
}

/**
 * Calls an operation of the API. Throws the same MandateErrors as the library, and `Unavailable` if the server cannot
 * be reached.
 */
export type ApiCall = <Name extends OperationName>(
  name: Name,
  path: PathOf<Name>,
  input?: InputOf<Name>,
) => Promise<AnswerOf<Name>>;

type Send = (
  name: OperationName,
  path: Readonly<Record<string, string>>,
  input?: unknown,
  options?: { readonly headers?: Record<string, string>; readonly signal?: AbortSignal },
) => Promise<Response>;

export function createApiCaller(access: ApiAccess): ApiCall {
  const send = createRequestSender(access);
  return async (name, path, input) => {
    const response = await send(name, path, input);
    return response.json().catch((cause: unknown) => {
      throw createUnavailableError(access.url, cause);
    }) as never;
  };
}

/**
 * Streams the events of a run after a position, until the connection ends. Returns undefined if the run has no more
 * events.
 */
export async function streamRemainingRunEvents(
  access: ApiAccess,
  runId: string,
  after: number,
  signal: AbortSignal,
): Promise<AsyncIterable<AnswerOf<'runEvents'>> | undefined> {
  const headers = { 'Last-Event-ID': String(after) };
  const { body } = await createRequestSender(access)('runEvents', { runId }, undefined, { headers, signal });
  return body === null ? undefined : parseRunEvents(body, access.url);
}

/** Streams the entries of the ledger, or of one run. */
export async function* exportLedger(access: ApiAccess, run?: string): AsyncGenerator<LedgerEntry, void> {
  const { body } = await createRequestSender(access)('exportLedger', {}, { run });
  for await (const entry of parseJsonLines<LedgerEntry>(body, access.url)) yield toShownEntry(entry);
}

/** Starts an export of the table of requests. A refusal is thrown here, before the caller has printed anything. */
export async function exportRequestRows(
  access: ApiAccess,
  query: RequestRowsQuery,
): Promise<AsyncIterable<RequestRow>> {
  const { body } = await createRequestSender(access)('requestRows', {}, query);
  return parseJsonLines(body, access.url);
}

/** Starts an export of the table of runs, in the same way. */
export async function exportRunRows(access: ApiAccess, query: RunRowsQuery): Promise<AsyncIterable<RunRow>> {
  const { body } = await createRequestSender(access)('runRows', {}, query);
  return parseJsonLines(body, access.url);
}

async function* parseJsonLines<Line>(body: ReadableStream<Uint8Array> | null, url: string): AsyncGenerator<Line, void> {
  if (body === null) return;
  try {
    for await (const line of streamLines(body)) yield JSON.parse(line) as Line;
  } catch (cause) {
    throw createUnavailableError(url, cause);
  }
}

async function* parseRunEvents(
  body: ReadableStream<Uint8Array>,
  url: string,
): AsyncGenerator<AnswerOf<'runEvents'>, void> {
  const text = body.pipeThrough(new TextDecoderStream());
  try {
    for await (const { data } of text.pipeThrough(new EventSourceParserStream())) yield JSON.parse(data);
  } catch (cause) {
    throw createUnavailableError(url, cause);
  }
}

function createRequestSender({ url, token }: ApiAccess): Send {
  let hasSameVersion = false;
  const send: Send = async (name, path, input, { headers, signal } = {}) => {
    const { method, path: template } = OPERATIONS[name];
    const place = template.replaceAll(/\{(\w+)\}/g, (_all, part: string) => encodeURIComponent(path[part] ?? ''));
    await requireSafeUrl(url);
    const target = new URL(`api${place}`, url.endsWith('/') ? url : `${url}/`);
    if (method === 'get') {
      for (const [key, value] of Object.entries(input ?? {})) {
        if (value !== undefined) target.searchParams.set(key, String(value));
      }
    }
    // A server without the version check would make the change before its answer gives it away.
    if (method === 'post' && !hasSameVersion) await send('me', {}).then(({ body }) => body?.cancel());
    const response = await fetch(target, {
      method,
      headers: {
        Authorization: `Bearer ${createApiAccessProof(token)}`,
        [PROTOCOL_HEADER]: String(PROTOCOL),
        ...(method === 'post' && { 'Content-Type': 'application/json' }),
        ...headers,
      },
      redirect: 'error',
      ...(method === 'post' && { body: JSON.stringify(input) }),
      ...(signal !== undefined && { signal }),
    }).catch((cause: unknown) => {
      signal?.throwIfAborted();
      throw createUnavailableError(url, cause);
    });
    const isWebPage = response.headers.get('Content-Type')?.startsWith('text/html') === true;
    if (!response.ok || isWebPage) throw await toMandateError(response, url);
    requireSameVersion(response);
    hasSameVersion = true;
    return response;
  };
  return send;
}

async function requireSafeUrl(url: string): Promise<void> {
  if (!/^https?:\/\//.test(url) || !URL.canParse(url)) {
    throw new MandateError('InvalidInput', `url: must be an http:// or https:// address, given ${url}`);
  }
  const isExposed = await isPublicHttp(url).catch((cause: unknown) => {
    throw createUnavailableError(url, cause);
  });
  if (isExposed) throw new MandateError('InvalidInput', describePublicHttp(url, 'your requests and access to the API'));
}

/** Only for an answer that is Mandate's, because the error page of a proxy has no version either. */
function requireSameVersion({ headers }: Response): void {
  const mismatch = explainMismatch(PROTOCOL, Number(headers.get(PROTOCOL_HEADER)));
  if (mismatch !== undefined) throw new MandateError('VersionMismatch', mismatch);
}

async function toMandateError(response: Response, url: string): Promise<MandateError> {
  const given: unknown = await response.json().catch(() => undefined);
  const { data } = ApiError.safeParse(given);
  if (data === undefined)
    return new MandateError(
      'Unavailable',
      `The server at ${url} answered ${response.status}, but not as Mandate does. Check the address, and any proxy in front of "mandate serve".`,
    );
  const { type, message, field } = data.error;
  // A server without the version check refuses what it doesn't know as invalid.
  if (type === 'InvalidInput') requireSameVersion(response);
  const first = field === undefined ? [] : [{ path: field, segments: [field], message }];
  const { faults = first } = data.error;
  return new MandateError(type as MandateError['type'], message, { faults });
}

function createUnavailableError(url: string, cause: unknown): MandateError {
  return new MandateError(
    'Unavailable',
    `Cannot reach Mandate at ${url}. Check that "mandate serve" is running there.`,
    {
      cause,
    },
  );
}
