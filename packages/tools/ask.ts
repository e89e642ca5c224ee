import { requireOpenActivity, withActivitySignal } from './activity.ts';
import { copyArguments } from './arguments.ts';
import { describe, type Call } from './call.ts';
import { post, readAccess, RETRY_MS, type Answer } from './connection.ts';
import { findContext, type Found } from './context.ts';
import { CallError, hadNoEffect } from './errors.ts';
import type { GovernOptions } from './options.ts';
import { sleep, toText, type Fields } from './values.ts';
import { warn } from './warnings.ts';

// Proxies close connections that stay silent for 30 seconds.
const POLL_SECONDS = 25;
// An aborted run waits this long for a server that does not answer.
const WITHDRAW_SECONDS = 5;

interface Asking {
  readonly described: Fields;
  readonly attempt: string;
  /** Learns the id of the action as soon as the call has one. */
  readonly onAction: (id: string) => void;
}

/** Waits without an attempt, so that a caller that is aborted or dies while it waits has claimed nothing. */
export async function waitForClaim(options: GovernOptions, call: Call, asking: Asking): Promise<Answer> {
  const { described, attempt, onAction } = asking;
  const { pause, waitSeconds = 300 } = options;
  const signal = call.signal as AbortSignal | undefined;
  const until = Date.now() + waitSeconds * 1_000;
  // The end of an equal call that is running would not resume a paused run.
  const canWait = ({ status, isRunning }: Answer): boolean =>
    status === 'waiting' && (!pause || isRunning === true) && Date.now() < until;
  let [answer, announced] = [] as [Answer?, (string | undefined)?];
  let [found, sentAt, tries]: [Found, number, number] = [{ fields: {} }, 0, 0];
  // Called for each try, because facts from before an outage are stale.
  const toClaim = async (): Promise<Fields> => {
    if (answer?.status !== 'run') found = await findContext(options, call, answer?.edits);
    [sentAt, tries] = [Date.now(), tries + 1];
    return { ...described, ...found.fields, attempt };
  };
  for (let round = 0; ; round += 1) {
    signal?.throwIfAborted();
    answer = await post(options, '', toClaim, { until: round === 0 || pause ? 0 : until, signal, isClaim: true });
    const { status, startWithinMs = 0 } = answer;
    if (answer.id !== undefined) onAction(answer.id);
    // The permission may have run out on its way. The same attempt can ask how much of it is left.
    if (status === 'run' && startWithinMs > 0 && Date.now() - sentAt > startWithinMs && !signal?.aborted) continue;
    // The unknown outcome may be that of an earlier try, whose answer was lost. Mandate refuses the report otherwise.
    if (status === 'unknown' && tries > 1) {
      tries = 0;
      const path = `/${encodeURIComponent(answer.id ?? '')}/outcome`;
      if ((await post(options, path, { attempt, outcome: 'failed', unstarted: true })).status === 'recorded') continue;
    }
    if (status === 'failed' && 'cause' in found) {
      signal?.throwIfAborted();
      // Other errors may quote facts, which are not for the model.
      if (hadNoEffect(options, found.cause))
        return { ...answer, message: `Not executed: ${toText(found.cause)}`, cause: found.cause };
      warn(`the context of ${call.tool} is missing: ${toText(found.cause)}`);
      return { ...answer, cause: found.cause };
    }
    while (canWait(answer)) {
      if (answer.id !== announced && announce(options, call, answer)) announced = answer.id;
      // JSON has no number for an endless wait.
      const totalWaitSeconds = Math.max(0, Math.min(Number.MAX_SAFE_INTEGER, (until - Date.now()) / 1_000));
      const seconds = Math.min(POLL_SECONDS, totalWaitSeconds);
      const poll = { ...described, ...found.fields, waitSeconds: seconds, totalWaitSeconds };
      answer = await post(options, '', poll, { until, signal: withActivitySignal(signal), seconds });
      if (answer.id !== undefined) onAction(answer.id);
      await requireOpenActivity(answer.id);
    }
    // LangGraph's interrupt throws, except that it first returns the values of earlier resumes.
    if (answer.status === 'waiting' && typeof pause === 'function') await pause({ mandate: answer.id ?? '' });
    else if (answer.status !== 'ready') return answer;
    // An approved call that a limit holds back is ready at once, each time.
    if (round > 0) await sleep(RETRY_MS);
  }
}

/** Prints where to decide, and returns true, if a call waits for a request and not for a limit or an equal call. */
function announce(options: GovernOptions, { tool }: Call, { id = '', message = '' }: Answer): boolean {
  if (!message.includes(`request ${id}`)) return false;
  warn(
    `${tool} waits for a person. Decide at ${readAccess(options).url}/requests/${id} or with: mandate approve ${id}`,
  );
  return true;
}

/** Starts or finds the request of a call, and claims nothing. Mandate may take `seconds` longer to answer. */
export async function askOnce(options: GovernOptions, given: Call, seconds = 0): Promise<Answer> {
  const call = { ...given, input: copyArguments(given.input) };
  const described = await describe(options, call);
  const found = await findContext(options, call);
  const answer = await post(options, '', { ...described, ...found.fields }, { seconds });
  return { ...answer, cause: found.cause };
}

/** Returns whether a call waits for people or a limit. Refusals are reported when the tool is executed. */
export async function isWaiting(options: GovernOptions, call: Call): Promise<boolean> {
  try {
    const { status, isRunning } = await askOnce(options, call);
    return status === 'waiting' && isRunning !== true;
  } catch (error) {
    if (error instanceof CallError) return false;
    throw error;
  }
}

/** Never throws, because the caller has left, and a request that stays open executes nothing. */
export async function withdraw(
  options: GovernOptions,
  id: string,
  body: { session: unknown; reason: string },
): Promise<void> {
  const retrySeconds = Math.min(options.retrySeconds ?? WITHDRAW_SECONDS, WITHDRAW_SECONDS);
  await post({ ...options, retrySeconds }, `/${encodeURIComponent(id)}/withdraw`, body).catch((error: unknown) =>
    warn(`request ${id} is not withdrawn: ${toText(error).replace(/^Not executed: /, '')}`),
  );
}
