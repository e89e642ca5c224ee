import { readAccess } from './access.ts';
import { requireOpenActivity, withActivitySignal } from './activity.ts';
import type { Answer, LastAnswer, Refusal, RunAnswer, WaitingAnswer } from './answer.ts';
import type { Asking } from './call.ts';
import { post, postCall, RETRY_MS } from './connection.ts';
import { findContext, type Found } from './context.ts';
import { AccessError, classifyFailure } from './errors.ts';
import { giveBack, giveBackLater } from './give-back.ts';
import {
  CORRECT_OR_TELL,
  describeTemporaryFailure,
  notDone,
  UNCONFIRMED,
  UNREACHABLE,
  UNREACHABLE_FOR_LATER,
} from './messages.ts';
import type { GovernOptions } from './options.ts';
import { OutageError } from './outage.ts';
import { sleep, toText, type Fields } from './values.ts';
import { warn } from './warnings.ts';

// Proxies close connections that stay silent for 30 seconds.
const POLL_SECONDS = 25;

interface Wait {
  readonly asking: Asking;
  readonly signal: AbortSignal | undefined;
  /** When `waitSeconds` are over. */
  readonly until: number;
  found: Found;
  /** When the last claim was sent. */
  sentAt: number;
  claimsSent: number;
  announcedId?: string;
  /** Whether Mandate may have received any of the requests. */
  mayHaveArrived?: boolean;
  mayHoldClaim?: boolean;
  /** Whether the last answer said that a duplicate is running. */
  awaitsDuplicate?: boolean;
}

/** Asks until the call has a claim or an outcome, or must stop waiting. */
export async function waitForClaim(asking: Asking): Promise<LastAnswer> {
  const { waitSeconds = 300 } = asking.options;
  const wait: Wait = {
    asking,
    signal: asking.call.signal as AbortSignal | undefined,
    until: Date.now() + waitSeconds * 1_000,
    found: { fields: {} },
    sentAt: 0,
    claimsSent: 0,
  };
  try {
    return await keepAsking(wait);
  } catch (error) {
    if (wait.mayHoldClaim) await giveBack(asking);
    throw explainOutage(wait, error);
  }
}

async function keepAsking(wait: Wait): Promise<LastAnswer> {
  const { pause } = wait.asking.options;
  let answer: Answer | undefined;
  for (let round = 0; ; round += 1) {
    answer = await claim(wait, answer);
    if (answer.status === 'run' && mayHaveExpired(wait, answer)) continue;
    if (answer.status === 'unknown' && (await takeBackLostClaim(wait, answer.id))) continue;
    if (answer.status === 'failed' && 'cause' in wait.found) return explainMissingFacts(wait, answer);

    while (answer.status === 'waiting' && canWait(wait, answer)) answer = await poll(wait, answer);

    // LangGraph's interrupt throws, except that it first returns the values of earlier resumes.
    if (answer.status === 'waiting' && typeof pause === 'function') await pause({ mandate: answer.id });
    else if (answer.status !== 'ready') return answer;
    // An approved call that a limit holds back is ready at once, each time.
    if (round > 0) await sleep(RETRY_MS);
  }
}

async function claim(wait: Wait, previous: Answer | undefined): Promise<Answer> {
  const { asking, signal } = wait;
  const { options, call, described, attempt } = asking;
  signal?.throwIfAborted();
  // Called for each try, because facts from before an outage are stale.
  const toBody = async (): Promise<Fields> => {
    if (previous?.status !== 'run') wait.found = await findContext(options, call, previous?.edits);
    wait.sentAt = Date.now();
    wait.claimsSent += 1;
    return { ...described, ...wait.found.fields, attempt };
  };
  // Only a call that already waits in this process sits out an outage.
  const outlastsOutage = previous !== undefined && !endsEarly(options);
  const answer = await postCall(options, toBody, {
    until: outlastsOutage ? wait.until : 0,
    signal,
    isClaim: true,
    onLost() {
      wait.mayHaveArrived = true;
      wait.mayHoldClaim = true;
    },
    // The first report that the tool never started may have overtaken this claim.
    onLateAnswer({ status }) {
      if (status === 'run') giveBackLater(asking);
    },
  });
  remember(wait, answer);
  return answer;
}

function remember(wait: Wait, answer: Answer): void {
  if (answer.id !== undefined) wait.asking.actionId = answer.id;
  wait.mayHaveArrived = true;
  wait.mayHoldClaim = answer.status === 'run' || answer.status === 'unknown';
  wait.awaitsDuplicate = answer.status === 'waiting' && answer.waitsFor === 'call';
}

/** The model only reads "Not done" if the effect can't happen without another call. */
function explainOutage({ asking, mayHaveArrived = false, awaitsDuplicate }: Wait, error: unknown): unknown {
  const { url } = readAccess(asking.options);
  const isLater = asking.options.later === true;
  const mayHappen = (isLater && mayHaveArrived) || awaitsDuplicate === true;
  // A refused retry says nothing about the try whose answer was lost.
  if (error instanceof AccessError && mayHappen) return new OutageError(url, error, UNCONFIRMED, true);
  if (!(error instanceof OutageError)) return error;
  if (mayHappen) return new OutageError(url, error.cause, UNCONFIRMED, true);
  return new OutageError(url, error.cause, isLater ? UNREACHABLE_FOR_LATER : UNREACHABLE, mayHaveArrived);
}

/** Waits without an attempt, so that a caller that is aborted or dies while it waits has claimed nothing. */
async function poll(wait: Wait, waiting: WaitingAnswer): Promise<Answer> {
  const { asking, until } = wait;
  announce(wait, waiting);
  const secondsLeft = Math.max(0, (until - Date.now()) / 1_000);
  // JSON has no number for an endless wait.
  const totalWaitSeconds = Math.min(secondsLeft, Number.MAX_SAFE_INTEGER);
  const seconds = Math.min(secondsLeft, POLL_SECONDS);
  const body = { ...asking.described, ...wait.found.fields, waitSeconds: seconds, totalWaitSeconds };
  const answer = await postCall(asking.options, body, { until, seconds, signal: withActivitySignal(wait.signal) });
  remember(wait, answer);
  await requireOpenActivity(answer.id);
  return answer;
}

/** Returns whether a call leaves the wait for people and limits to its framework, or to `runApproved`. */
function endsEarly({ pause, later }: GovernOptions): boolean {
  return Boolean(pause) || later === true;
}

function canWait({ asking, until }: Wait, { waitsFor }: WaitingAnswer): boolean {
  if (Date.now() >= until) return false;
  // The end of a duplicate call that is running would not resume a paused run.
  if (waitsFor === 'call') return true;
  return !endsEarly(asking.options);
}

/** A permission can run out on its way. The same attempt then asks how much of it is left. */
function mayHaveExpired({ signal, sentAt }: Wait, { startWithinMs }: RunAnswer): boolean {
  if (signal?.aborted === true || startWithinMs <= 0) return false;
  return Date.now() - sentAt > startWithinMs;
}

/** An unknown outcome may be that of an earlier try, whose answer was lost. Mandate refuses the report otherwise. */
async function takeBackLostClaim(wait: Wait, actionId: string): Promise<boolean> {
  if (wait.claimsSent <= 1) return false;
  wait.claimsSent = 0;
  const { options, attempt } = wait.asking;
  const report = { attempt, outcome: 'failed', unstarted: true };
  const { status } = await post(options, `/${encodeURIComponent(actionId)}/outcome`, report);
  return status === 'recorded';
}

function explainMissingFacts({ asking, signal, found }: Wait, refusal: Refusal): Refusal {
  const { cause } = found;
  signal?.throwIfAborted();
  const failure = classifyFailure(asking.options, cause);
  if (failure === 'final') return { ...refusal, message: notDone(toText(cause), CORRECT_OR_TELL), cause };
  if (failure === 'temporary') return { ...refusal, message: describeTemporaryFailure(toText(cause)), cause };
  // Other errors may quote facts, which are not for the model.
  warn(`the context of ${asking.call.tool} is missing: ${toText(cause)}`);
  return { ...refusal, cause };
}

/** Prints where to decide, once for each request. */
function announce(wait: Wait, { id, waitsFor }: WaitingAnswer): void {
  if (waitsFor !== 'person' || id === wait.announcedId) return;
  wait.announcedId = id;
  const { options, call } = wait.asking;
  const { url } = readAccess(options);
  warn(`${call.tool} needs approval. Decide at ${url}/requests/${id} or with: mandate approve ${id}`);
}
