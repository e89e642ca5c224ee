import type { Call } from '../call.ts';
import type { Execute } from '../execute.ts';
import type { GovernOptions } from '../options.ts';
import { field, isObject, type Fields } from '../values.ts';

/** The member of a governed tool through which `runApproved` executes it. All copies of this code share it. */
export const RUNNER = Symbol.for('mandate-tools.runner');

/** Executes a tool without a run of its framework, which would parse the arguments again and hide errors. */
export interface Runner extends Pick<Call, 'tool' | 'schema' | 'findError'> {
  readonly options: GovernOptions;
  /** A member of the run's context that the framework itself reads before it calls the tool. */
  readonly requiredMember?: string | undefined;
  /** `runtime` is what the application has given for the session, if anything. */
  prepare(due: { session: string; callId: string; input: unknown }, runtime: unknown): Prepared;
}

export interface Prepared extends Pick<Call, 'validateEdits'> {
  /** The framework's context, as the options `session` and `context` get it. */
  readonly runtime: unknown;
  /** The framework's id of the conversation, if the context has one. */
  readonly thread?: unknown;
  readonly execute: Execute;
}

/** Returns the runner of a governed tool. */
export function readRunner(tool: unknown): Runner | undefined {
  // OpenAI's `tool()` keeps only the members that it knows. `execute` can be a governed plain function.
  const holders = [tool, field(tool, 'providerData'), field(tool, 'execute')];
  return holders.map((each) => field(each, RUNNER)).find(isObject) as Runner | undefined;
}

/** Returns the runner for a name, from one tool or from a record or list, which may have ungoverned tools too. */
export function findRunner(tools: unknown, name: string): Runner {
  const listed = readRunner(tools) === undefined ? Object.values((tools ?? {}) as Fields) : [tools];
  const runners = [...new Set(listed.map(readRunner))].filter((each) => each !== undefined);
  const [runner, other] = runners.filter(({ tool }) => tool === name);
  if (runner === undefined) {
    const names = runners.map(({ tool }) => tool).join(', ') || 'none';
    const advice = 'Pass the result of govern. If you have renamed the tool, also pass it under its old name.';
    throw new Error(`tools has no governed tool named ${name}. Its governed tools: ${names}. ${advice}`);
  }
  if (other !== undefined) throw new Error(`tools has several governed tools named ${name}. Pass only one of them.`);
  if (runner.options.watch === true) throw new Error(`${name} is only watched. Govern it without the option watch.`);
  return runner;
}
