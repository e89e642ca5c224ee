import { applyEdits, checkEdits, copyArguments, toArguments } from './arguments.ts';
import { waitForClaim, withdraw } from './ask.ts';
import { describe, findKey, isAborted, type Call } from './call.ts';
import { reportOutcome, type Answer } from './connection.ts';
import { CallError, hadNoEffect, NothingHappened, type CallStatus } from './errors.ts';
import { stringify } from './json.ts';
import type { GovernOptions } from './options.ts';
import { field, isStream, toText, tryTo, type Fields } from './values.ts';

export interface Finished {
  readonly result: unknown;
  /** What the model must know besides the result. */
  readonly note: string | undefined;
}

/** The permission to execute a call. Exactly one of its functions must be called afterwards. */
interface Claim {
  readonly actionId: string;
  readonly input: unknown;
  readonly note: string | undefined;
  finish(result: unknown): Promise<Finished>;
  /** Throws, unless `lookUp` finds the effect. */
  fail(error: unknown, isSilent?: boolean): Promise<Finished>;
}

export type Execute = (input: unknown, actionId: string) => unknown;
export const ABANDONED = 'its stream was not read to the end';

export async function runOnce(options: GovernOptions, call: Call, execute: Execute): Promise<Finished> {
  const claim = await begin(options, call);
  if ('result' in claim) return claim;
  let result: unknown;
  try {
    result = await execute(claim.input, claim.actionId);
  } catch (error) {
    return claim.fail(error);
  }
  return conclude(claim, call, result);
}

async function conclude(claim: Claim, call: Call, result: unknown): Promise<Finished> {
  const error = call.findError?.(result);
  return error === undefined ? claim.finish(result) : claim.fail(error).catch(() => ({ result, note: undefined }));
}

/** Passes on the parts of a streaming tool. The last part is its result. */
export async function* streamOnce(options: GovernOptions, call: Call, execute: Execute): AsyncGenerator<unknown, void> {
  const claim = await begin(options, call);
  call.onNote?.(claim.note);
  if ('result' in claim) {
    yield claim.result;
    return;
  }
  let isAbandoned = true;
  let last: unknown;
  try {
    last = await execute(claim.input, claim.actionId);
    const parts = isStream(last) ? last : undefined;
    if (parts !== undefined) last = undefined;
    for await (last of parts ?? []) yield last;
    isAbandoned = false;
    const { result } = await conclude(claim, call, last);
    if (parts !== undefined && result === last) return;
    last = result;
  } catch (error) {
    isAbandoned = false;
    last = (await claim.fail(error)).result;
  } finally {
    if (isAbandoned) await claim.fail(new Error(ABANDONED), true).catch(() => undefined);
  }
  yield last;
}

/** Returns the permission to execute, or the result of an equal call. */
async function begin(options: GovernOptions, given: Call): Promise<Claim | Finished> {
  const attempt = crypto.randomUUID();
  const call = { ...given, input: copyArguments(given.input) };
  const described = await describe(options, { ...call, callId: call.callId ?? attempt });
  let requestId: string | undefined;
  const withdrawIfAborted = async (): Promise<void> => {
    if (options.withdrawOnAbort === true && isAborted(call) && requestId !== undefined)
      await withdraw(options, requestId, { session: described['session'], reason: 'The run was aborted.' });
  };
  const answer = await waitForClaim(options, call, { described, attempt, onAction: (id) => (requestId = id) }).catch(
    async (error: unknown) => {
      await withdrawIfAborted();
      throw error;
    },
  );
  const { status, id: actionId = '', edits } = answer;
  const note = edits && `An approver changed these arguments before the call ran: ${JSON.stringify(edits)}.`;
  const report = (outcome: Fields): Promise<void> => reportOutcome(options, actionId, { attempt, ...outcome });
  const finish = async (result: unknown): Promise<Finished> => {
    await report({ outcome: 'happened', ...(options.store !== false && { result: toStored(result) }) });
    return { result, note };
  };
  const lookUp = async (message: string, cause?: unknown): Promise<Finished> => {
    // A search that fails has found nothing.
    const found = await (async () => options.lookUp?.(applyEdits(call.input, edits), actionId))().catch(
      () => undefined,
    );
    if (found === undefined || found === null) throw new CallError('unknown', message, actionId, cause, true);
    return finish(found);
  };
  const fail = async (cause: unknown, isSilent = false): Promise<Finished> => {
    const error = toText(cause);
    const isCertain = !isSilent && hadNoEffect(options, cause);
    const isHarmless = !isSilent && !isAborted(call) && answer.reversible === true;
    await report({ outcome: isCertain || isHarmless ? 'failed' : 'unknown', error });
    if (isCertain) throw new CallError('failed', `Not executed: ${error}`, actionId, cause, true);
    if (isHarmless) throw new CallError('failed', `The tool failed: ${error}`, actionId, cause, true);
    const advice =
      'If the error plainly refuses the call, correct the arguments or tell the user. Otherwise do not try to do the same in another way.';
    return lookUp(`It is not known whether this call took effect: ${error} (action ${actionId}). ${advice}`, cause);
  };

  if (status === 'unknown') return lookUp(answer.message ?? '');
  if (status === 'done') {
    const again = answer.isReplay ? undefined : `This call was already executed at ${answer.at} and was not repeated.`;
    if ('result' in answer) return { result: answer.result, note: [again, note].join(' ').trim() || undefined };
    throw new CallError('done', [answer.message, note].join(' ').trim(), actionId);
  }
  if (status === 'waiting') await withdrawIfAborted();
  if (status !== 'run')
    throw new CallError(
      status as CallStatus,
      answer.message ?? 'Not executed.',
      answer.id,
      answer.cause,
      'error' in answer,
    );
  const badEdit = (await checkEdits(call, edits)) ?? checkEditedKey(options, call, edits);
  const obstacle = findObstacle(call, answer, described);
  if (obstacle !== undefined) {
    await report({ outcome: 'failed', unstarted: true, error: obstacle });
    await withdrawIfAborted();
    throw new CallError('failed', `Not executed: ${obstacle}`, actionId, new NothingHappened(obstacle));
  }
  if (badEdit !== undefined) {
    await report({ outcome: 'failed', error: badEdit });
    throw new CallError('failed', `Not executed: ${badEdit}`, actionId, new NothingHappened(badEdit));
  }
  return { actionId, input: applyEdits(call.input, edits), note, finish, fail };
}

/** An edit from order 1 to order 2 would be recorded under the key of order 1, and order 2 could run again. */
function checkEditedKey(options: GovernOptions, { tool, input }: Call, edits: Fields | undefined): string | undefined {
  const toKey = (each: unknown): unknown => tryTo(() => findKey(options, tool, each));
  if (edits === undefined || toKey(applyEdits(input, edits)) === toKey(input)) return undefined;
  return `an approver changed an argument on which the key depends. Make the call again with these arguments: ${JSON.stringify(edits)}.`;
}

/** Returns why a permitted call must not start. Its approval stays usable. */
function findObstacle(call: Call, { startWithinMs = 0 }: Answer, described: Fields): string | undefined {
  if (isAborted(call)) return 'the call was aborted.';
  if (startWithinMs <= 0) return 'the permission arrived too late. Make the same call again.';
  // An object that cannot be copied is still shared with the program.
  const isUnchanged = tryTo(() => stringify(toArguments(call.input))) === JSON.stringify(described['input']);
  return isUnchanged ? undefined : 'the program changed the arguments after it made the call.';
}

function toStored(result: unknown): unknown {
  // The JSON of a command of LangGraph leaves out the graph that it is meant for.
  return field(result, 'lg_name') === 'Command' ? { ...(result as Fields) } : (result ?? null);
}
