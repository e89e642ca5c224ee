import { createHash } from 'node:crypto';
import { Context } from '@temporalio/activity';
import { defaultPayloadConverter, type Headers } from '@temporalio/common';
import { findKey, type Call } from '../call.ts';
import type { GovernOptions } from '../options.ts';
import { evaluate, tryTo, typeOf } from '../values.ts';
import type { PluginOptions } from './options.ts';
import { ACTION_ID_PREFIX, CALL_HEADER, type CallHeader } from './protocol.ts';
import { getReportMs } from './timeouts.ts';

/** The running activity as a call of a tool. */
export interface PluginCall extends CallHeader {
  readonly call: Call;
  readonly options: GovernOptions;
  /** Turns the judged input back into the activity's arguments. */
  readonly toArgs: (input: unknown) => unknown[];
}

const MAX_SESSION_LENGTH = 200;
const MAX_TIMEOUT_SECONDS = 3_600;
const headersOfActivities = new WeakMap<Context, Headers>();

/** Only an interceptor sees the headers of an activity. */
export function rememberHeaders(context: Context, headers: Headers): void {
  headersOfActivities.set(context, headers);
}

export function readActivityCall(tool: string, args: unknown[], given: PluginOptions<never>): PluginCall {
  const { activities: _names, forModel, maxPollSeconds: _seconds, session, ...shared } = given;
  const context = Context.current();
  const { workflowExecution, activityId, activityRunId, startToCloseTimeoutMs } = context.info;
  const payload = headersOfActivities.get(context)?.[CALL_HEADER];
  // Without a header, no workflow with the plugin has scheduled this activity.
  const header: CallHeader =
    payload === undefined
      ? { callId: `${workflowExecution?.runId || activityRunId}/${activityId}`, canWait: false }
      : defaultPayloadConverter.fromPayload(payload);
  const isOneObject = args.length === 1 && typeOf(args[0]) === 'Object';
  const input = isOneObject ? args[0] : { args };
  const options: GovernOptions = {
    ...(shared as GovernOptions),
    repeatable: shared.repeatable ?? chooseRepeatable(given, tool, input),
    timeoutSeconds:
      shared.timeoutSeconds ?? Math.min(MAX_TIMEOUT_SECONDS, Math.max(10, Math.ceil(startToCloseTimeoutMs / 1_000))),
    // The activity must learn of an outage before its own timeout, to pass the wait on to the workflow.
    retrySeconds: shared.retrySeconds ?? Math.min(20, startToCloseTimeoutMs / 2_000 || 20),
    // The executor retries by itself, after it has checked that the run wasn't stopped.
    ...(activityId.startsWith(ACTION_ID_PREFIX) && { retrySeconds: 0 }),
    session: () =>
      (session === undefined
        ? toSession(workflowExecution?.workflowId || activityId)
        : evaluate(session, context)) as string,
    waitSeconds: 0,
  };
  const toArgs = (judged: unknown): unknown[] => (isOneObject ? [judged] : (judged as { args: unknown[] }).args);
  const startedAt = Date.now();
  const call: Call = {
    tool,
    input,
    callId: header.callId,
    runtime: context,
    isFromProgram: forModel !== true,
    isRetried: true,
    getReportMs: () => getReportMs(context.info, startedAt),
  };
  return { ...header, call, options, toArgs };
}

function chooseRepeatable(given: PluginOptions<never>, tool: string, input: unknown): boolean | 'ask' {
  const hasKey = tryTo(() => findKey(given as GovernOptions, tool, input)) !== undefined;
  if (hasKey) return false;
  // A model may repeat itself by mistake. And with `true`, Mandate would not compare remarks.
  const { forModel, remarks = false } = given;
  const hasRemarks = typeof remarks === 'boolean' ? remarks : remarks.length > 0;
  if (forModel === true || hasRemarks) return 'ask';
  // The same charge in three months is three actions.
  return true;
}

/** Temporal's ids can be longer than a session, and can have any character. */
function toSession(id: string): string {
  const isFit = id.length <= MAX_SESSION_LENGTH && !/[\p{Cc}\p{Zl}\p{Zp}]/u.test(id);
  return isFit ? id : createHash('sha256').update(id).digest('hex');
}
