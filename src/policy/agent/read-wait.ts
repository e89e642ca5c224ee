import type { AgentLifecycle } from './agent-lifecycle.ts';
import type { ReadWait, Stall, WorkflowTurn } from './record.ts';
import { applyStall } from './stall.ts';
import { changeTurn, isTurnOpen } from './workflow-turn.ts';

// A read that waits says so at least every 30 seconds. One that is silent for longer may have been terminated.
const CONFIRMED_WITHIN_MS = 90_000;

/** A pause holds a model call as it holds a read of this tool. No real tool has a space in its name. */
export const MODEL_CALL = 'model call';

const MESSAGES: Readonly<Record<ReadWait['code'], string>> = {
  read_paused: 'waits for a pause to end.',
  no_session:
    'waits for a session, because the executors hold as many as they may. Raise MANDATE_MAX_MCP_SESSIONS, or start another executor.',
};

/** Shows that a read waits. It's offered again in rounds, and the wait lasts until the read has been recorded. */
export function noteReadWait(changing: AgentLifecycle, turnNumber: number, readWait: ReadWait): void {
  if (!isTurnOpen(changing.agent, turnNumber)) return;
  changing.agent = changeTurn(changing.agent, { readWait });
  if (changing.agent.workflowTurn?.stall === undefined) applyStall(changing, toStall(readWait));
}

export function endReadWait(changing: AgentLifecycle, tool: string): void {
  const { readWait, stall } = changing.agent.workflowTurn ?? {};
  if (readWait?.tool !== tool) return;
  changing.agent = changeTurn(changing.agent, { readWait: undefined });
  if (stall === readWait.code) applyStall(changing, undefined);
}

export function findReadStall({ readWait }: WorkflowTurn, nowMs: number): Stall | undefined {
  return readWait !== undefined && nowMs - readWait.seenAtMs < CONFIRMED_WITHIN_MS ? toStall(readWait) : undefined;
}

function toStall({ code, tool }: ReadWait): Stall {
  const subject = tool === MODEL_CALL ? "The agent's next call to its model" : "One of the agent's reads";
  return { code, message: `${subject} ${MESSAGES[code]}` };
}
