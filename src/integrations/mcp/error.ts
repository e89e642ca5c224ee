import { refusalReportsLostAnswer, reportsLostAnswer } from '../../../packages/tools/shared/lost-answer.ts';
import { isNestedTooDeeply } from '../../values/recordable-json.ts';
import { RPC_CODES, type Packet, type Rpc } from './message.ts';

// With these errors, a server refuses a call before it runs the tool. The last three are about its envelope.
const REFUSALS: readonly unknown[] = [
  RPC_CODES.parse,
  RPC_CODES.request,
  RPC_CODES.method,
  RPC_CODES.params,
  -32_020,
  -32_021,
  -32_022,
];
// With others, such as 303, 424 or 499, a gateway may speak for a server that has run the tool.
const REFUSING_STATUSES = [301, 302, 307, 308, 400, 401, 402, 403, 404, 405, 406, 407, 410, 413, 415, 422, 429, 431];
// With these, a timeout is that of a login or a rate limit.
const CERTAIN_STATUSES = [401, 429];
// Some servers send these refusals as the result of the tool.
const REFUSING_TEXT =
  /^(?:Error: )?(?:MCP error -3260[12]: )?(?:unknown tool|tool \S+ not found|input validation error|invalid arguments for )/i;
// Servers check a result after the tool has run, but report it with the code for invalid arguments.
const INVALID_OUTPUT = /output validation|output schema|structured content|invalid (?:tools\/call )?result/i;
// A browser that has waited in vain for an element has not touched it.
const AWAITED_ELEMENT = /waiting for (?:element|locator|selector|getBy)/i;
const TOUCHED_ELEMENT = /performing \w+ action|action done/i;

/** Returns whether an HTTP status shows that a request was not executed. */
export function isRefusingStatus(status: number): boolean {
  return REFUSING_STATUSES.includes(status);
}

/** Returns whether a refusal can't be believed. Some servers send every error with one code, even a timeout. */
export function contradictsRefusal(error: string, status: number): boolean {
  return !CERTAIN_STATUSES.includes(status) && refusalReportsLostAnswer(error) && !isUntouched(error);
}

function isUntouched(error: string): boolean {
  return AWAITED_ELEMENT.test(error) && !TOUCHED_ELEMENT.test(error);
}

/** Returns whether an error is a refusal before the tool ran, reports a lost answer, or says neither. */
export function classifyError(error: string, { rpc, status = 200 }: Packet): 'refused' | 'lost' | 'ordinary' {
  const isInvalid = INVALID_OUTPUT.test(error);
  const hasRefusingCode = isRefusingStatus(status) || REFUSALS.includes(rpc.error?.code);
  // A timeout may only show in the details, as in `{ message: 'Internal error', data: 'ETIMEDOUT' }`.
  if (contradictsRefusal(`${error}\n${readDetails(rpc, error)}`.trim(), status)) return 'lost';
  if (REFUSING_TEXT.test(error) || (hasRefusingCode && !isInvalid)) return 'refused';
  if (isInvalid || (status !== 200 && status !== 500)) return 'lost';
  return reportsLostAnswer(error) && !isUntouched(error) ? 'lost' : 'ordinary';
}

function readDetails({ error, result }: Rpc, message: string): string {
  const details = error?.data ?? result?.['structuredContent'] ?? '';
  if (typeof details === 'string') return details;
  if (isNestedTooDeeply(details)) return '';
  // In an escaped copy of the message, `column "timeout" does not exist` would no longer be recognized.
  return JSON.stringify(details, (_, value: unknown) => (value === message ? '' : value));
}

export function readError({ error, result }: Rpc): string | undefined {
  if (typeof error?.message === 'string') return error.message;
  if (error) return isNestedTooDeeply(error) ? 'an error without a text' : JSON.stringify(error);
  if (result?.['isError'] !== true) return undefined;
  const parts = [result['content']].flat() as ({ readonly text?: unknown } | undefined)[];
  return parts.flatMap((part) => (typeof part?.text === 'string' ? [part.text] : [])).join('\n');
}
