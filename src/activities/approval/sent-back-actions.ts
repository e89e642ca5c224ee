import { agentWorkflowId } from '../../contract/ids.ts';
import { mayTakeEffect } from '../../policy/agent/earlier-actions.ts';
import { mayPlanAgain } from '../../policy/agent/plan.ts';
import { isAgentClosed, type AgentRecord } from '../../policy/agent/record.ts';
import { hasRounds } from '../../policy/agent/rounds.ts';
import { isAction, type ActionRequest, type RequestState } from '../../policy/approval/request-state.ts';
import { getCallStatus } from '../../policy/call/call-status.ts';
import type { CallCorrection } from '../../policy/call/model-messages.ts';
import { readGuidance, risksSecondEffect, sharesGist } from '../../policy/call/sent-back.ts';
import type { Store } from '../../store/open.ts';
import { redactSecrets } from '../../values/secrets.ts';

type AgentStore = Pick<Store, 'agents'>;

/**
 * Returns whether a run's agent may be told to correct its plan or action. Undefined if no agent would get the changes,
 * or if they would start a round instead.
 */
export async function mayReturnToAgent(state: RequestState, store: AgentStore): Promise<boolean | undefined> {
  if (!isAction(state)) {
    const asker = await findAskingAgent(state, store);
    return (asker && mayPlanAgain(asker)) || undefined;
  }
  const agent = await store.agents.findProposingAgent(state.requestId);
  if (agent === undefined || hasRounds(agent) || agent.hasWorked || isAgentClosed(agent)) return undefined;
  return isSafeToCorrect(state, await listSiblings(state, store), store);
}

/** Returns the agent that waits for this request. Any client can name a run and a stage, but not guess the ID. */
export async function findAskingAgent(
  { requestId, question }: Pick<RequestState, 'requestId' | 'question'>,
  { agents }: AgentStore,
): Promise<AgentRecord | undefined> {
  const { run, stage } = question?.subject ?? {};
  if (run === undefined || stage === undefined) return undefined;
  const agent = await agents.get(agentWorkflowId(run, stage));
  return agent?.requestId === requestId ? agent : undefined;
}

/** Returns what the model should correct. Signals and emails can request changes to any action, so this checks again. */
export async function findActionCorrection(
  state: RequestState,
  store: AgentStore & Pick<Store, 'requests'>,
): Promise<CallCorrection | undefined> {
  // A model that repeats the action unchanged hears the same again. A twin that was already waiting doesn't.
  const rejectedIn = state.question === undefined ? state.draft?.errorCause?.rejectedIn : undefined;
  const rejected = rejectedIn === undefined ? state : (await store.requests.get(rejectedIn))?.state;
  if (rejected === undefined || !isAction(rejected)) return undefined;
  const guidance = readGuidance(rejected);
  if (guidance === undefined) return undefined;

  const siblings = await listSiblings(rejected, store);
  if (!(await isSafeToCorrect(rejected, siblings, store))) return undefined;
  const mayBeMade = rejectedIn !== undefined || siblings.some(({ createdAtMs }) => createdAtMs >= state.createdAtMs);
  return { guidance: redactSecrets(guidance), tool: rejected.draft.request.action.kind, mayBeMade };
}

/** Returns the run's other actions of the same kind. */
async function listSiblings({ requestId, draft }: ActionRequest, { agents }: AgentStore): Promise<ActionRequest[]> {
  const { run, action } = draft.request;
  const all = await agents.listProposedInRun(run);
  return all.filter((other) => other.requestId !== requestId && other.draft.request.action.kind === action.kind);
}

async function isSafeToCorrect(
  state: ActionRequest,
  siblings: readonly ActionRequest[],
  { agents }: AgentStore,
): Promise<boolean> {
  const forgotten = await agents.listDuplicatedActions(state.requestId);
  if (forgotten.some(({ status }) => mayTakeEffect(status))) return false;
  const copies = siblings
    .filter((other) => sharesGist(state, other))
    .filter((other) => mayTakeEffect(other.draft.status) || getCallStatus(other) === 'rejected');
  return state.draft.restoredFrom === undefined && !risksSecondEffect(state, copies);
}
