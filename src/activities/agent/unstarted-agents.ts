import { ensureAgent } from '../../agent-runtime/agent-record.ts';
import type { AgentLifecycle } from '../../policy/agent/agent-lifecycle.ts';
import { setProgramWait } from '../../policy/agent/program.ts';
import { isAgentClosed } from '../../policy/agent/record.ts';
import { ALERT_AFTER_MINUTES } from '../../policy/agent/stall.ts';
import type { Store } from '../../store/open.ts';

// Long enough for a worker's restart.
const SHOW_AFTER_MS = 30_000;
const ADVICE = 'If none is running, start one with: mandate worker --roles agents';

/** An agent whose next activity no worker with the role `agents` has taken. */
export interface UnstartedAgent {
  readonly id: string;
  readonly sinceMs: number;
}

/** Records which agents wait for a worker, and which no longer do. Safe to repeat. */
export async function recordUnstartedAgents(unstarted: readonly UnstartedAgent[], store: Store): Promise<void> {
  const nowMs = Date.now();
  const waiting = unstarted.filter(({ sinceMs }) => nowMs - sinceMs >= SHOW_AFTER_MS);
  for (const id of await store.agents.listAwaitingWorker())
    if (!waiting.some((each) => each.id === id)) await store.agents.update(id, endWait);
  for (const { id, sinceMs } of waiting) {
    // Its first activity would have created its record. That fails if its stage has ended in the meantime.
    const agent = await ensureAgent(id, store).catch(() => undefined);
    if (agent !== undefined) await store.agents.update(id, (changing) => noteWait(changing, nowMs - sinceMs));
  }
}

function noteWait(changing: AgentLifecycle, waitedMs: number): void {
  const { phase, program, spec } = changing.agent;
  if (isAgentClosed(changing.agent)) return;
  const code = 'no_agents_worker';
  const known = program?.wait?.code === code ? program.wait : undefined;
  const isAlerted = waitedMs >= ALERT_AFTER_MINUTES * 60_000;
  if (known === undefined) {
    const message = `No worker with the role agents has picked up the agent's work. ${ADVICE}`;
    changing.addFact('agent.event', { phase, event: 'stalled', code, message });
  } else if (known.isAlerted === true || !isAlerted) return;
  if (isAlerted) {
    const message = `The agent ${spec.stage.agent.id} has been held up for ${ALERT_AFTER_MINUTES} minutes, because no worker with the role agents has picked up its work. ${ADVICE}`;
    changing.addFact('agent.event', { phase, event: 'still_stalled', code, message });
  }
  changing.agent = setProgramWait(changing.agent, { code, isAlerted });
}

function endWait(changing: AgentLifecycle): void {
  const { phase, program } = changing.agent;
  if (program?.wait?.code !== 'no_agents_worker') return;
  changing.agent = setProgramWait(changing.agent, undefined);
  changing.addFact('agent.event', { phase, event: 'continued' });
}
