import type { AgentRecord, ProgramState } from './record.ts';

export const UNSTARTED_PROGRAM: ProgramState = { isStarted: false, waitsFor: [] };

export function markProgramStarted({
  abandoned: _abandoned,
  confidence: _confidence,
  resumeAt: _resumeAt,
  ...agent
}: AgentRecord): AgentRecord {
  return { ...agent, program: { isStarted: true, waitsFor: [] } };
}

/** Records that the program proposed an action and waits for its outcome. */
export function markWaitingForOutcome(agent: AgentRecord, draftId: string): AgentRecord {
  const { isStarted, waitsFor } = agent.program ?? UNSTARTED_PROGRAM;
  if (waitsFor.includes(draftId)) return agent;
  return { ...agent, program: { isStarted, waitsFor: [...waitsFor, draftId] } };
}

export function setProgramWait(agent: AgentRecord, wait: ProgramState['wait']): AgentRecord {
  return { ...agent, program: { ...(agent.program ?? UNSTARTED_PROGRAM), wait } };
}

/** Records that the program received an outcome. */
export function markOutcomeReceived(agent: AgentRecord, draftId: string): AgentRecord {
  const { program } = agent;
  if (program?.waitsFor.includes(draftId) !== true) return agent;
  return { ...agent, program: { ...program, waitsFor: program.waitsFor.filter((id) => id !== draftId) } };
}

export function markProgramEnded(agent: AgentRecord): AgentRecord {
  return { ...agent, program: UNSTARTED_PROGRAM };
}

/** Records that the program died while it waited for these drafts, which ends its turn. The drafts stay open. */
export function markTurnEndedByDeath(agent: AgentRecord, openDraftIds: readonly string[]): AgentRecord {
  return { ...agent, program: UNSTARTED_PROGRAM, hasWorked: true, abandoned: openDraftIds };
}

/** A program that crashes its machine or runs out of memory would otherwise restart forever. */
export const MAX_INTERRUPTIONS = 3;

/** Counts a program that was killed from outside. Returns undefined if its turn may not be repeated. */
export function markKilled(agent: AgentRecord): AgentRecord | undefined {
  const kills = (agent.kills ?? 0) + 1;
  return agent.spec.stage.agent.repeatable && kills < MAX_INTERRUPTIONS ? { ...agent, kills } : undefined;
}

/** Note for a completed stage whose program had died. */
export const ABANDONED =
  "The agent's program died while it waited for decisions and was not restarted. The agent's proposals were executed. Any later steps of the program were skipped, so check the outputs of the stage.";

/** Returns why a stage failed after its program died, or undefined if all its proposals were executed. */
export function describeDeath(
  drafts: readonly { readonly status: string; readonly error?: string | undefined }[],
): string | undefined {
  const failed = drafts.find(({ status }) => status !== 'completed');
  if (failed === undefined) return undefined;
  const reason = failed.error ?? `One of the agent's actions ended with the status ${failed.status}.`;
  return `${reason} The agent's program had already died and could not react.`;
}
