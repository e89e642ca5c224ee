import { summarizeIssues } from '../../contract/issues.ts';
import { JsonObject } from '../../contract/json.ts';
import { CHECK_REQUEST, identifyClient, REQUEST_APPROVAL } from '../../contract/mcp.ts';
import { errorMessage } from '../../contract/text.ts';
import { isToolDenied } from '../../judge/tool-rules.ts';
import type { AskedCall, RelayGate, RelayStep, UnsentCall } from '../../integrations/mcp/gate.ts';
import { isCheckTool, refuse, refuseUndecided } from '../../integrations/mcp/results.ts';
import { giveBackClaim, nameCheckTool, recordRun } from './governed.ts';
import { checkRequest, requestApproval } from './own-tools.ts';
import { admitReading, NotRead, passBreaker, recordReading } from './reading.ts';
import { decideServerTool } from './server-tools.ts';
import type { Exchange, McpSession } from './session.ts';

export interface SessionGate extends RelayGate {
  /** Never rejects. */
  giveBack(call: UnsentCall): Promise<void>;
}

/** Returns Mandate's side of a session, for its relay. */
export function createRelayGate(session: McpSession): SessionGate {
  const { shared, target } = session;
  const findAgent = (client: string | undefined): string => session.agent ?? identifyClient(client).agent;
  return {
    async ask(call, { signal, checkCaller, fetch }) {
      const { client, attempt, name } = call;
      // The model should read that its call waits before the client gives it up.
      const patienceSeconds = Math.min(identifyClient(client).patienceSeconds, 0.8 * (call.callSeconds ?? Infinity));
      try {
        const agent = findAgent(client);
        return await decide(call, { session, agent, attempt, patienceSeconds, signal, checkCaller, fetch });
      } catch (error) {
        if (error instanceof NotRead) return { do: 'answer', result: refuse(error.message) };
        shared.log({ level: 'ERROR', message: 'an MCP call failed', tool: name, error: errorMessage(error) });
        const cause = `Mandate cannot check this call: ${errorMessage(error).replace(/[.]$/, '')}.`;
        const isCheck = call.continues !== undefined || isCheckTool(name, target !== undefined);
        return { do: 'answer', result: refuseUndecided(cause, isCheck) };
      }
    },

    async admit({ client, method }) {
      await admitReading(session, findAgent(client));
      return passBreaker(session, method);
    },

    endRead: ({ lease, outcome }) => recordReading(session, lease, outcome),

    report: (report, left) => recordRun(report, shared, left),

    giveBack: ({ client, attempt }) => giveBackClaim({ session, agent: findAgent(client), attempt }),

    async listDenied({ names }) {
      // Calls report an unavailable database.
      const all = [await session.loadRules(), await session.loadAppliedRules?.().catch(() => undefined)];
      return names.filter((name) => all.some((loaded) => loaded && isToolDenied(`${target?.name}/${name}`, loaded)));
    },
  };
}

async function decide(call: AskedCall, exchange: Exchange): Promise<RelayStep> {
  const { target } = exchange.session;
  const { data: input, error } = JsonObject.safeParse(call.input);
  if (input === undefined)
    return { do: 'answer', result: refuse(`Nothing was asked or done. ${summarizeIssues(error, call.input)}`) };
  if (call.name === nameCheckTool(exchange)) return checkRequest(input, exchange);
  if (target !== undefined) return decideServerTool({ ...call, input }, target, exchange);
  if (call.name === REQUEST_APPROVAL.name) return requestApproval(input, exchange);
  return {
    do: 'answer',
    result: refuse(`This tool does not exist. Use ${REQUEST_APPROVAL.name} or ${CHECK_REQUEST.name}.`),
  };
}
