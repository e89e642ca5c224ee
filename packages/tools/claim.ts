import { throwForActivity } from './activity.ts';
import type { DoneAnswer, LastAnswer, RunAnswer } from './answer.ts';
import { applyEdits, copyArguments, toArguments } from './arguments.ts';
import { withdrawQuietly } from './ask.ts';
import { describe, findKey, isAborted, type Call } from './call.ts';
import { readAccess, reportOutcome } from './connection.ts';
import { checkEdits } from './edits.ts';
import { CallError, hadNoEffect, LaterError, NothingHappened } from './errors.ts';
import { stringify } from './json.ts';
import { warnAboutContext } from './later/run-context.ts';
import type { GovernOptions } from './options.ts';
import { OutageError } from './outage.ts';
import { field, toText, tryTo, type Fields } from './values.ts';
import { waitForClaim, type Asking } from './wait.ts';
import { warn } from './warnings.ts';

export interface Finished {
  readonly result: unknown;
  /** What the model must know besides the result. */
  readonly note: string | undefined;
}

/** The permission to execute a call. Exactly one of its functions must be called afterwards. */
export interface Claim {
  readonly actionId: string;
  readonly input: unknown;
  readonly note: string | undefined;
  finish(result: unknown): Promise<Finished>;
  /** For a result that an equal call could not use, such as a stream. */
  finishUnstored(): Promise<void>;
  /** Throws, unless `lookUp` finds the effect. `isSilent`: the tool has not said how it ended. */
  fail(error: unknown, isSilent?: boolean): Promise<Finished>;
}

interface Action {
  readonly id: string;
  readonly edits?: Fields;
}

const TOO_SLOW = Symbol('too slow');
const SLOW_VALIDATION = "validating an approver's changes took too long. Make the same call again.";

const AFTER_ERROR =
  'If the error plainly refuses the call, correct the arguments or tell the user. Otherwise do not try to do the same in another way.';

/** Returns the permission to execute, or the result of an equal call. */
export async function begin(options: GovernOptions, given: Call): Promise<Claim | Finished> {
  const attempt = crypto.randomUUID();
  const call = { ...given, input: copyArguments(given.input) };
  const described = await describe(options, { ...call, callId: call.callId ?? attempt });
  // A call stays with its server. A test that ends restores the variables, which may name a real one.
  const asking: Asking = { options: { ...options, ...readAccess(options) }, call, described, attempt };
  const answer = await ask(asking);

  if (answer.status === 'run') return accept(asking, answer);
  if (answer.status === 'done') return readEarlierResult(answer);
  if (answer.status === 'unknown') return lookUp(asking, answer, answer.message);
  if (answer.status === 'waiting') {
    await withdrawIfAborted(asking);
    const runsLater = options.later === true && answer.waitsFor !== 'call';
    if (runsLater && call.takesContext !== false && call.listContext?.() !== undefined) warnAboutContext(call.tool);
    if (runsLater) throwForActivity(new LaterError(answer.message, answer.id));
    throw new CallError('waiting', answer.message, answer.id);
  }
  const quotesTool = answer.error !== undefined;
  throw new CallError(answer.status, answer.message, answer.id, answer.cause, quotesTool);
}

async function ask(asking: Asking): Promise<LastAnswer> {
  try {
    return await waitForClaim(asking);
  } catch (error) {
    if (error instanceof OutageError) warn(`${asking.call.tool} was not executed: ${error.advice}`);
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
    await report(asking, answer, { outcome: 'failed', unstarted: true, error: obstacle });
    await withdrawIfAborted(asking);
    throw new CallError('failed', `Not executed: ${obstacle}`, id, new NothingHappened(obstacle));
  }
  if (badEdit !== undefined) {
    await report(asking, answer, { outcome: 'failed', error: badEdit });
    throw new CallError('failed', `Not executed: ${badEdit}`, id, new NothingHappened(badEdit));
  }
  return {
    actionId: id,
    input: applyEdits(call.input, edits),
    note: describeEdits(answer),
    finish: (result) => finish(asking, answer, result),
    finishUnstored: () => report(asking, answer, { outcome: 'happened' }),
    fail: (cause, isSilent = false) => fail(asking, answer, cause, isSilent),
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
  if (!isInTime) return 'the permission arrived too late. Make the same call again.';
  // An object that cannot be copied is still shared with the program.
  const isUnchanged = tryTo(() => stringify(toArguments(call.input))) === JSON.stringify(described['input']);
  return isUnchanged ? undefined : 'the program changed the arguments after it made the call.';
}

function readEarlierResult(answer: DoneAnswer): Finished {
  const edited = describeEdits(answer);
  if (!('result' in answer)) throw new CallError('done', joinSentences(answer.message, edited, answer.note), answer.id);
  const repeated = answer.isReplay ? undefined : `This call was already executed at ${answer.at} and was not repeated.`;
  const note = joinSentences(repeated, edited, answer.note);
  return { result: answer.result, note: note === '' ? undefined : note };
}

function describeEdits({ edits }: Action): string | undefined {
  return edits && `An approver changed these arguments before the call ran: ${JSON.stringify(edits)}.`;
}

function joinSentences(...sentences: (string | undefined)[]): string {
  return sentences.filter((each) => each !== undefined).join(' ');
}

async function finish(asking: Asking, action: Action, result: unknown): Promise<Finished> {
  const stored = asking.options.store === false ? undefined : toStored(result);
  await report(asking, action, { outcome: 'happened', result: stored });
  return { result, note: describeEdits(action) };
}

function toStored(result: unknown): unknown {
  // The JSON of a command of LangGraph leaves out the graph that it is meant for.
  return field(result, 'lg_name') === 'Command' ? { ...(result as Fields) } : (result ?? null);
}

async function fail(asking: Asking, answer: RunAnswer, cause: unknown, isSilent: boolean): Promise<Finished> {
  const { id } = answer;
  const error = toText(cause);
  const isCertain = !isSilent && hadNoEffect(asking.options, cause);
  const isHarmless = !isSilent && !isAborted(asking.call) && answer.reversible === true;
  await report(asking, answer, { outcome: isCertain || isHarmless ? 'failed' : 'unknown', error });
  if (isCertain) throw new CallError('failed', `Not executed: ${error}`, id, cause, true);
  if (isHarmless) throw new CallError('failed', `The tool failed: ${error}`, id, cause, true);
  const message = `It is not known whether this call took effect: ${error} (action ${id}). ${AFTER_ERROR}`;
  return lookUp(asking, answer, message, cause);
}

/** Settles an unknown outcome if the option `lookUp` finds the effect, and throws `message` otherwise. */
async function lookUp(asking: Asking, action: Action, message: string, cause?: unknown): Promise<Finished> {
  let found: unknown;
  try {
    found = await asking.options.lookUp?.(applyEdits(asking.call.input, action.edits), action.id);
  } catch {
    // A search that fails has found nothing.
  }
  if (found === undefined || found === null) throw new CallError('unknown', message, action.id, cause, true);
  return finish(asking, action, found);
}

function report({ options, call, attempt }: Asking, { id }: Action, outcome: Fields): Promise<void> {
  // Only a server that knows `later` accepts this field.
  const aborted = options.later === true && isAborted(call) ? true : undefined;
  return reportOutcome(options, id, { attempt, ...outcome, aborted });
}
