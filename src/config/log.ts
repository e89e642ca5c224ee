import { types } from 'node:util';
import { TASK_QUEUES } from '../contract/ids.ts';
import { escapeControls } from '../values/plain-text.ts';
import { listSecretSpellings, redactKnownSecrets, redactSecretsIn } from '../values/secrets.ts';

const LOG_LEVELS = ['TRACE', 'DEBUG', 'INFO', 'WARN', 'ERROR'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

export interface LogSettings {
  /** Default: `WARN` for workers, `INFO` for the page. */
  readonly level?: LogLevel | undefined;
  /** Default: `text` if standard error is a terminal, otherwise `json`. */
  readonly format?: 'json' | 'text' | undefined;
}

/** Writes one line to standard error, unless its level is below the configured one. */
export type Log = (level: LogLevel, message: string, details?: Readonly<Record<string, unknown>>) => void;

/**
 * Returns a log that writes the same fields in every process, without recognizable credentials. It also removes the
 * exact `secrets` from the `error` field.
 */
export function createLog({ level = 'WARN', format }: LogSettings, secrets: readonly string[] = []): Log {
  const spellings = listSecretSpellings(secrets);
  const isText = format === undefined ? process.stderr.isTTY : format === 'text';
  return (entryLevel, message, details = {}) => {
    if (LOG_LEVELS.indexOf(entryLevel) < LOG_LEVELS.indexOf(level) || SDK_REMARKS.has(message)) return;
    const entry = toRedactedLogEntry(entryLevel, message, details, spellings);
    process.stderr.write(`${isText ? formatLogEntryAsText(entry) : JSON.stringify(entry)}\n`);
  };
}

/** Returns the fields of one line, without details that only developers of Temporal's SDK need. */
function toRedactedLogEntry(
  level: LogLevel,
  message: string,
  details: Readonly<Record<string, unknown>>,
  secrets: readonly string[],
): Readonly<Record<string, unknown>> {
  const { role, taskQueue, workflowId, activityType, attempt, error, requestId, ...more } = details;
  const rest = Object.entries(more).filter(([name]) => !SDK_DETAILS.has(name));
  const [, kind, id] = /^(run|agent|action|approval)\/([^/]+)/.exec(String(workflowId)) ?? [];
  const isOfRun = kind === 'run' || kind === 'agent';
  const fields = {
    time: new Date().toISOString(),
    level,
    message,
    role: role ?? Object.entries(TASK_QUEUES).find(([, queue]) => queue === taskQueue)?.[0],
    run: isOfRun ? id : undefined,
    request: requestId ?? (isOfRun ? undefined : id),
    workflowId,
    activity: activityType,
    attempt,
    ...toErrorFields(error, secrets),
    ...Object.fromEntries(rest),
  };
  // JSON cannot represent errors and bigints.
  const plain = JSON.stringify(fields, (_, value: unknown) => {
    if (isError(value)) return messageWithCauses(value);
    return typeof value === 'bigint' ? String(value) : value;
  });
  return redactSecretsIn(JSON.parse(plain) as Record<string, unknown>);
}

// Each worker serves one role, so these messages are expected.
const SDK_REMARKS: ReadonlySet<string> = new Set([
  'No workflows registered, not polling for workflow tasks',
  'No activities registered, not polling for activity tasks',
  'No Nexus services registered, not polling for Nexus tasks',
]);

const SDK_DETAILS: ReadonlySet<string> = new Set([
  'taskToken',
  'isLocal',
  'sdkComponent',
  'namespace',
  'activityId',
  'activityRunId',
  'runId',
  'workflowRunId',
  'workflowType',
]);

function toErrorFields(error: unknown, secrets: readonly string[]): Readonly<Record<string, unknown>> {
  const redact = (text: string): string => redactKnownSecrets(text, secrets);
  if (!isError(error)) return { error: typeof error === 'string' ? redact(error) : error };
  const type = 'type' in error && typeof error.type === 'string' ? error.type : error.name;
  return { errorType: type, error: redact(messageWithCauses(error)), stack: error.stack && redact(error.stack) };
}

function messageWithCauses(error: Error): string {
  const messages = [error.message];
  for (let cause = error.cause; isError(cause) && messages.length < 10; cause = cause.cause) {
    if (!messages.includes(cause.message)) messages.push(cause.message);
  }
  return messages.join(': ');
}

/** Recognizes errors from workflows too, which run in a sandbox with a different `Error` class. */
function isError(value: unknown): value is Error {
  return value instanceof Error || types.isNativeError(value);
}

function formatLogEntryAsText({ time, level, message, stack, ...fields }: Readonly<Record<string, unknown>>): string {
  const pairs = Object.entries(fields).map(([name, value]) => {
    const text = JSON.stringify(value);
    return `${name}=${/^"[\w./:@-]+"$/.test(text) ? text.slice(1, -1) : text}`;
  });
  // Errors with a specific type are expected, so their message is sufficient without the stack.
  const { errorType = '' } = fields;
  const isUnexpected = typeof errorType === 'string' && /^(?:\w*Error)?$/.test(errorType);
  const calls = isUnexpected && typeof stack === 'string' ? (stack.match(/^ +at .+$/gm) ?? []) : [];
  const line = [time, level, message, ...pairs].join(' ');
  return [line, ...calls].map(escapeControls).join('\n');
}
