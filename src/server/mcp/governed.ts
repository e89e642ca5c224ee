import type { CallToolResult } from '@modelcontextprotocol/server';
import type { Entrance } from '../../calls/call.ts';
import type { CallAnswer, CallOutcome } from '../../contract/call/call.ts';
import { CHECK_REQUEST, GATEWAY_CHECK } from '../../contract/mcp.ts';
import { errorMessage } from '../../contract/text.ts';
import type { ContinuedCall, RelayStep, PermitReport } from '../../mcp/gate.ts';
import { addNotes, CHANGED_TOOL, describeEdits, explainUnknown, refuse, say } from '../../mcp/results.ts';
import type { OpenCall } from './open-calls.ts';
import type { Exchange, McpShared } from './session.ts';

// After this time, people see a running call as unknown. Its report still settles it.
const REPORT_SECONDS = 900;

/** A call that needs permission. */
export interface McpCall extends Pick<OpenCall, 'tool' | 'input' | 'exactInput'> {
  readonly entrance: Entrance;
  /** The digest of the tool's definition. An approval covers only that. */
  readonly definition: string;
  /** Whether the tool has an output schema. */
  readonly hasSchema: boolean;
}

interface Reply {
  readonly result: CallToolResult;
  /** Whether the next equal call is a new one. */
  readonly isFinal: boolean;
  readonly isRejected?: true;
}

export function getScope({ agent, session }: Exchange): string {
  return JSON.stringify([agent, session.target?.id ?? session.folder]);
}

/** Returns the permit of a call once it may run, or tells the model why it does not. */
export async function governCall(call: McpCall, exchange: Exchange, continues?: ContinuedCall): Promise<RelayStep> {
  const { session, attempt: message, signal } = exchange;
  const { calls, openCalls } = session.shared;
  const { tool, input, exactInput, definition } = call;
  const open =
    (continues && openCalls.get(continues.key)) ??
    openCalls.find({ scope: getScope(exchange), session: session.id, tool, input, exactInput, definition, message });
  openCalls.hold(open, message, signal);
  try {
    // The gate would start a failed call again.
    const isOver = continues !== undefined && open.isAnswered === true;
    const ended = isOver ? await calls.read(exchange.agent, open.requestId ?? '') : undefined;
    const step =
      ended?.status === 'failed'
        ? toReply(ended, call, exchange)
        : await advance(call, open, exchange, continues?.waits ?? true);
    if ('do' in step) return step;
    if (step.isFinal && !signal.aborted) openCalls.markAnswered(open, step.isRejected && session.id);
    openCalls.release(open, message);
    return { do: 'answer', result: step.result };
  } catch (error) {
    openCalls.release(open, message);
    const why = errorMessage(error).replace(/[.]$/, '');
    const next = 'Make exactly the same call again later; it is never executed twice.';
    return { do: 'answer', result: refuse(`Mandate has not executed this call now: ${why}. ${next}`) };
  }
}

/** Records how a permitted call ended. A report may come twice, late, or after a restart. */
export async function recordRun(report: PermitReport, { calls, openCalls, running }: McpShared): Promise<void> {
  const { agent, key, id, attempt } = report.permit;
  const open = openCalls.get(key);
  try {
    if (open?.attempt === attempt && report.outcome === 'unknown') openCalls.update(open, { isUnknown: true });
    await calls.report(agent, id, { ...toOutcome(report), attempt });
    if (open?.sent?.at(-1) !== id) return;
    if (open.attempt === attempt) openCalls.update(open, { attempt: undefined });
    if (report.isDelivered && (report.outcome === 'happened' || report.outcome === 'failed'))
      openCalls.markAnswered(open, undefined);
  } finally {
    running.delete(attempt);
    if (open) openCalls.release(open, attempt);
  }
}

function toOutcome(report: PermitReport): CallOutcome {
  if (report.outcome === 'happened') return { outcome: 'happened', result: report.result };
  const error = report.error.slice(0, 2_000).toWellFormed();
  return report.outcome === 'unsent'
    ? { outcome: 'failed', error, unstarted: true }
    : { outcome: report.outcome, error };
}

async function advance(call: McpCall, open: OpenCall, exchange: Exchange, waits: boolean): Promise<RelayStep | Reply> {
  const { session, agent, attempt, signal, checkKey } = exchange;
  const { shared } = session;
  const { calls, openCalls, running } = shared;
  const { key } = open;
  if (open.attempt !== undefined && open.attempt !== attempt && !running.has(open.attempt)) {
    const permit = { agent, key, id: open.requestId ?? '', attempt: open.attempt };
    await recordRun(
      { outcome: 'unknown', error: 'Mandate was interrupted during the call.', permit, isDelivered: false },
      shared,
    );
  }
  const { tool, input, entrance } = call;
  const { rules } = await session.loadRules();
  const waitSeconds = waits ? Math.min(rules.waitSeconds, exchange.patienceSeconds) : 0;
  const lastSent = open.sent?.at(-1);
  const isLost = lastSent !== undefined && (await calls.read(agent, lastSent)) === undefined;
  const answer = await calls.govern(
    agent,
    {
      session: open.session,
      tool,
      input,
      key,
      callId: key,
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
    return toReply(answer, call, exchange);
  }
  const { id, edits, reversible } = answer;
  // Only a restored database lacks an action, or permits it again. The same attempt has not received its permit.
  const wasSent = isLost || (open.sent?.includes(id) === true && open.attempt !== attempt);
  const sent = [...new Set(open.sent).add(id)];
  openCalls.update(open, { requestId: id, attempt: wasSent ? undefined : attempt, isUnknown: wasSent, sent });
  const permit = { agent, key, id, attempt };
  if (wasSent) {
    const error = 'This call was sent before, but the record of it is lost.';
    await recordRun({ outcome: 'unknown', error, permit, isDelivered: false }, shared);
    return { result: say(`${error} ${explainUnknown(id, nameCheckTool(exchange))}`), isFinal: false };
  }
  if (open.definition !== call.definition) {
    await recordRun({ outcome: 'failed', error: CHANGED_TOOL, permit, isDelivered: false }, shared);
    return { result: refuse(`This call did not take effect: ${CHANGED_TOOL}`), isFinal: true };
  }
  running.add(attempt);
  return { do: 'run', permit, edits, isReversible: reversible === true };
}

function toReply(answer: Exclude<CallAnswer, { status: 'run' }>, { hasSchema }: McpCall, exchange: Exchange): Reply {
  switch (answer.status) {
    case 'done': {
      const stored = answer.result as CallToolResult | undefined;
      const note = `Mandate: this is the result of the same call at ${answer.at}. It was not executed again.`;
      const result =
        stored?.content === undefined
          ? say(answer.message ?? 'This call took effect.')
          : addNotes(stored, [note], hasSchema);
      return { result: addNotes(result, describeEdits(answer.edits), hasSchema), isFinal: true };
    }
    case 'ready':
    case 'waiting': {
      const why = 'message' in answer ? answer.message : 'Not executed yet.';
      const check = `${nameCheckTool(exchange)} with request_id "${answer.id}"`;
      return { result: say(`Waiting. ${why} You can also call ${check}.`), isFinal: false };
    }
    case 'unknown':
      return { result: say(explainUnknown(answer.id, nameCheckTool(exchange))), isFinal: false };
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

export function nameCheckTool({ session }: Exchange): string {
  return (session.target === undefined ? CHECK_REQUEST : GATEWAY_CHECK).name;
}
