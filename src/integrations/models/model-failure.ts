import { ApplicationFailure, type Info } from '@temporalio/activity';
import { LRUCache } from 'lru-cache';
import { redactKnownSecrets, redactSecrets } from '../../values/secrets.ts';
import { truncate } from '../../values/truncate.ts';

/** How often a call may fail in each way. The loop repeats it for as long as the turn lasts, so doubtful ways have a limit. */
const KINDS = {
  permanent: { type: 'ModelFailed', attempts: 1 },
  /** The loop shortens the conversation. */
  tooLong: { type: 'ContextTooLong', attempts: 1 },
  /** Cached tokens may not count toward the limit that this request exceeds, so waiting comes before shortening. */
  overMinuteLimit: { type: 'ModelRateLimited', attempts: 3 },
  rateLimit: { type: 'ModelRateLimited', attempts: Infinity },
  outage: { type: 'ModelUnavailable', attempts: Infinity },
  /** About half an hour. Ollama also answers 500 if a model will never fit into memory. */
  serverError: { type: 'ModelUnavailable', attempts: 35 },
  /** About five minutes. */
  unknownHost: { type: 'ModelUnavailable', attempts: 10 },
  /** Each of these may be billed. */
  brokenReply: { type: 'ModelUnavailable', attempts: 5 },
  timeout: { type: 'ModelUnavailable', attempts: 3 },
} as const;
export type FailureKind = keyof typeof KINDS;

const MAX_MESSAGE_LENGTH = 1_000;
const MAX_BACKOFF_SECONDS = 30;

// Temporal only counts all attempts together, and one broken reply after a long rate limit mustn't fail the run.
const failureCounts = new LRUCache<string, number>({ max: 10_000 });

export class ModelFailure extends Error {
  readonly kind: FailureKind;
  readonly retryAfterSeconds: number | undefined;

  constructor(kind: FailureKind, message: string, retryAfterSeconds?: number) {
    super(message);
    this.kind = kind;
    this.retryAfterSeconds = retryAfterSeconds;
  }
}

/** Has no cause and no stack, because a server's error may quote one of the `secrets`. */
export function toActivityFailure(failure: ModelFailure, info: Info, secrets: readonly string[]): ApplicationFailure {
  const { kind, retryAfterSeconds } = failure;
  const isFinal = isLastAttempt(kind, info);
  const finalKind = kind === 'tooLong' || kind === 'overMinuteLimit' ? 'tooLong' : 'permanent';
  const spellings = secrets.flatMap((each) => [each, each.replaceAll('/', '\\/'), encodeURIComponent(each)]);
  const message = truncate(redactSecrets(redactKnownSecrets(failure.message, spellings)), MAX_MESSAGE_LENGTH);
  // A server may keep saying "one second" for hours, and this delay replaces Temporal's own backoff.
  const backoffSeconds = Math.min(2 ** (info.attempt - 1), MAX_BACKOFF_SECONDS);
  const created = ApplicationFailure.create({
    message,
    type: KINDS[isFinal ? finalKind : kind].type,
    nonRetryable: isFinal,
    ...(!isFinal && retryAfterSeconds && { nextRetryDelay: Math.max(retryAfterSeconds, backoffSeconds) * 1_000 }),
  });
  created.stack = '';
  return created;
}

function isLastAttempt(kind: FailureKind, { workflowExecution, activityId }: Info): boolean {
  const key = `${workflowExecution?.runId}/${activityId}/${kind}`;
  const count = (failureCounts.get(key) ?? 0) + 1;
  failureCounts.set(key, count);
  return count >= KINDS[kind].attempts;
}
