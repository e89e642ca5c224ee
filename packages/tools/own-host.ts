import { isWaiting } from './ask.ts';
import { runOnce, type Execute } from './execute.ts';
import { requireValidOptions, type GovernOptions } from './options.ts';
import { watchAsync } from './watch.ts';

// The two functions from which an adapter for any other framework is made.

/** One call that a model has made. */
export interface ModelCall<Input> {
  /** The name in rules and requests. */
  readonly tool: string;
  readonly input: Input;
  /** The model's id of the call. */
  readonly callId?: string | undefined;
  readonly signal?: AbortSignal | undefined;
  /** The framework's context, for the options `session` and `context`. */
  readonly runtime?: unknown;
}

export interface CallResult<Result> {
  /** The result of a duplicate call that ran earlier has passed through JSON. */
  readonly result: Result;
  /** What the model must know besides the result: that the call was not repeated, or that an approver edited it. */
  readonly note: string | undefined;
}

/** Runs a call under the rules. `execute` gets the judged arguments. Throws a `CallError` if there is no result. */
export async function runCall<Input, Result>(
  call: ModelCall<Input>,
  execute: (input: Input, actionId: string) => Result,
  given: GovernOptions<NoInfer<Input>, NoInfer<Awaited<Result>>>,
): Promise<CallResult<Awaited<Result>>> {
  const options = given as GovernOptions;
  requireValidOptions(options);
  if (options.watch !== true) return (await runOnce(options, call, execute as Execute)) as CallResult<Awaited<Result>>;
  const result = await watchAsync(options, call, (actionId) => execute(call.input, actionId));
  return { result: result as Awaited<Result>, note: undefined };
}

/** Returns whether a framework must pause before it runs a call. It opens the request, and executes nothing. */
export async function mustWait<Input>(
  call: ModelCall<Input>,
  options: GovernOptions<NoInfer<Input>>,
): Promise<boolean> {
  requireValidOptions({ ...(options as GovernOptions), pause: true });
  return options.watch !== true && isWaiting(options as GovernOptions, call);
}
