// Many MCP servers remember something between calls, such as a page or an account. So each plan and each turn has its
// own session on each server, and a call only runs in the session of the calls before it.
//
// The sessions themselves only exist in one executor's memory, which also knows the calls that each has had. The agent's
// record says which executor that is, and which earlier call a session must have had. If the record is wrong, as after a
// restore, the executor finds no such session and nothing runs.
import type { AgentLifecycle } from './agent-lifecycle.ts';
import { findCurrentStep, type CurrentStep } from '../plan/progress.ts';
import { isAgentClosed, type AgentRecord, type AgentSessions, type HistoryPoint } from './record.ts';

export interface AgentCall {
  readonly server: string;
  /** An action's ID, or the key of a read's event. */
  readonly callId: string;
  /** Where a workflow has started the call's event. */
  readonly sentAt?: HistoryPoint | undefined;
}

export type SessionNeed =
  | { readonly is: 'lost' }
  | { readonly is: 'passed_over'; readonly step: number }
  | {
      readonly is: 'session';
      readonly owner: string;
      readonly executor: string | undefined;
      readonly after: string | undefined;
    };

// A call has to use the session of another call, so that it notices when that session is lost. A turn's later calls
// refer to its first. If the first call is retried after the second has run, it refers to the second.
const FIRST_CALLS_OF_TURN = 2;
// A step refers to the previous step of its plan, so the record only has to show that there was a session.
const FIRST_CALLS_OF_PLAN = 1;

export function findSessionNeed(agent: AgentRecord, call: AgentCall): SessionNeed {
  const { server, callId } = call;
  const step = findOwnStep(agent, callId);
  const owner = nameOwner(agent, step);
  const { executor, firstCalls } = selectSessions(agent, owner) ?? {};
  if (step === undefined) {
    if (precedesLoss(agent, call)) return { is: 'lost' };
    return { is: 'session', owner, executor, after: firstCalls?.[server]?.find((each) => each !== callId) };
  }

  const earlier = agent.planProgress?.servers?.[server];
  if (earlier?.passedOver !== undefined) return { is: 'passed_over', step: earlier.passedOver };
  return { is: 'session', owner, executor, after: earlier?.lastCall };
}

export function isPlanStep(agent: AgentRecord, callId: string): boolean {
  return findOwnStep(agent, callId) !== undefined;
}

/** Returns whether the call's plan or turn has had a session of its own on the server. */
export function hasOwnSession(agent: AgentRecord, { server, callId }: AgentCall): boolean {
  const sessions = selectSessions(agent, nameOwner(agent, findOwnStep(agent, callId)));
  return (sessions?.firstCalls[server] ?? sessions?.losses?.[server]) !== undefined;
}

/** Returns the same record if there is nothing new to store. */
export function addSessionCall(agent: AgentRecord, { server, callId }: AgentCall, executor: string): AgentRecord {
  const step = findOwnStep(agent, callId);
  const owner = nameOwner(agent, step);
  const sessions = selectSessions(agent, owner) ?? { owner, executor, firstCalls: {} };
  const known = sessions.firstCalls[server] ?? [];
  const wanted = step === undefined ? FIRST_CALLS_OF_TURN : FIRST_CALLS_OF_PLAN;
  const addsCall = !known.includes(callId) && known.length < wanted;
  if (!addsCall && sessions.executor === executor) return agent;
  const firstCalls = { ...sessions.firstCalls, [server]: addsCall ? [...known, callId] : known };
  const sessionless = agent.sessionless && { sessionless: agent.sessionless.filter((each) => each !== server) };
  return { ...agent, ...sessionless, sessions: { ...sessions, executor, firstCalls } };
}

/**
 * Lets a turn start a new session, but not with the calls that the agent has made before it could know of the loss.
 * `toldAt` is where the history of the call's sender has got to. A program has none.
 */
export function recordSessionLoss(changing: AgentLifecycle, call: AgentCall, toldAt?: HistoryPoint): void {
  const { agent } = changing;
  const { server, callId } = call;
  const sessions = selectSessions(agent, nameOwner(agent, undefined));
  // Once the turn has ended, nobody can be told, so none of its remaining actions gets a new session.
  if (sessions === undefined || agent.program?.isStarted !== true) return;
  const told = toldAt && { [toldAt.workflowId]: toldAt };
  const known = sessions.losses?.[server];
  if (known !== undefined && precedesLoss(agent, call)) {
    // Another call has found this loss, and the turn may already have its next session.
    const losses = { ...sessions.losses, [server]: { ...known, toldAt: { ...told, ...known.toldAt } } };
    changing.agent = { ...agent, sessions: { ...sessions, losses } };
    return;
  }

  const { [server]: _lost, ...firstCalls } = sessions.firstCalls;
  const calls = [...new Set([...(known?.calls ?? []), ...agent.program.waitsFor, callId])];
  const losses = { ...sessions.losses, [server]: { calls, toldAt: { ...told } } };
  changing.agent = { ...agent, sessions: { ...sessions, firstCalls, losses } };
}

/** A proposal that was made together with another call may only arrive after that one has found the loss. */
export function markIfBeforeLoss(agent: AgentRecord, call: AgentCall): AgentRecord {
  const { sessions } = agent;
  const loss = sessions?.losses?.[call.server];
  if (sessions === undefined || loss === undefined || !precedesLoss(agent, call)) return agent;
  const losses = { ...sessions.losses, [call.server]: { ...loss, calls: [...loss.calls, call.callId] } };
  return { ...agent, sessions: { ...sessions, losses } };
}

/** `server` is one that isn't configured as stateless. */
export function needsSession({ sessionless = [] }: AgentRecord, server: string | undefined): server is string {
  return server !== undefined && !sessionless.includes(server);
}

export function markSessionless(changing: AgentLifecycle, server: string): void {
  const { agent } = changing;
  changing.agent = { ...agent, sessionless: [...new Set([...(agent.sessionless ?? []), server])] };
}

export function hasLostSession(agent: AgentRecord, server: string): boolean {
  return selectSessions(agent, nameOwner(agent, undefined))?.losses?.[server] !== undefined;
}

/** Says whether a plan or a turn may still make calls on this executor. A turn's actions can outlast it. */
export function findSessionUse(
  agent: AgentRecord | undefined,
  owner: string,
  executor: string,
): 'none' | 'open' | 'remaining actions' {
  if (agent === undefined || isAgentClosed(agent) || selectSessions(agent, owner)?.executor !== executor) return 'none';
  const isTurnClosed = agent.workflowTurn !== undefined && agent.workflowTurn.clock === undefined;
  // A turn about changed reads is open while its plan has a step to run.
  if (!isTurnClosed && owner === nameOwner(agent, undefined)) return 'open';
  const step = findCurrentStep(agent);
  if (owner !== nameOwner(agent, step)) return 'none';
  return step === undefined && isTurnClosed ? 'remaining actions' : 'open';
}

function precedesLoss(agent: AgentRecord, { server, callId, sentAt }: AgentCall): boolean {
  const loss = selectSessions(agent, nameOwner(agent, undefined))?.losses?.[server];
  if (loss === undefined) return false;
  if (loss.calls.includes(callId)) return true;
  if (sentAt === undefined) return false;
  // A sub-agent shares the turn's session, but not what its siblings were told.
  const told = loss.toldAt[sentAt.workflowId];
  return told === undefined || (told.runId === sentAt.runId && sentAt.eventId <= told.eventId);
}

function findOwnStep(agent: AgentRecord, callId: string): CurrentStep | undefined {
  const step = findCurrentStep(agent);
  return step?.actionId === callId ? step : undefined;
}

/** A program that starts again gets the stored outcomes of its proposals, so all of its turns count as one. */
function nameOwner({ workflowTurn }: AgentRecord, step: CurrentStep | undefined): string {
  if (step !== undefined) return `plan/${step.planId}`;
  return workflowTurn === undefined ? 'program' : `turn/${workflowTurn.number}`;
}

function selectSessions({ sessions }: AgentRecord, owner: string): AgentSessions | undefined {
  return sessions?.owner === owner ? sessions : undefined;
}
