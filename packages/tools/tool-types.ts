import type { GovernOptions } from './options.ts';
import type { AnyFunction } from './values.ts';

/** The second argument that a governed plain function receives. */
export interface ToolContext {
  /** The same for each try of an action, so it can serve as an idempotency key. */
  readonly actionId: string;
  readonly signal: AbortSignal | undefined;
}

/** The second argument of a call of a governed plain function. */
export interface CallOptions {
  readonly session?: string | undefined;
  /** The model's id of the call. A `repeatable` tool is executed once for each id. */
  readonly callId?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

export type Parsed<Schema> = Schema extends {
  readonly '~standard': { readonly types?: { output: infer Output } | undefined };
}
  ? Output
  : unknown;

type Runner<Tool> = Tool extends AnyFunction
  ? Tool
  : Tool extends { readonly lc_namespace: unknown }
    ? (input: Tool extends { schema: infer Schema } ? Parsed<Schema> : unknown) => unknown
    : Tool extends { handler: infer Handler; inputSchema: unknown }
      ? Handler
      : Tool extends { execute?: infer Execute } & ({ inputSchema: unknown } | { parameters: unknown } | { id: string })
        ? NonNullable<Execute>
        : never;

type Runners<Tool> = [Runner<Tool>] extends [never]
  ? Runner<Tool extends readonly unknown[] ? Tool[number] : Tool[keyof Tool]>
  : Runner<Tool>;

type InputOf<Run> = Run extends (input: infer Input, ...others: never[]) => unknown ? Input : never;
type ResultOf<Run> = Run extends (...values: never[]) => infer Result ? LastPart<Awaited<Result>> : never;
export type LastPart<Result> = Result extends AsyncIterable<infer Part> ? Part : Result;
export type OptionsFor<Tool> = GovernOptions<InputOf<Runners<Tool>>, ResultOf<Runners<Tool>>>;

export type GovernedFunction<Input, Result> = (
  ...values: undefined extends Input ? [input?: Input, call?: CallOptions] : [input: Input, call?: CallOptions]
) => Result extends AsyncGenerator<infer Part> ? AsyncGenerator<Part, void> : Promise<Awaited<Result>>;

/** The tools of frameworks keep their types. Plain functions become asynchronous. */
export type Governed<Tool> = Tool extends (input: infer Input, context: ToolContext) => infer Result
  ? GovernedFunction<Input, Result>
  : Tool extends Readonly<Record<string, AnyFunction>> | readonly AnyFunction[]
    ? { [Name in keyof Tool]: Tool[Name] extends AnyFunction ? Governed<Tool[Name]> : never }
    : Tool extends AnyFunction
      ? never
      : Tool;
