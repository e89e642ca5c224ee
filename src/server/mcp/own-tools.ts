import { z } from 'zod';
import { APPROVAL_TOOL, createApprovalToolEntrance } from '../../integrations/calls/entrances/mcp.ts';
import { summarizeIssues } from '../../contract/issues.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { Text, toValidTitle } from '../../contract/text.ts';
import type { ContinuedCall, RelayStep } from '../../integrations/mcp/gate.ts';
import { refuse, say } from '../../integrations/mcp/results.ts';
import { toApprovalResult } from '../../policy/approval/inbox-item.ts';
import { describeCall } from '../../policy/call/answer.ts';
import { getArguments, getTool, type CallRequest } from '../../policy/call/call-request.ts';
import { isLeftUnknown } from '../../policy/dispatch/draft-state.ts';
import type { McpCallRow } from '../../store/call/mcp-calls.ts';
import { getScope, governCall, recordRun } from './governed.ts';
import { waitBriefly } from './recorder.ts';
import type { Exchange, McpSession } from './session.ts';

const ApprovalInput = z.strictObject({ action: Text.trim().min(1).max(200), details: Text.max(10_000).optional() });
const CheckInput = z.strictObject({ request_id: z.string().max(100).optional(), wait: z.boolean().default(true) });

/** Asks people about something that the agent does itself. The action is to tell the agent that it may. */
export async function requestApproval(
  input: JsonObject,
  exchange: Exchange,
  continues?: ContinuedCall,
): Promise<RelayStep> {
  const { data, error } = ApprovalInput.safeParse(input);
  if (data === undefined)
    return { do: 'answer', result: refuse(`Nothing was asked or done. ${summarizeIssues(error, input)}`) };
  const entrance = createApprovalToolEntrance(exchange.session, toValidTitle(data.action));
  const call = { tool: APPROVAL_TOOL, input, entrance, definition: '', hasSchema: false };
  const step = await governCall(call, exchange, continues);
  if (step.do !== 'run') return step;
  const { permit } = step;
  const approvers = await describeApprovers(permit.id, exchange).catch(() => 'a person');
  const result = say(`Approved by ${approvers}. You may do exactly this, once.`);
  const report = { outcome: 'happened', result: result as Json, permit, isDelivered: true } as const;
  await waitBriefly(recordRun(report, exchange.session.shared, exchange.signal));
  return { do: 'answer', result };
}

async function describeApprovers(requestId: string, { session }: Exchange): Promise<string> {
  const state = (await session.shared.store.requests.get(requestId))?.state;
  const decisions = state?.question === undefined ? [] : toApprovalResult(state, state.question).decisions;
  const names = decisions
    .filter(({ verdict }) => verdict === 'approve')
    .map(({ by, reason }) => (reason ? `${by}: ${reason.replace(/\.$/, '')}` : by));
  return names.join('; ') || 'a standing approval';
}

/** Continues the call of a request, or lists the calls that can be continued. */
export async function checkRequest(input: JsonObject, exchange: Exchange): Promise<RelayStep> {
  const { data, error } = CheckInput.safeParse(input);
  if (data === undefined)
    return { do: 'answer', result: refuse(`Nothing was asked or done. ${summarizeIssues(error, input)}`) };
  const { shared, target } = exchange.session;
  const { mcpCalls } = shared.store;
  const scope = getScope(exchange);
  await shared.openCalls.tidy();
  await shared.openCalls.flush();
  if (!data.request_id) {
    const calls = (await mcpCalls.listUnanswered(scope)).filter((call) => mayList(call, exchange.session));
    const lines = calls.flatMap(({ action }) =>
      action === undefined || isLeftUnknown(action.draft) ? [] : describeOpenRequest(action),
    );
    return { do: 'answer', result: say(lines.join('\n') || 'No request is open.') };
  }
  const open = await mcpCalls.findByAction(scope, data.request_id);
  if (open?.action === undefined) {
    const next = 'Call this tool without request_id to list the open requests.';
    return { do: 'answer', result: refuse(`No open request has the id ${JSON.stringify(data.request_id)}. ${next}`) };
  }
  const { draft } = open.action;
  const { payload } = draft.request.action;
  const continues = { key: open.key, waits: data.wait };
  if (target === undefined) return requestApproval(payload, exchange, continues);
  const name = getTool(draft).slice(target.name.length + 1);
  return { do: 'continue', name, exactInput: open.exactInput ?? JSON.stringify(payload), continues };
}

/** A pipe belongs to the machine's own user, while one agent key may serve the chats of many customers. */
function mayList({ session, lastSession }: McpCallRow, { id, agent }: McpSession): boolean {
  return agent === undefined || id === session || id === lastSession;
}

function describeOpenRequest(request: CallRequest): string {
  const { requestId, draft } = request;
  const input = JSON.stringify(getArguments(draft)).slice(0, 200);
  return `request_id "${requestId}": ${describeCall(request, { callId: '' }).status}: ${getTool(draft)} ${input}`;
}
