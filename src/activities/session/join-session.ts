// Finds the session for a call to an MCP server (policy/agent/sessions.ts). Nothing here sends the call, so all of it
// may be repeated. If the executor dies:
//
// - before the agent's record names it, the next executor starts over.
// - after that, other executors send the call to its task queue until its heartbeat is too old. One of them then takes
//   its place. A call that follows another finds no session there, and a first call opens a new one.
//
// An executor that only seemed dead finds its successor in the record, and closes its sessions.
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { Context } from '@temporalio/activity';
import { agentWorkflowId, executorTaskQueue } from '../../contract/ids.ts';
import type { OwnedCall, ToolObstacle, ToolServers, ToolSession } from '../../kinds/tool-servers.ts';
import { describeWorkflow } from '../../lib/read-workflows.ts';
import type { Execution } from '../../policy/agent/earlier-actions.ts';
import type { AgentRecord, HistoryPoint } from '../../policy/agent/record.ts';
import { explainLostSession, explainPassedOverStep } from '../../policy/agent/session-text.ts';
import {
  addSessionCall,
  findSessionNeed,
  hasOwnSession,
  isPlanStep,
  markSessionless,
  needsSession,
  recordSessionLoss,
  type AgentCall,
} from '../../policy/agent/sessions.ts';
import type { Store } from '../../store/open.ts';

// Executors send one every ten seconds.
const NEXT_HEARTBEAT_MS = 12_000;

/** The session is on another executor, which polls this task queue. */
export interface Elsewhere {
  readonly taskQueue: string;
}

export type Joined = ToolSession | ToolObstacle | Elsewhere;

export type ServerCall = AgentCall & Pick<OwnedCall, 'isAction'>;

interface SessionDeps {
  readonly servers: ToolServers;
  readonly store: Pick<Store, 'agents' | 'executors'>;
}

/** The caller has to leave the session that it gets. `agent` is missing for an action that no agent has proposed. */
export async function joinSession(
  call: ServerCall,
  agent: AgentRecord | undefined,
  deps: SessionDeps,
): Promise<Joined> {
  const { server, callId } = call;
  const shared = await deps.servers.joinShared(server, agent !== undefined && hasOwnSession(agent, call));
  if (shared !== undefined) {
    // Only an executor sees the handshake, and the worker has to know that nothing is lost between plans and turns.
    if (agent && deps.servers.getSessionMode(server) === 'sessionless' && needsSession(agent, server))
      await deps.store.agents.update(getAgentId(agent), (changing) => markSessionless(changing, server));
    return shared;
  }
  if (agent === undefined)
    return deps.servers.joinOwn({ ...call, owner: { kind: 'action', name: callId, agentId: callId } });
  return joinOwnSession(call, agent, deps);
}

async function joinOwnSession(call: ServerCall, agent: AgentRecord, deps: SessionDeps): Promise<Joined> {
  const { server, callId } = call;
  const { servers, store } = deps;
  const need = findSessionNeed(agent, call);
  if (need.is === 'lost') return { cause: 'lost', reason: explainLostSession(server) };
  if (need.is === 'passed_over') return { cause: 'lost', reason: explainPassedOverStep(server, need.step) };
  const { executor = servers.executorId, after } = need;
  if (executor !== servers.executorId && (await isAlive(executor, after !== undefined, store)))
    return { taskQueue: executorTaskQueue(executor) };

  const agentId = getAgentId(agent);
  const kind = isPlanStep(agent, callId) ? 'plan' : 'turn';
  const session = servers.joinOwn({ ...call, after, owner: { kind, name: need.owner, agentId } });
  if ('cause' in session || addSessionCall(agent, call, servers.executorId) === agent) return session;

  // A turn's calls can arrive at two executors at once, and only one of them may hold its sessions.
  let isOutdated = false;
  const saving = store.agents.update(agentId, (changing) => {
    isOutdated = !isDeepStrictEqual(findSessionNeed(changing.agent, call), need);
    if (!isOutdated) changing.agent = addSessionCall(changing.agent, call, servers.executorId);
  });
  const current = await saving.catch((error: unknown) => {
    session.leave();
    throw error;
  });
  if (!isOutdated) return session;
  session.leave();
  return joinOwnSession(call, current, deps);
}

/**
 * Call this before the agent hears of the loss. A plan stops instead, and the next one has its own sessions. `reader` is
 * the workflow that has sent a read.
 */
export async function saveSessionLoss(
  call: AgentCall,
  agent: AgentRecord,
  { agents }: Pick<Store, 'agents'>,
  reader?: Execution,
): Promise<void> {
  if (isPlanStep(agent, call.callId)) return;
  const id = getAgentId(agent);
  const [proposal] = reader ? [] : await agents.listAcceptedProposals(id, { draftIds: [call.callId] });
  const sender = reader ?? proposal?.sender?.lineage[0];
  const toldAt = sender && (await readHistoryEnd(sender));
  await agents.update(id, (changing) => {
    if (changing.agent.workflowTurn?.number === agent.workflowTurn?.number) recordSessionLoss(changing, call, toldAt);
  });
}

async function readHistoryEnd({ workflowId, runId }: Execution): Promise<HistoryPoint> {
  const described = await describeWorkflow(Context.current().client.workflow, workflowId, runId);
  return { workflowId, runId, eventId: described?.historyLength ?? 0 };
}

function getAgentId({ spec }: AgentRecord): string {
  return agentWorkflowId(spec.runId, spec.stage.name);
}

/** After an outage of the database, every heartbeat is too old. So before a session is given up, it gets time for one. */
async function isAlive(executorId: string, hasSession: boolean, { executors }: SessionDeps['store']): Promise<boolean> {
  const presence = await executors.readPresence(executorId, new Date().toISOString());
  if (presence !== 'silent' || !hasSession) return presence === 'alive';
  await sleep(NEXT_HEARTBEAT_MS);
  return (await executors.readPresence(executorId, new Date().toISOString())) === 'alive';
}
