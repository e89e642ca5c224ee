import type { Call } from '../call.ts';
import type { Execute } from '../execute.ts';
import type { GovernOptions } from '../options.ts';
import { evaluate, field, isObject, type Fields } from '../values.ts';

/** The member of a governed tool through which `runApproved` executes it. All copies of this code share it. */
export const RUNNER = Symbol.for('mandate-tools.runner');

/** Executes a tool without a run of its framework, which would parse the arguments again and hide errors. */
export interface Runner extends Pick<Call, 'tool' | 'schema' | 'findError' | 'readAnswer' | 'isRead'> {
  readonly options: GovernOptions;
  /** A member of the run's context that the framework itself reads before it calls the tool. */
  readonly requiredMember?: string | undefined;
  /** `runtime` is what the application has given for the session, if anything. */
  prepare(due: { session: string; callId: string; input: unknown }, runtime: unknown): Prepared;
  /**
   * Returns the text that the model would have read after a direct call. `tool` is what `runApproved` was given, which
   * the application may have extended after `govern`.
   */
  showResult(tool: Fields, done: DoneCall): string | undefined | Promise<string | undefined>;
}

export interface DoneCall {
  readonly callId: string;
  readonly input: unknown;
  readonly result: unknown;
  /** Returns the context that the application gives for the session, if any. */
  readonly getRuntime: () => unknown;
}

export interface FoundTool {
  readonly tool: Fields;
  readonly runner: Runner;
}

export interface Prepared extends Pick<Call, 'validateEdits'> {
  /** The framework's context, as the options `session` and `context` get it. */
  readonly runtime: unknown;
  /** The framework's id of the conversation, if the context has one. */
  readonly thread?: unknown;
  readonly execute: Execute;
}

/** Returns the runner of a governed tool. */
function readRunner(tool: unknown): Runner | undefined {
  // OpenAI's `tool()` keeps only the members that it knows. `execute` can be a governed plain function.
  const holders = [tool, field(tool, 'providerData'), field(tool, 'execute')];
  return holders.map((each) => field(each, RUNNER)).find(isObject) as Runner | undefined;
}

export class MissingToolError extends Error {}

/** Finds a tool in the option `tools` of `runApproved`, which may have ungoverned tools too. */
export async function findTool(given: unknown, session: string, name: string): Promise<FoundTool> {
  // A governed plain function is a tool, and no function of the session.
  const tools = readRunner(given) === undefined ? await evaluate(given, session) : given;
  const listed = readRunner(tools) === undefined ? Object.values((tools ?? {}) as Fields) : [tools];
  const runners = [...new Set(listed.map(readRunner))].filter((each) => each !== undefined);
  const [runner, other] = runners.filter(({ tool }) => tool === name);
  if (runner === undefined) {
    const names = runners.map(({ tool }) => tool).join(', ') || 'none';
    const advice =
      'Pass the result of govern, without tool() around it in OpenAI Agents before 0.14. ' +
      'If you have renamed the tool, also pass it under its old name.';
    throw new MissingToolError(`tools has no governed tool named ${name}. Its governed tools: ${names}. ${advice}`);
  }
  if (other !== undefined) throw new Error(`tools has several governed tools named ${name}. Pass only one of them.`);
  if (runner.options.watch === true) throw new Error(`${name} is only watched. Govern it without the option watch.`);
  // If a function is listed both alone and inside a framework's tool, that tool decides what the model reads.
  const holders = listed.filter((each) => readRunner(each) === runner);
  return { tool: (holders.find(isObject) ?? holders[0]) as Fields, runner };
}
