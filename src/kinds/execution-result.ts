import { randomUUID } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { JsonObject } from '../contract/json.ts';
import { omitRoundedIntegers } from '../contract/large-integer.ts';
import { errorMessage, truncate } from '../contract/text.ts';
import type { ArtifactStore } from '../store/artifact-store.ts';
import { looksLikeFailedAction } from '../../packages/tools/shared/guessed-error.ts';
import { isRecord } from '../values/own-value.ts';
import { isNestedTooDeeply, toWellFormedJson } from '../values/recordable-json.ts';
import { readReturnedError } from '../values/returned-error.ts';
import type { ExecutionFailure, ExecutionResult } from './define-kind.ts';
import type { FoundOutcome } from './kind.ts';

const MAX_REASON = 10_000;
// Keeps the end of a hold a valid date.
const MAX_HOLD_SECONDS = 365 * 86_400;
// Temporal refuses a result of 2 MB, and a receipt is also in the ledger and in reports.
const MAX_RECEIPT_BYTES = 64 * 1024;

/**
 * Checks the result of `execute`, because modules may be plain JavaScript. Throws if the result has no outcome, which
 * is then unknown. An invalid receipt does not change the outcome.
 */
export function normalizeResult(result: ExecutionResult, kind: string): ExecutionResult {
  const returned: Partial<Record<'happened' | keyof ExecutionFailure, unknown>> = Object(result);
  // A receipt outweighs a failure, so that the action is never retried. `null` and `false` aren't receipts.
  if (returned.happened || typeof returned.failed !== 'string') {
    if (returned.happened === undefined || returned.happened === false) {
      const error = readReturnedError(returned);
      const instead = error === undefined ? '' : `, but returned an error: ${error}`;
      throw new TypeError(`execute of ${kind} must return { happened: {…} } or { failed: "why" }${instead}`);
    }
    return { happened: toRecordableReceipt(returned.happened) };
  }
  // Modules often pass on a Retry-After header, which is a string and may not be a number at all.
  const holdSeconds = Math.min(Number(returned.holdSeconds), MAX_HOLD_SECONDS);
  return {
    failed: truncate(returned.failed, MAX_REASON),
    ...(returned.temporary === true && { temporary: true }),
    ...(holdSeconds > 0 && { holdSeconds }),
  };
}

/** Checks the result of `lookUp`. In `{ happened: await bank.find(id) }`, `null` or `[]` means that there's no payment. */
export function normalizeLookUp(found: FoundOutcome, kind: string): FoundOutcome {
  const { happened, unknown, ...others }: Partial<Record<'happened' | 'unknown', unknown>> = Object(found);
  const isFound = Array.isArray(happened) ? happened.length > 0 : Boolean(happened);
  if (isFound) return { happened: toRecordableReceipt(happened) };
  return { ...others, unknown: typeof unknown === 'string' ? unknown : `lookUp of ${kind} returned no receipt.` };
}

/** Returns a receipt as JSON, or a note if it is not a JSON object. */
function toRecordableReceipt(value: unknown): JsonObject {
  const exact = JsonObject.safeParse(value);
  if (exact.success) return omitRoundedIntegers(exact.data) as JsonObject;
  try {
    // Dates become text, and members without a value are dropped.
    const read = JsonObject.safeParse(toWellFormedJson(value));
    if (read.success) return omitRoundedIntegers(read.data) as JsonObject;
  } catch {
    // Other values are handled below.
  }
  // A note in its place would hide an error, as in `{ happened: await answer.text() }`.
  if (typeof value === 'string' && mayReportFailure(value)) return { text: value.toWellFormed() };
  if (isRecord(value) && isNestedTooDeeply(value)) {
    const shallow = Object.fromEntries(Object.entries(value).filter(([, each]) => !isNestedTooDeeply([each])));
    if (mayReportFailure(shallow)) return toRecordableReceipt(shallow);
  }
  return {
    note: 'The action happened, but its receipt was not recorded, because the module of its kind returned a value that is not a JSON object.',
  };
}

/** The receipt is tested again with its action's name and values, which may clear it. */
function mayReportFailure(value: unknown): boolean {
  return looksLikeFailedAction(value, { kind: '' });
}

/** Stores a large receipt as an artifact, and returns its digest instead. */
export async function offloadReceipt(
  receipt: JsonObject,
  { artifacts }: { readonly artifacts: ArtifactStore },
): Promise<JsonObject> {
  const text = JSON.stringify(receipt);
  if (Buffer.byteLength(text) <= MAX_RECEIPT_BYTES) return receipt;
  const file = path.join(tmpdir(), `mandate-receipt-${randomUUID()}.json`);
  try {
    await writeFile(file, text, { mode: 0o600 });
    const { digest, size } = await artifacts.storeFile(file);
    return {
      digest,
      size,
      note: `The receipt of the action is too large to show here. Print it with: mandate artifact ${digest}`,
    };
  } catch (error) {
    // A receipt that cannot be stored must not hide that the action happened.
    return {
      size: Buffer.byteLength(text),
      note: `The action happened, but its receipt is too large for the database and could not be stored as a file: ${errorMessage(error)}`,
    };
  } finally {
    await rm(file, { force: true });
  }
}
