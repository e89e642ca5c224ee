import type { CallToolResult } from '@modelcontextprotocol/server';
import { z } from 'zod';
import { APPROVAL_TOOL, createApprovalToolEntrance } from '../../calls/entrances/mcp.ts';
import { summarizeIssues } from '../../contract/issues.ts';
import type { JsonObject } from '../../contract/json.ts';
import { Text, toValidTitle } from '../../contract/text.ts';
import { toApprovalResult } from '../../policy/approval/inbox-item.ts';
import { getScope, governCall } from './governed.ts';
import type { Continuation, Execution } from './governed.ts';
import { callServerTool } from './server-tools.ts';
import { refuse, say } from './session.ts';
import type { Exchange } from './session.ts';

const ApprovalInput = z.strictObject({ action: Text.trim().min(1).max(200), details: Text.max(10_000).optional() });
const CheckInput = z.strictObject({ request_id: z.string().max(100).optional(), wait: z.boolean().default(true) });

/** Asks people about something that the agent does itself. The action is to tell the agent that it may. */
export async function requestApproval(
  input: JsonObject,
  exchange: Exchange,
  continuation?: Continuation,
): Promise<CallToolResult> {
  const { data, error } = ApprovalInput.safeParse(input);
  if (data === undefined) return refuse(`Nothing was asked or done. ${summarizeIssues(error, input)}`);
  const execute = async (_: JsonObject, requestId: string): Promise<Execution> => {
    const approvers = await describeApprovers(requestId, exchange).catch(() => 'a person');
    return { outcome: 'happened', result: say(`Approved by ${approvers}. You may do exactly this, once.`) };
  };
  const entrance = createApprovalToolEntrance(exchange.session, toValidTitle(data.action));
  return governCall({ tool: APPROVAL_TOOL, input, entrance, definition: '', execute }, exchange, continuation);
}

async function describeApprovers(requestId: string, { session }: Exchange): Promise<string> {
  const state = (await session.gateway.store.requests.get(requestId))?.state;
  const decisions = state?.question === undefined ? [] : toApprovalResult(state, state.question).decisions;
  const names = decisions
    .filter(({ verdict }) => verdict === 'approve')
    .map(({ by, reason }) => (reason ? `${by}: ${reason.replace(/\.$/, '')}` : by));
  return names.join('; ') || 'a standing approval';
}

/** Continues the call of a request, or lists the calls that can be continued. */
export async function checkRequest(input: JsonObject, exchange: Exchange): Promise<CallToolResult> {
  const { data, error } = CheckInput.safeParse(input);
  if (data === undefined) return refuse(`Nothing was asked or done. ${summarizeIssues(error, input)}`);
  const { gateway, upstream } = exchange.session;
  const all = gateway.openCalls.list(getScope(exchange));
  if (!data.request_id) {
    const lines = all
      .filter(({ isAnswered }) => isAnswered !== true)
      .map(async ({ requestId = '', tool, input: given }) => {
        const answer = await gateway.calls.read(exchange.agent, requestId);
        return `request_id "${requestId}": ${answer?.status ?? 'waiting'}: ${tool} ${JSON.stringify(given).slice(0, 200)}`;
      });
    return say((await Promise.all(lines)).join('\n') || 'No request is open.');
  }
  const open = all.find(({ requestId }) => requestId === data.request_id);
  if (open === undefined)
    return refuse(
      `No open request has the id ${JSON.stringify(data.request_id)}. Call this tool without request_id to list the open requests.`,
    );
  const continuation = { open, waits: data.wait };
  if (upstream === undefined) return requestApproval(open.input, exchange, continuation);
  const name = open.tool.slice(upstream.server.name.length + 1);
  return callServerTool({ name, input: open.input }, upstream, exchange, continuation);
}
