import { readAccess } from './access.ts';
import type { DoneAnswer, LastAnswer, RunAnswer } from './answer.ts';
import { applyEdits, copyArguments, toArguments } from './arguments.ts';
import { withdrawQuietly } from './ask.ts';
import { describe, findKey, isAborted, type Asking, type Call } from './call.ts';
import { checkEdits } from './edits.ts';
import { CallError, NothingHappened } from './errors.ts';
import { stringify } from './json.ts';
import { describeDuplicate, describeEdits, notDone, TELL_NOT_DONE } from './messages.ts';
import type { GovernOptions } from './options.ts';
import { OutageError } from './outage.ts';
import { report } from './outcome-report.ts';
import { fail, finish, leaveForLater, lookUp, type FailureOptions, type Finished } from './outcome.ts';
import { tryTo, type Fields } from './values.ts';
import { waitForClaim } from './wait.ts';
import { warn } from './warnings.ts';

/** The permission to execute a call. Exactly one of its functions must be called afterwards. */
export interface Claim {
  readonly actionId: string;
  readonly input: unknown;
  readonly note: string | undefined;
  finish(result: unknown): Promise<Finished>;
  /** For a result that a duplicate call could not use, such as a stream. */
  finishUnstored(): Promise<void>;
  /** Throws, unless `lookUp` finds the effect. */
  fail(error: unknown, options?: FailureOptions): Promise<Finished>;
}

const TOO_SLOW = Symbol('too slow');
const CALL_AGAIN = 'Make the same call again.';
const SLOW_VALIDATION = `validating an approver's changes took too long. ${CALL_AGAIN}`;

/** Returns the permission to execute, or the result of a duplicate call. */
export async function begin(options: GovernOptions, given: Call): Promise<Claim | Finished> {
  const attempt = crypto.randomUUID();
  const call = { ...given, input: copyArguments(given.input) };
  const described = await describe(options, call, attempt);
  // A call stays with its server. A test that ends restores the variables, which may name a real one.
  const asking: Asking = { options: { ...options, ...readAccess(options) }, call, described, attempt };
  const answer = await ask(asking);

  if (answer.status === 'run') return accept(asking, answer);
  if (answer.status === 'done') return readEarlierResult(answer);
  if (answer.status === 'unknown') return lookUp(asking, answer, answer.message);
  if (answer.status === 'waiting') {
    await withdrawIfAborted(asking);
    if (options.later === true && answer.waitsFor !== 'call') leaveForLater(asking, answer.message, answer.id);
    throw new CallError('waiting', answer.message, answer.id);
  }
  const quotesTool = answer.error !== undefined;
  const error = new CallError(answer.status, answer.message, answer.id, answer.cause, quotesTool);
  const { requestedChanges } = answer;
  throw requestedChanges === undefined ? error : Object.assign(error, { requestedChanges });
}

async function ask(asking: Asking): Promise<LastAnswer> {
  try {
    return await waitForClaim(asking);
  } catch (error) {
    if (error instanceof OutageError) {
      const mayRun = asking.options.later === true && error.mayHaveArrived;
      warn(`${asking.call.tool} ${mayRun ? 'is unconfirmed, and may still run' : 'was not executed'}: ${error.advice}`);
    }
    await withdrawIfAborted(asking);
    throw error;
  }
}

async function withdrawIfAborted({ options, call, described, actionId }: Asking): Promise<void> {
  if (options.withdrawOnAbort !== true || !isAborted(call) || actionId === undefined) return;
  await withdrawQuietly(options, actionId, { session: described['session'], reason: 'The run was aborted.' });
}

/** Makes the last checks before the tool starts. */
async function accept(asking: Asking, answer: RunAnswer): Promise<Claim> {
  const { options, call } = asking;
  const { id, edits } = answer;
  const validation = await checkEditsInTime(call, answer);
  const badEdit = validation === TOO_SLOW ? undefined : (validation ?? checkEditedKey(options, call, edits));
  const obstacle = findObstacle(asking, answer) ?? (validation === TOO_SLOW ? SLOW_VALIDATION : undefined);
  if (obstacle !== undefined) {
    await report(asking, id, { outcome: 'failed', unstarted: true, error: obstacle });
    await withdrawIfAborted(asking);
    const advice = obstacle.endsWith(CALL_AGAIN) ? undefined : TELL_NOT_DONE;
    throw new CallError('failed', notDone(obstacle, advice), id, new NothingHappened(obstacle));
  }
  if (badEdit !== undefined) {
    await report(asking, id, { outcome: 'failed', error: badEdit });
    // The text about a changed key says which call to make instead.
    const advice = validation === undefined ? undefined : TELL_NOT_DONE;
    throw new CallError('failed', notDone(badEdit, advice), id, new NothingHappened(badEdit));
  }
  return {
    actionId: id,
    input: applyEdits(call.input, edits),
    note: describeEdits(edits),
    finish: (result) => finish(asking, answer, result),
    finishUnstored: () => report(asking, id, { outcome: 'happened' }),
    fail: (cause, how) => fail(asking, answer, cause, how),
  };
}

/** A slow validator must not start the tool after its permission has run out. */
async function checkEditsInTime(
  call: Call,
  { edits, startWithinMs }: RunAnswer,
): Promise<string | undefined | typeof TOO_SLOW> {
  if (edits === undefined) return undefined;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const expiry = new Promise<typeof TOO_SLOW>((resolve) => {
    timer = setTimeout(() => resolve(TOO_SLOW), startWithinMs);
  });
  return Promise.race([checkEdits(call, edits), expiry]).finally(() => clearTimeout(timer));
}

/** An edit from order 1 to order 2 would be recorded under the key of order 1, and order 2 could run again. */
function checkEditedKey(options: GovernOptions, { tool, input }: Call, edits: Fields | undefined): string | undefined {
  const toKey = (each: unknown): unknown => tryTo(() => findKey(options, tool, each));
  if (edits === undefined || toKey(applyEdits(input, edits)) === toKey(input)) return undefined;
  return `an approver changed an argument on which the key depends. Make the call again with these arguments: ${JSON.stringify(edits)}.`;
}

/** Returns why a permitted call must not start. Its approval stays usable. */
function findObstacle({ call, described }: Asking, { startWithinMs }: RunAnswer): string | undefined {
  if (isAborted(call)) return 'the call was aborted.';
  const isInTime = startWithinMs > 0;
  if (!isInTime) return `the permission arrived too late. ${CALL_AGAIN}`;
  // An object that cannot be copied is still shared with the program.
  const isUnchanged = tryTo(() => stringify(toArguments(call.input))) === JSON.stringify(described['input']);
  return isUnchanged ? undefined : 'the program changed the arguments after it made the call.';
}

function readEarlierResult(answer: DoneAnswer): Finished {
  const edited = describeEdits(answer.edits);
  if (!('result' in answer)) throw new CallError('done', joinSentences(answer.message, edited, answer.note), answer.id);
  const repeated = answer.isReplay ? undefined : describeDuplicate(answer.at);
  const note = joinSentences(repeated, edited, answer.note);
  return { result: answer.result, note: note === '' ? undefined : note };
}

function joinSentences(...sentences: (string | undefined)[]): string {
  return sentences.filter((each) => each !== undefined).join(' ');
}
