import { UNSUPPORTED_VERSION, type Packet } from './message.ts';

/** Why a request has no answer. */
export interface NoAnswer {
  /** Completes the sentence "The MCP server NAME …". */
  readonly why: string;
  /** False only if the server has certainly not executed the request. */
  readonly isSent: boolean;
  /** Set if another attempt would not help. */
  readonly isFinal?: true;
  /** Set with `isFinal` if a later attempt might still work, as after a timeout. */
  readonly isTemporary?: true;
  /** The HTTP status with which a remote server has answered. */
  readonly status?: number | undefined;
  readonly retryAfterSeconds?: number | undefined;
  /** Set if the login does not permit the request, so that the model must not try again. */
  readonly isForbidden?: true;
  /** Set if signing in again may help. */
  readonly needsLogin?: true;
  /** Set if a remote server no longer knows the session. */
  readonly isExpired?: true;
  /** With `isExpired`: replaces `why` if the session turns out to be fine, so that only the request was refused. */
  readonly refusal?: string;
  /** Set if the server doesn't speak the request's version of the protocol. */
  readonly isWrongVersion?: true;
  /** Set if the server has asked for input during a hidden request. */
  readonly needsInput?: true;
}

/** Describes an error that a server has sent as its answer. */
export function describeHttpStatus({ status = 200, retryAfterSeconds, rpc }: Packet): Partial<NoAnswer> {
  return {
    status,
    retryAfterSeconds,
    ...(status === 429 && { isTemporary: true }),
    ...(rpc.error?.code === UNSUPPORTED_VERSION && { isWrongVersion: true }),
  };
}

export class Unanswered extends Error {
  readonly failure: NoAnswer;

  constructor(failure: NoAnswer, message = failure.why) {
    super(message);
    this.failure = failure;
  }
}

/** A login could not be renewed, but hasn't ended. */
export class RenewalFailed extends Error {}

/** One process of a local server, or one session with a remote one. */
export interface ServerLink {
  /** Set once a remote server has answered the handshake without a session ID. */
  readonly isSessionless?: boolean;
  /** `schema` is the input schema of the tool that the message calls. A request isn't sent after `beginByMs`. */
  send(packet: Packet, schema?: unknown, beginByMs?: number): void;
  /** Says that nobody waits for a request any longer, so that its own stream needn't be read. */
  release?(id: unknown): void;
  close(): Promise<void>;
}

export interface LinkEvents {
  /** `about` is the id of the request on whose stream the message has arrived. */
  onPacket(packet: Packet, about?: unknown): void;
  /** Without an id, all open requests have failed. */
  onFailure(failure: NoAnswer, id?: unknown): void;
  /** The link takes no more messages. */
  onEnd(failure: NoAnswer): void;
  /** Receives what the server prints beside its messages. */
  onOutput(text: string): void;
}

export const TOO_LARGE: NoAnswer = { why: 'has sent a message larger than 64 MB', isSent: true, isFinal: true };
