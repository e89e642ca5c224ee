import { runOnce, type Execute } from '../execute.ts';
import { drain } from '../lazy-result.ts';
import type { GovernOptions } from '../options.ts';
import { evaluate, type Fields } from '../values.ts';
import { rebuildInput, type Hints } from './hints.ts';
import type { Execution } from './outcome-message.ts';
import { explainMissingRuntime, withholdContext } from './run-context.ts';
import { findTool, type Prepared, type Runner } from './runner.ts';
import { TimeLimit, withTimeLimit } from './time-limit.ts';
import type { RunApprovedOptions } from './types.ts';

export interface DueCall {
  /** Stays the same if another request replaces that of the call. */
  readonly dueId: string;
  readonly actionId: string;
  readonly session: string;
  readonly tool: string;
}

export interface ApprovedCall extends DueCall {
  readonly status: 'approved';
  readonly callId: string;
  /** The model's arguments, without edits. */
  readonly input: Fields;
  readonly hints?: Hints;
}

/** Makes an approved call again, with the rules, the facts and the claim of any other call. */
export async function runDue(given: RunApprovedOptions, due: ApprovedCall, leaseSeconds: number): Promise<Execution> {
  const { dueId, session, tool, callId, hints = {} } = due;
  const found = await withTimeLimit('tools', leaseSeconds, () => findTool(given.tools, session, tool));
  const { runner } = found;
  const input = await rebuildInput(runner.schema, due.input, hints);
  const givenRuntime = await withTimeLimit('runtime', leaseSeconds, () => given.runtime?.(session));
  const { runtime, execute, validateEdits } = prepareCall(runner, { ...due, input }, givenRuntime);

  const { url = given.url, agentKey = given.agentKey, retrySeconds = given.retrySeconds } = runner.options;
  const access = { url, agentKey, retrySeconds };
  // With `later`, a call only waits for other calls that are running.
  const waitSeconds = leaseSeconds / 2;
  const options = { ...runner.options, ...access, session, later: true, pause: false, waitSeconds };
  const { schema, findError, readAnswer, isRead } = runner;
  const call = {
    tool,
    alias: hints.alias,
    input,
    callId,
    runtime,
    schema,
    findError,
    readAnswer,
    isRead,
    validateEdits,
    due: { id: dueId, hints },
  };
  // After its timeout, the outcome of a tool is unknown anyway. The tool goes on, and a late result still counts.
  const limit = new TimeLimit(tool, options.timeoutSeconds ?? 60);
  const run: Execute = async (edited, actionId) => {
    limit.start();
    return drain(await execute(edited, actionId));
  };
  const finished = await limit.apply(() => runOnce(options, call, run));
  return { ...finished, found };
}

function prepareCall(runner: Runner, due: Omit<ApprovedCall, 'input'> & { input: unknown }, given: unknown): Prepared {
  const prepared = runner.prepare(due, given);
  requireSession(runner.options, due.session, prepared.runtime, prepared.thread);
  const members = due.hints?.contextMembers;
  if (members === undefined) return prepared;

  const guarded = runner.prepare(due, given ?? {});
  const missing = withholdContext(due.tool, guarded.runtime as Fields, members);
  if (missing.some((path) => path === runner.requiredMember)) throw explainMissingRuntime(due.tool);
  return guarded;
}

/** A tool that was made for another chat would look up that chat's facts, and act for its customer. */
function requireSession(options: GovernOptions, session: string, runtime: unknown, thread: unknown): void {
  const advice = 'Pass tools or runtime as a function that builds them for the given session.';
  let own: unknown;
  try {
    own = evaluate(options.session, runtime) ?? thread;
  } catch (cause) {
    throw new Error("the tool's session function failed. Pass runtime to runApproved.", { cause });
  }
  if (typeof own !== 'string' && typeof own !== 'number') return;
  if (String(own) === session) return;
  throw new Error(`the tool's session ${JSON.stringify(own)} doesn't match the call's. ${advice}`);
}
