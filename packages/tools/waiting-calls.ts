import { post } from './connection.ts';
import { CallError } from './errors.ts';
import { NOT_CANCELLED } from './messages.ts';
import { requireKnownOptions, type GovernOptions } from './options.ts';
import { OutageError } from './outage.ts';
import { isObject, typeOf, type Fields } from './values.ts';
import { warn } from './warnings.ts';

export interface SessionCall {
  readonly actionId: string;
  readonly tool: string;
  /** The framework's id of the call. */
  readonly callId: string;
  /** The session's own arguments, without edits. Missing if retention has removed them. */
  readonly input?: Readonly<Record<string, unknown>>;
}

export interface WaitingCall extends SessionCall {
  /** `pending` needs approval, `approved` hasn't started, and `retrying` awaits its next attempt. */
  readonly status: 'pending' | 'approved' | 'retrying' | 'running';
  /** When the call was made, as an ISO time. */
  readonly since: string;
  /** With `retrying`: the ISO time of the next attempt. */
  readonly retryAt?: string;
}

export interface ListWaitingOptions extends Pick<GovernOptions, 'url' | 'agentKey' | 'retrySeconds'> {
  readonly session: string;
}

export interface WithdrawOptions extends ListWaitingOptions {
  /** The call to withdraw. Leave it out to withdraw all of the session's calls. */
  readonly actionId?: string;
  /** Recorded in the ledger. */
  readonly reason?: string | undefined;
}

export interface WithdrawResult {
  /** These calls will never run. */
  readonly withdrawn: SessionCall[];
  /** These calls have already started or run. They get no further attempt. */
  readonly tooLate: SessionCall[];
  /** Another session waits for the same action through `key`, so only this session's wait has ended. */
  readonly continuing: SessionCall[];
  /** Tells a model the result. */
  readonly message: string;
}

const LIST_OPTIONS: readonly string[] = ['session', 'url', 'agentKey', 'retrySeconds'];
const WITHDRAW_OPTIONS: readonly string[] = [...LIST_OPTIONS, 'actionId', 'reason'];

/** Returns the calls of a session that haven't ended, oldest first. Throws if Mandate is unreachable. */
export async function listWaiting(options: ListWaitingOptions): Promise<WaitingCall[]> {
  const session = readSession('listWaiting', options);
  requireKnownOptions('listWaiting', options, LIST_OPTIONS);
  const answer = await send('listWaiting', options, '/waiting', { session });
  return answer['calls'] as WaitingCall[];
}

/** Withdraws one of a session's calls, or all of them. It's safe to repeat. Throws if Mandate is unreachable. */
export async function withdraw(options: WithdrawOptions): Promise<WithdrawResult> {
  const session = readSession('withdraw', options);
  requireKnownOptions('withdraw', options, WITHDRAW_OPTIONS);
  const { actionId, reason } = options;
  // An ID that a lookup or a model failed to supply mustn't stand for all calls.
  if ('actionId' in options && !isFilled(actionId))
    throw new TypeError(`withdraw: actionId is ${describeValue(actionId)}. Pass the id of a waiting call.`);
  if (reason !== undefined && typeof reason !== 'string')
    throw new TypeError(`withdraw: reason is ${describeValue(reason)}. Pass a string.`);

  const body = { session, actionId, reason: isFilled(reason) ? reason : undefined };
  const answer = await send('withdraw', options, '/waiting/withdrawal', body, NOT_CANCELLED);
  const { withdrawn, tooLate, continuing, message } = answer as unknown as WithdrawResult;
  if (answer['status'] === 'refused') throw new CallError('invalid', message, actionId);
  return { withdrawn, tooLate, continuing, message };
}

async function send(
  name: string,
  options: ListWaitingOptions,
  path: string,
  body: Fields,
  outageMessage?: string,
): Promise<Fields> {
  try {
    return await post(options, path, body, { outageMessage });
  } catch (error) {
    if (error instanceof OutageError) warn(`${name} has failed: ${error.advice}`);
    throw error;
  }
}

function readSession(name: string, options: unknown): string {
  if (!isObject(options)) throw new TypeError(`${name} takes an object, as in ${name}({ session }).`);
  const { session } = options;
  // `govern` accepts a number too.
  if (isFilled(session) || Number.isFinite(session)) return String(session);
  throw new TypeError(`${name}: session is ${describeValue(session)}. Pass the id of the conversation.`);
}

function isFilled(value: unknown): value is string {
  return typeof value === 'string' && value.trim() !== '';
}

function describeValue(value: unknown): string {
  if (typeof value === 'string') return 'empty';
  return isObject(value) || typeof value === 'function' ? `of type ${typeOf(value)}` : String(value);
}
