// What differs between Temporal's SDKs, taken from their source. `test/workflows/activity-kind/situations.ts` checks
// each row against a real worker.
import type { Json, JsonObject } from '../contract/json.ts';
import { describeReturnedError, readReturnedError } from '../values/returned-error.ts';

/** An activity's failure, without its cause. */
export interface WorkerError {
  readonly type: string;
  readonly message: string;
  readonly stack: string;
}

/**
 * Recognizes an error that the SDK reports instead of calling the activity. The user's code can throw the same type
 * after its effect, so each test also needs the activity's name or the SDK's own frame in the stack.
 */
type Refusal = (error: WorkerError, activity: string) => boolean;

const SDKS: Record<string, Record<'lacksActivity' | 'refusesArguments', Refusal>> = {
  // Error types: the name of the class.
  // Arguments: not checked, and an omitted one has its default. Protobuf needs the worker's own converter.
  // Results: JSON, without the fields that are undefined.
  TypeScript: {
    lacksActivity: ({ type, message }, activity) =>
      type === 'NotFoundError' && message.startsWith(`Activity function ${activity} is not registered `),
    refusesArguments: ({ message }, activity) =>
      message.startsWith(`Failed to parse activity args for activity ${activity}: `),
  },
  // Error types: the name of the class, without its module.
  // Arguments: converted to their type hints, but only if none is omitted. Protobuf needs the message's full name.
  // Results: JSON with `null` for `None`, or protobuf's JSON.
  Python: {
    lacksActivity: ({ type, message }, activity) =>
      type === 'NotFoundError' && message.startsWith(`Activity function ${activity} for workflow `),
    refusesArguments({ type, message, stack }) {
      const frame = readLastPythonFrame(stack);
      if (!/temporalio[/\\]worker[/\\]_activity\.py"/.test(frame)) return false;
      // Python itself refuses a call with too few or too many arguments.
      if (type === 'TypeError') return message.includes(' positional argument') && frame.includes('fn(*');
      return message === 'Failed decoding arguments' && /, in _(?:execute|run)_activity$/m.test(frame);
    },
  },
  // Error types: the name of the outermost error's type, without its package. `errors.New` has none.
  // Arguments: an omitted one is the zero value, and unknown fields are dropped, except in protobuf's JSON.
  // Results: JSON with zero values, and with capitalized names if a struct has no tags, or protobuf's JSON.
  Go: {
    lacksActivity: ({ type, message }, activity) =>
      type === 'ActivityNotRegisteredError' && message.startsWith(`unable to find activityType=${activity}. `),
    refusesArguments: ({ message }, activity) =>
      message.startsWith('unable to decode the activity function input payload ') &&
      message.endsWith(` for function name: ${activity}`),
  },
  // Error types: the full name of the class, such as `com.acme.Hr$NoLeaveLeft`.
  // Arguments: an omitted one is `null` or zero, and unknown fields are refused, except in protobuf's JSON.
  // Results: JSON with `null` and zero values, or protobuf's JSON.
  Java: {
    lacksActivity: ({ type, message }, activity) =>
      type === 'java.lang.IllegalArgumentException' &&
      message.startsWith(`Activity Type "${activity}" is not registered with a worker.`),
    // A result that can't be encoded has the same type of error.
    refusesArguments: ({ stack }) => stack.includes('ActivityTaskExecutors$POJOActivityImplementation.provideArgs('),
  },
};

const GO_ZERO_TIME = '0001-01-01T00:00:00Z';

/** Returns whether the worker has certainly refused the activity without calling it. */
export function isRefusalByWorker(error: WorkerError, activity: string): boolean {
  // MandatePlugin reports this if its own rules don't let the activity start.
  if (error.type === 'Mandate.notStarted') return true;
  return Object.values(SDKS).some((sdk) => sdk.lacksActivity(error, activity) || sdk.refusesArguments(error, activity));
}

/** A listed name matches the whole type, or a Java class without its package and enclosing class. */
export function isListedType(type: string, listed: readonly string[]): boolean {
  const lastPart = type.slice(type.lastIndexOf('.') + 1);
  const innerClass = lastPart.slice(lastPart.lastIndexOf('$') + 1);
  return [type, lastPart, innerClass].some((name) => listed.includes(name));
}

/** Reads `{ "Receipt": "", "Error": "declined" }` from a Go struct like `{ error: 'declined' }`. */
export function readActivityError(result: JsonObject): string | undefined {
  const entries = Object.entries(result).map(([name, value]) => [lowerFirstLetter(name), value] as const);
  const fields = Object.fromEntries(entries);
  if (fields['success'] === false || fields['ok'] === false) return describeReturnedError(fields);
  const withValues = Object.fromEntries(entries.filter(([, value]) => !isZeroValue(value)));
  return readReturnedError(fields) ?? readReturnedError(withValues);
}

function isZeroValue(value: Json): boolean {
  if (typeof value === 'object' && value !== null) return Object.values(value).every(isZeroValue);
  return !value || value === GO_ZERO_TIME;
}

function lowerFirstLetter(name: string): string {
  return name.charAt(0).toLowerCase() + name.slice(1);
}

function readLastPythonFrame(stack: string): string {
  return stack.split(/^ {2}File "/m).at(-1) ?? '';
}
