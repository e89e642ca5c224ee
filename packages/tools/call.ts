import { copyArguments, toArguments } from './arguments.ts';
import { invalid } from './errors.ts';
import { toJson } from './json.ts';
import { findHints, type Hints } from './later/hints.ts';
import type { ContextMembers } from './later/run-context.ts';
import type { GovernOptions } from './options.ts';
import { evaluate, field, isObject, typeOf, type Fields } from './values.ts';

export interface Call {
  readonly tool: string;
  /** The name that the model used, if it is another one. Its restrictions apply too. */
  readonly alias?: unknown;
  readonly input: unknown;
  readonly callId?: unknown;
  /** Set if a retry of the call may get another ID. */
  readonly hasUnstableId?: boolean;
  /** The framework's id of the conversation, or a promise of it. */
  readonly thread?: unknown;
  readonly signal?: unknown;
  readonly runtime?: unknown;
  readonly schema?: unknown;
  /** Runs the framework's checks of arguments that `schema` doesn't cover. Returns why they refuse the edits. */
  readonly validateEdits?: ((edits: Fields) => Promise<string | undefined>) | undefined;
  /** Set if a program writes the call, and no model. */
  readonly isFromProgram?: boolean;
  /** Set if the host makes the call again after it throws, as Temporal does. */
  readonly isRetried?: boolean;
  /** For a host with a deadline: returns how long a report may take, before it continues in the background. */
  readonly getReportMs?: () => number | undefined;
  /** Finds an error that a tool returns in a form of its framework. */
  readonly findError?: ((result: unknown) => Error | undefined) | undefined;
  /** Takes the tool's answer out of a result in a form of its framework. */
  readonly readAnswer?: ((result: unknown) => unknown) | undefined;
  /** Set if the tool's definition says that it changes nothing. */
  readonly isRead?: boolean | undefined;
  /** With `later`: returns what the application has put into the run's context. */
  readonly listContext?: () => ContextMembers | undefined;
  /** False if the tool is known to take no parameter for the run's context. */
  readonly takesContext?: boolean;
  /** Set if `runApproved` makes the call. */
  readonly due?: { readonly id: string; readonly hints: Hints };
  readonly onNote?: (note: string | undefined) => void;
}

/** One invocation of a tool, while it asks for permission. */
export interface Asking {
  readonly options: GovernOptions;
  readonly call: Call;
  /** The call as Mandate gets it. */
  readonly described: Fields;
  /** Random. It owns the claim. */
  readonly attempt: string;
  /** Set as soon as the call has an action. */
  actionId?: string;
}

const MAX_CALL_BYTES = 250_000;

export function isAborted({ signal }: Call): boolean {
  return field(signal, 'aborted') === true;
}

/** Copies the arguments before it waits for anything, because a watched tool may change them. */
export async function describe(options: GovernOptions, call: Call, defaultId?: string): Promise<Fields> {
  const { tool, alias, input, thread, runtime } = call;
  const { store, timeoutSeconds } = options;
  const key = findKey(options, tool, input);
  const body = {
    tool,
    // A tool that the application has named has no other name in the rules.
    alias: typeof alias === 'string' && alias !== tool && options.name === undefined ? alias : undefined,
    input: toArguments(input),
    callId: readCallId(call) ?? defaultId,
    key,
    repeatable: chooseRepeatable(options, call),
    ...(options.watch !== true && {
      store,
      timeoutSeconds,
      remarks: chooseRemarks(options, call, key),
      later: options.later === true ? true : undefined,
      // A workflow that is retried repeats its activities under new call IDs.
      fromProgram: (call.isFromProgram && call.isRetried) || undefined,
    }),
  };
  const copy = JSON.parse(toJson(body, MAX_CALL_BYTES)) as Fields;
  const session = evaluate(options.session, runtime) ?? (await thread);
  if (typeof session !== 'string' && typeof session !== 'number') {
    throw invalid(`${tool} has no session. Tell the user to pass the id of the conversation to govern as session.`);
  }
  const described = { session: String(session), ...copy };
  if (copy['later'] !== true) return described;
  if (call.due !== undefined) return { ...described, hints: call.due.hints, dueId: call.due.id };
  const hints = await findHints(call, copy['input'] as Fields, copy['alias']);
  return { ...described, hints: { ...hints, contextMembers: call.listContext?.() } };
}

function readCallId({ callId }: Call): string | undefined {
  // Some providers put a long signature after the id.
  return typeof callId === 'string' && callId !== '' ? callId.slice(0, 200) : undefined;
}

/** Only its ID tells a retry from a call that is meant to run again. Without one, an approver has to. */
function chooseRepeatable({ repeatable }: GovernOptions, call: Call): GovernOptions['repeatable'] {
  const isIdentified = readCallId(call) !== undefined && call.hasUnstableId !== true;
  return repeatable === true && !isIdentified ? 'ask' : repeatable;
}

function chooseRemarks(options: GovernOptions, call: Call, key: string | undefined): unknown {
  if (options.remarks === false) return [];
  if (options.remarks !== undefined) return options.remarks;
  // Both say in their own way what counts as a repeat.
  if (key !== undefined || options.repeatable === true) return undefined;
  // Mandate compares them either way, and takes `true` for the sign of a model.
  return call.isFromProgram === true ? undefined : true;
}

/** Refuses a call whose key is missing, because it could run a second time in another session. */
export function findKey({ key }: GovernOptions, tool: string, input: unknown): string | undefined {
  const found: unknown = key ? key(copyArguments(input)) : false;
  if (found === false) return undefined;
  if ((typeof found === 'string' && found !== '') || Number.isFinite(found)) return String(found);
  const value = isObject(found) ? `a ${typeOf(found)}` : found === '' ? 'an empty text' : String(found);
  throw invalid(`the key of ${tool} is ${value}. Check the arguments, or tell the user to correct the option key.`);
}
