import type { Draft } from '../../contract/dispatch/draft.ts';
import type { McpKind } from '../../contract/dispatch/mcp-server.ts';
import type { JsonObject } from '../../contract/json.ts';
import type { ReadyAction } from '../../kinds/action-parser.ts';
import type { ToolObstacle, ToolSession } from '../../kinds/tool-servers.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { withRunInputs } from '../../policy/dispatch/adjustments.ts';
import { joinSession, saveSessionLoss, type Elsewhere } from '../session/join-session.ts';
import { refused, type DraftRefusal, type RefusedCheck } from './claim-checks.ts';
import { refuseStopped } from './claim-refusal.ts';
import type { ExecutorDeps } from './executor-deps.ts';

const NO_SERVERS: DraftRefusal = { result: 'verify_failed', error: 'This executor has no MCP servers.' };

export type SessionOutcome =
  | { readonly kind: 'opened'; readonly session: ToolSession }
  | ({ readonly kind: 'elsewhere' } & Elsewhere)
  | RefusedCheck;

/** Opens the session of an MCP action before its claim, because a claim would use up the approval for nothing. */
export async function openActionSession(
  draft: Draft,
  { server, tool }: McpKind,
  proposer: AgentRecord | undefined,
  { store, settings: { toolServers: servers } }: ExecutorDeps,
): Promise<SessionOutcome> {
  if (servers === undefined) return refused(NO_SERVERS);
  // A paused plan would otherwise start a process for each attempt.
  const early =
    servers.getSessionMode(server.name) === 'stateful' ? await store.claims.findStopOfEffects(draft) : undefined;
  if (early !== undefined) return refused(refuseStopped(early, draft));

  const call = { server: server.name, callId: draft.id, isAction: true };
  const joined = await joinSession(call, proposer, { servers, store });
  if ('taskQueue' in joined) return { kind: 'elsewhere', ...joined };
  const { target, payload } = withRunInputs(draft, draft.adjustments);
  const ready = 'cause' in joined ? joined : await verifyOrLeave(joined, tool, { ...payload, ...target });
  if (!('cause' in ready)) return { kind: 'opened', session: ready };

  // A stop may well be why the server is off.
  const stop = await store.claims.findStopOfEffects(draft);
  if (stop !== undefined) return refused(refuseStopped(stop, draft));
  if (ready.cause === 'lost' && proposer !== undefined) await saveSessionLoss(call, proposer, store);
  return refused(toRefusal(ready));
}

/** For a loss that only showed when the call was sent. */
export async function saveActionSessionLoss(
  { draft, action }: { readonly draft: Draft; readonly action: ReadyAction },
  { store }: ExecutorDeps,
): Promise<void> {
  const proposer = await store.agents.findProposingAgent(draft.id);
  if (proposer && action.mcp)
    await saveSessionLoss({ server: action.mcp.server.name, callId: draft.id }, proposer, store);
}

async function verifyOrLeave(
  session: ToolSession,
  tool: string,
  input: JsonObject,
): Promise<ToolSession | ToolObstacle> {
  const obstacle = await session.findObstacle(tool, input);
  if (obstacle !== undefined) session.leave();
  return obstacle ?? session;
}

function toRefusal({ cause, reason: error }: ToolObstacle): DraftRefusal {
  switch (cause) {
    case 'busy':
    case 'down':
      return { result: 'missing_worker', error };
    case 'refused':
      return { result: 'verify_failed', error };
    case 'lost':
      return { result: 'verify_failed', error, errorCause: { code: 'session_lost' } };
  }
}
