import { MandateError } from '../client/error.ts';
import { BadConfiguration } from '../config/configuration-errors.ts';
import { quoteInvalidValue, toEscapedJson, escapeControls } from '../values/plain-text.ts';
import { createUnknownNamespaceError } from '../temporal/namespace.ts';
import { explainRefusal } from '../temporal/refusal.ts';
import { ENCRYPTED } from '../../packages/tools/shared/encrypted.ts';
import { formatFields, formatTable } from './output.ts';
import { readWidth } from './text-width.ts';

/** Details for programs, printed with `--json`. */
interface ErrorDetails extends ErrorOptions {
  readonly field?: string | undefined;
  readonly given?: unknown;
  readonly allowed?: readonly string[] | undefined;
  /** A table that belongs to the message, such as the ids that match. */
  readonly rows?: readonly (readonly string[])[];
  /** The commands that the user may have meant, each with what it does. Not printed with `--json`. */
  readonly suggestions?: readonly (readonly [command: string, purpose: string])[];
  /** The next step, usually a command. */
  readonly hint?: string | undefined;
}

/** An error that the user can fix. */
export class CommandError extends Error {
  override readonly name = 'CommandError';
  readonly type: string;
  readonly exitCode: number;
  readonly details: ErrorDetails;

  constructor(type: string, message: string, options: ErrorDetails & { readonly exitCode?: number } = {}) {
    const { exitCode = 1, cause, ...details } = options;
    super(message, cause === undefined ? {} : { cause });
    this.type = type;
    this.exitCode = exitCode;
    this.details = details;
  }
}

export const EXIT = { ok: 0, failed: 1, usage: 2, denied: 3 } as const;

/** Returns an error for a wrong argument or option. */
export function usageError(message: string, details: ErrorDetails = {}): CommandError {
  return new CommandError('Usage', message, { ...details, exitCode: EXIT.usage });
}

/** Returns an error for an option's value. `why` is a clause, such as `use a whole number`. */
export function invalidOption(option: string, given: string, why: string): CommandError {
  return usageError(`--${option} ${quoteInvalidValue(given)} is invalid: ${why}.`, { field: option, given });
}

/** Returns an error for invalid input, with a line for each problem. */
export function invalidInput(message: string, details: ErrorDetails = {}): CommandError {
  return new CommandError('InvalidInput', message, { ...details, exitCode: EXIT.usage });
}

const PREFIX = 'mandate: ';

/** Formats an error for people or as one JSON document, and returns its exit code. */
export function formatErrorForOutput(
  error: unknown,
  json: boolean,
): { readonly text: string; readonly exitCode: number } {
  const { type, message: problem, details, exitCode } = toCommandError(error);
  const { rows = [], suggestions = [] } = details;
  const width = json ? Infinity : readWidth(process.stderr);
  const message = rows.length === 0 ? problem : `${problem}\n${formatTable([], rows, '', width - PREFIX.length)}`;
  if (json) {
    const { field, given, allowed, hint } = details;
    return { text: toEscapedJson({ error: { type, message, field, given, allowed, hint } }), exitCode };
  }
  const lines = message.split('\n').map((line) => PREFIX + escapeControls(line));
  if (suggestions.length > 0)
    lines.push(
      formatFields(
        suggestions.map(([command, purpose]) => [`  mandate ${command}`, purpose]),
        width,
      ),
    );
  if (details.hint !== undefined) lines.push(`  ${escapeControls(details.hint)}`);
  return { text: lines.join('\n'), exitCode };
}

const EXIT_CODES: Readonly<Partial<Record<MandateError['type'], number>>> = {
  InvalidInput: EXIT.usage,
  NotAllowed: EXIT.denied,
};

function toCommandError(error: unknown): CommandError {
  if (error instanceof CommandError) return error;
  if (error instanceof MandateError) {
    const exitCode = EXIT_CODES[error.type] ?? EXIT.failed;
    return new CommandError(error.type, error.message, { exitCode, field: error.faults[0]?.path, cause: error });
  }
  if (error instanceof BadConfiguration) {
    return new CommandError('BadConfiguration', error.message, { exitCode: EXIT.usage, cause: error });
  }
  if (!(error instanceof Error)) return new CommandError('Unexpected', String(error));
  // Compares the name because Temporal's libraries load slowly.
  if (error.name === 'NamespaceNotFoundError' && 'namespace' in error) {
    return toCommandError(createUnknownNamespaceError(String(error.namespace), error));
  }
  // Mandate's own errors have explained their cause.
  const refusal = error.name === 'Error' || error.name === 'ServiceError' ? explainRefusal(error) : undefined;
  if (refusal !== undefined) return new CommandError('NoServer', refusal, { cause: error });
  if (joinErrorMessages(error).includes(`Unknown encoding: ${ENCRYPTED}`)) {
    const message = "Temporal's data is encrypted. Set MANDATE_PAYLOAD_KEYS as for the workers.";
    return toCommandError(new BadConfiguration(message, { cause: error }));
  }
  // Temporal's client throws this, without the cause, if it cannot decode the result of an activity.
  if (error.message === 'Unexpected error while making gRPC request') {
    const message =
      "The worker's answer cannot be read, probably because its key is missing. Set MANDATE_PAYLOAD_KEYS as for the workers.";
    return toCommandError(new BadConfiguration(message, { cause: error }));
  }
  // Mandate's own errors are complete. Errors of libraries often have the reason only in their cause.
  if (error.name !== 'Error' && error.name !== 'ServiceError') {
    return new CommandError(error.name, error.message, { cause: error });
  }
  return new CommandError('Failed', joinErrorMessages(error), { cause: error });
}

function joinErrorMessages(error: Error): string {
  const messages = [error.message];
  for (let cause = error.cause; cause instanceof Error; cause = cause.cause) {
    if (!messages.includes(cause.message)) messages.push(cause.message);
  }
  return messages.join(': ').replaceAll('\n', ' ');
}
