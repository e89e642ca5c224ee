import { capitalizeFirstLetter } from '../../contract/text.ts';
import type { AgentLifecycle } from './agent-lifecycle.ts';
import type { Stall, WorkflowTurn } from './record.ts';
import { changeTurn, nameWorkflow } from './workflow-turn.ts';

// Long enough for a worker's restart, or a model's rate limit.
export const ALERT_AFTER_MINUTES = 3;

// Alerts reach phones and shared channels, so they don't quote the error. Waiting for an approver is no outage.
const ALERT_CAUSES: Partial<Record<Stall['code'], string>> = {
  no_worker: 'no worker has picked up its work',
  task_failing: 'it keeps failing on its worker',
  activity_failing: "one of its activities has failed, and hasn't succeeded since",
  no_models_worker: 'no worker has picked up its call to the model',
  model_failing: 'its call to the model keeps failing',
  recheck_waiting: "the agent's reads haven't been repeated yet",
  no_session: 'no executor has room for another MCP session',
};

const SUSPECTS: Partial<Record<Stall['code'], string>> = {
  no_models_worker: 'that a worker has the role models',
  model_failing: "the model's provider and its rate limits",
  recheck_waiting: 'your executor and its MCP servers',
  no_session: 'MANDATE_MAX_MCP_SESSIONS',
};

/** Records that the workflow is stuck, or that it no longer is. */
export function applyStall(changing: AgentLifecycle, stall: Stall | undefined): void {
  const { phase, workflowTurn } = changing.agent;
  if (workflowTurn?.stall === stall?.code) return;
  // An outage continues when its cause changes, for example when a failing worker is stopped.
  const outage = stall && ALERT_CAUSES[stall.code] ? workflowTurn?.outage : undefined;
  changing.agent = changeTurn(changing.agent, { stall: stall?.code, outage });
  changing.addFact('agent.event', { phase, event: stall === undefined ? 'continued' : 'stalled', ...stall });
}

/** Returns whether {@link trackOutage} has anything to record. */
export function needsOutageUpdate({ stall, outage }: WorkflowTurn, nowMs: number): boolean {
  if (stall === undefined || ALERT_CAUSES[stall] === undefined) return false;
  if (outage === undefined) return true;
  return !outage.isAlerted && nowMs - outage.sinceMs >= ALERT_AFTER_MINUTES * 60_000;
}

/** Notes when an outage began, and alerts the operators once if it lasts. */
export function trackOutage(changing: AgentLifecycle, nowMs: number): void {
  const { phase, spec, workflowTurn: turn } = changing.agent;
  if (turn?.stall === undefined || !needsOutageUpdate(turn, nowMs)) return;
  if (turn.outage === undefined) {
    changing.agent = changeTurn(changing.agent, { outage: { sinceMs: nowMs, isAlerted: false } });
    return;
  }
  changing.agent = changeTurn(changing.agent, { outage: { ...turn.outage, isAlerted: true } });
  const subject = turn.stall === 'recheck_waiting' ? 'A plan' : capitalizeFirstLetter(nameWorkflow(spec.stage.agent));
  const suspects = SUSPECTS[turn.stall] ?? 'your worker';
  const message = `${subject} has been held up for ${ALERT_AFTER_MINUTES} minutes, because ${ALERT_CAUSES[turn.stall]}. Check ${suspects}, and open the run for details.`;
  changing.addFact('agent.event', { phase, event: 'still_stalled', code: turn.stall, message });
}
