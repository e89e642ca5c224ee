import { randomUUID } from 'node:crypto';
import type { CallToolResult } from '@modelcontextprotocol/server';
import type { Entrance } from '../../calls/call.ts';
import { MAX_REPORT_BYTES } from '../../contract/call/call.ts';
import type { CallAnswer, CallOutcome } from '../../contract/call/call.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { CHECK_REQUEST, GATEWAY_CHECK } from '../../contract/mcp.ts';
import { errorMessage } from '../../contract/text.ts';
import type { OpenCall } from './open-calls.ts';
import { refuse, say } from './session.ts';
import type { Exchange } from './session.ts';

const PROGRESS_MS = 10_000;
// The gateway reports timeouts itself. This limit matters only if Mandate dies and the client never returns.
const REPORT_SECONDS = 900;
const MAX_RESULT_BYTES = MAX_REPORT_BYTES - 4_096;

/** How a call ended. */
export type Execution =
  | { readonly outcome: 'happened'; readonly result: CallToolResult }
  | { readonly outcome: 'failed' | 'unknown'; readonly error: string };

export const CHANGED_TOOL: Execution = {
  outcome: 'failed',
  error: 'The definition of the tool has changed since the request. You may call it again.',
};

/** A call that needs permission, and how to execute it. */
export interface McpCall {
  readonly tool: string;
  readonly input: JsonObject;
  readonly entrance: Entrance;
  /** The digest of the tool's definition. An approval covers only that. */
  readonly definition: string;
  /** Runs at most once, with the edits of approvers. Never rejects. */
  readonly execute: (input: JsonObject, requestId: string) => Promise<Execution>;
}

/** Set by `check_request`. */
export interface Continuation {
  readonly open: OpenCall;
  readonly waits: boolean;
}

export function getScope({ agent, session }: Exchange): string {
  return JSON.stringify([agent, session.upstream?.server.id ?? session.folder]);
}

/** Executes a call once it is permitted, or tells the model why it was not executed. */
export async function governCall(
  call: McpCall,
  exchange: Exchange,
  continuation?: Continuation,
): Promise<CallToolResult> {
  const { session, message, signal } = exchange;
  const { openCalls } = session.gateway;
  const { tool, input, definition } = call;
  const open =
    continuation?.open ??
    openCalls.find({ scope: getScope(exchange), session: session.id, tool, input, definition, message });
  const release = openCalls.hold(open, message, signal);
  // Some clients wait longer while they receive progress.
  const timer = setInterval(() => exchange.onProgress({ progress: 0, message: 'Waiting for Mandate' }), PROGRESS_MS);
  try {
    const { result, isFinal, isRejected } = await advance(call, open, exchange, continuation?.waits ?? true);
    if (isFinal && !signal.aborted) openCalls.markAnswered(open, isRejected && session.id);
    return result;
  } catch (error) {
    const state =
      open.attempt === undefined
        ? 'has not executed this call now'
        : 'has sent this call, but cannot record its outcome';
    return refuse(
      `Mandate ${state}: ${errorMessage(error).replace(/[.]$/, '')}. Make exactly the same call again later; it is never executed twice.`,
    );
  } finally {
    clearInterval(timer);
    release();
  }
}

interface Reply {
  readonly result: CallToolResult;
  /** Whether the next equal call is a new one. */
  readonly isFinal: boolean;
  readonly isRejected?: true;
}

async function advance(call: McpCall, open: OpenCall, exchange: Exchange, waits: boolean): Promise<Reply> {
  const { session, agent, signal, checkKey } = exchange;
  const { calls, openCalls, executions } = session.gateway;
  await executions.get(open.key)?.catch(() => undefined);
  if (open.attempt !== undefined)
    await report(open, { outcome: 'unknown', error: 'Mandate was interrupted during the call.' }, exchange);
  const { tool, input, entrance } = call;
  const { rules } = await session.loadRules();
  const attempt = randomUUID();
  const waitSeconds = waits ? Math.min(rules.waitSeconds, exchange.patienceSeconds) : 0;
  const answer = await calls.govern(
    agent,
    {
      session: open.session,
      tool,
      input,
      key: open.key,
      callId: open.key,
      attempt,
      waitSeconds,
      repeatable: false,
      store: true,
      timeoutSeconds: REPORT_SECONDS,
    },
    { signal, checkKey, onWaiting: (requestId) => openCalls.update(open, { requestId }) },
    entrance,
  );
  if (answer.status !== 'run') {
    if (answer.id !== undefined) openCalls.update(open, { requestId: answer.id });
    if (answer.status === 'unknown') openCalls.update(open, { isUnknown: true });
    return toReply(answer, exchange);
  }
  const obstacle = findObstacle(call, open);
  openCalls.update(open, { requestId: answer.id, attempt, isSent: true });
  const execution = obstacle ?? call.execute({ ...input, ...answer.edits }, answer.id);
  const running = settle(execution, open, answer, exchange).finally(() => executions.delete(open.key));
  executions.set(open.key, running);
  return running;
}

/** Returns how a permitted call ends if it must not be sent. */
function findObstacle({ definition }: McpCall, open: OpenCall): Execution | undefined {
  // Only a database that was restored permits a call again.
  if (open.isSent === true)
    return { outcome: 'unknown', error: 'This call was sent before, but the record of it is lost.' };
  return open.definition === definition ? undefined : CHANGED_TOOL;
}

async function settle(
  running: Execution | Promise<Execution>,
  open: OpenCall,
  { id, edits }: CallAnswer & { status: 'run' },
  exchange: Exchange,
): Promise<Reply> {
  const execution = await running;
  if (execution.outcome === 'happened') {
    const { result } = execution;
    const fits = Buffer.byteLength(JSON.stringify(result)) <= MAX_RESULT_BYTES;
    // The model needs the result even if it cannot be recorded. The outcome then becomes unknown for operators.
    await report(open, { outcome: 'happened', ...(fits && { result: result as Json }) }, exchange).catch(
      (error: unknown) =>
        exchange.session.gateway.log({
          level: 'ERROR',
          message: 'the outcome of an MCP call was not recorded',
          id,
          error: errorMessage(error),
        }),
    );
    return { result: addNotes(result, describeEdits(edits)), isFinal: true };
  }
  const { outcome, error } = execution;
  await report(open, { outcome, error: error.slice(0, 2_000).toWellFormed() }, exchange);
  return outcome === 'failed'
    ? { result: refuse(`This call did not take effect: ${error}`), isFinal: true }
    : { result: say(`${error} ${explainUnknown(id, exchange)}`), isFinal: false };
}

async function report(open: OpenCall, outcome: CallOutcome, { agent, session }: Exchange): Promise<void> {
  const { calls, openCalls } = session.gateway;
  if (outcome.outcome === 'unknown') openCalls.update(open, { isUnknown: true });
  await calls.report(agent, open.requestId ?? '', { ...outcome, attempt: open.attempt });
  openCalls.update(open, { attempt: undefined });
}

function toReply(answer: Exclude<CallAnswer, { status: 'run' }>, exchange: Exchange): Reply {
  switch (answer.status) {
    case 'done': {
      const stored = answer.result as CallToolResult | undefined;
      const note = `Mandate: this is the result of the same call at ${answer.at}. It was not executed again.`;
      const result =
        stored?.content === undefined ? say(answer.message ?? 'This call took effect.') : addNotes(stored, [note]);
      return { result: addNotes(result, describeEdits(answer.edits)), isFinal: true };
    }
    case 'ready':
    case 'waiting': {
      const why = 'message' in answer ? answer.message : 'Not executed yet.';
      const check = `${nameCheckTool(exchange)} with request_id "${answer.id}"`;
      return { result: say(`Waiting. ${why} You can also call ${check}.`), isFinal: false };
    }
    case 'unknown':
      return { result: say(explainUnknown(answer.id, exchange)), isFinal: false };
    case 'failed':
      return { result: say(answer.message), isFinal: true };
    // After the stop, the same call continues its request.
    case 'stopped':
      return { result: refuse(answer.message), isFinal: false };
    // A request stays open while a mistake in the rules denies its call.
    case 'denied':
      return { result: refuse(answer.message), isFinal: answer.id === undefined };
    case 'rejected':
      return { result: refuse(answer.message), isFinal: true, isRejected: true };
    case 'conflict':
      return { result: refuse(answer.message), isFinal: true };
  }
}

function explainUnknown(id: string, exchange: Exchange): string {
  return `It is not known whether this call took effect (request_id "${id}"). A person will find out. Do not do the same in another way; ${nameCheckTool(exchange)} tells you the outcome later.`;
}

function nameCheckTool({ session }: Exchange): string {
  return (session.upstream === undefined ? CHECK_REQUEST : GATEWAY_CHECK).name;
}

function describeEdits(edits: JsonObject | undefined): string[] {
  return edits === undefined ? [] : [`Mandate: an approver has changed these arguments: ${JSON.stringify(edits)}`];
}

function addNotes(result: CallToolResult, notes: readonly string[]): CallToolResult {
  if (notes.length === 0) return result;
  // Some clients show their model only the structured content, if there is any.
  const { structuredContent: _, ...others } = result;
  return { ...others, content: [...result.content, ...notes.map((text) => ({ type: 'text' as const, text }))] };
}
