import { errorMessage } from '../contract/text.ts';
import { readHoldSeconds, type ProviderAnswer } from '../lib/http/answer.ts';
import { findNotSentCode } from '../lib/http/not-sent.ts';
import type { ExecutionFailure, ExecutionResult } from './define-kind.ts';

// Statuses that prove that nothing happened. Others prove nothing: 408, 409 and 5xx may come from a proxy after the
// provider has acted.
const CERTAINLY_REFUSED = new Set([
  400, 401, 403, 404, 405, 406, 410, 411, 413, 414, 415, 421, 422, 426, 428, 429, 431, 451,
]);

/** Sends the request of an effect. Returns a temporary failure if no byte was sent, and throws for all other errors. */
export async function sendEffect<Answer>(
  label: string,
  send: () => Promise<Answer>,
): Promise<{ readonly answer: Answer } | ExecutionFailure> {
  try {
    return { answer: await send() };
  } catch (error) {
    const code = findNotSentCode(error);
    if (code === undefined) throw error;
    return {
      failed: `${label}: nothing was sent, because the connection failed (${code}). Check the connection, then propose the action again.`,
      temporary: true,
    };
  }
}

/** Describes the error of a read that precedes the effect. It's temporary if the request was never sent. */
export function toReadFailure(error: unknown): ExecutionFailure {
  const failed = errorMessage(error);
  return findNotSentCode(error) === undefined ? { failed } : { failed, temporary: true };
}

/** Returns `failed` if an unsuccessful response proves that nothing happened, and throws otherwise. */
export function requireCertainRefusal(label: string, answer: ProviderAnswer): ExecutionResult {
  const { status, said } = answer;
  if (status >= 300 && status < 400) {
    return {
      failed: `${label}: nothing happened. The server answered with a redirect (${status}), which is not followed, because it may lead to another server. If the target was renamed or moved, propose the action again with the new address.`,
    };
  }
  const reason = said === '' ? '' : `, ${said}`;
  if (!CERTAINLY_REFUSED.has(status)) {
    throw new Error(
      `${label}: the server answered ${status}${reason} (the effect may have happened). Check at the server whether it happened.`,
    );
  }
  const told = `${label}: answered ${status}${reason}`;
  const seconds = readHoldSeconds(answer, Date.now());
  return seconds === undefined ? { failed: told } : { failed: told, holdSeconds: seconds };
}
