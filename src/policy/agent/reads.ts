import type { ReadRefusal } from '../../contract/agent/reads.ts';
import { sha256Hex } from '../../contract/canonical.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { AgentLifecycle } from './agent-lifecycle.ts';
import { endReadWait } from './read-wait.ts';
import { changeTurn, claimEvent, isTurnOpen, TURN_ENDED, updateTurnClock } from './workflow-turn.ts';

// Each read adds an entry to the ledger, even if it's refused. A full plan can have four for each step.
export const MAX_READS = 2_000;
const TOO_MANY_READS = `This turn has made ${MAX_READS} reads, which is the limit. Continue with what you have.`;

/** What the ledger records about a read. */
export interface CitedRead {
  readonly tool: string;
  /** Of the redacted arguments. */
  readonly digest: string;
  readonly refusal?: ReadRefusal | undefined;
  readonly rule?: string | undefined;
}

/** Records a read before its tool is called. Returns why it mustn't be called after all. Safe to repeat. */
export function recordRead(
  changing: AgentLifecycle,
  { turnNumber, eventKey }: { readonly turnNumber: number; readonly eventKey: string },
  read: CitedRead,
): string | undefined {
  claimEvent(changing, turnNumber, eventKey);
  if (!isTurnOpen(changing.agent, turnNumber)) return TURN_ENDED;
  endReadWait(changing, read.tool);

  const { phase, workflowTurn } = changing.agent;
  const { reads = [] } = workflowTurn ?? {};
  // A workflow that starts the activity by itself could send many reads as one event.
  const allowedKey = sha256Hex(JSON.stringify([eventKey, read.tool, read.digest])).slice(0, 16);
  // If a retry is allowed after a refusal, the ledger has to say so too.
  const key = read.refusal === undefined ? allowedKey : `-${allowedKey}`;
  if (reads.includes(allowedKey) || reads.includes(key)) return undefined;
  if (reads.length >= MAX_READS) return TOO_MANY_READS;
  changing.agent = changeTurn(changing.agent, { reads: [...reads, key] });
  changing.addFact('agent.event', { phase, event: 'read', ...omitUndefined({ ...read }) });
  return undefined;
}

/** Stops the turn's clock while a read waits for the end of a pause. Without a tool, starts it again. */
export function setHeldRead(
  changing: AgentLifecycle,
  turnNumber: number,
  tool: string | undefined,
  nowMs: number,
): void {
  const { agent } = changing;
  const wasHeld = agent.workflowTurn?.heldRead !== undefined;
  if (!isTurnOpen(agent, turnNumber) || wasHeld === (tool !== undefined)) return;
  changing.agent = updateTurnClock(changeTurn(agent, { heldRead: tool }), nowMs);
}
