import type { AgentEndReason, StepAfterInterruptedTurn } from '../../contract/agent/next.ts';
import type { DraftStatus } from '../../contract/dispatch/dispatch.ts';
import { isAgentClosed } from '../../policy/agent/record.ts';
import { isFinalStatus } from '../../policy/dispatch/draft-state.ts';
import type { Store } from '../../store/open.ts';
import { getNextAgentStep, ensureAgent, applyPendingRevocation } from '../../agent-runtime/agent-record.ts';
import { startUnopenedActions } from './turn/drafts.ts';

/**
 * Continues an agent whose machine was lost during a turn, based on its recorded program state. Its proposals stay
 * open with their votes, even if the process died before people were asked.
 */
export async function recoverInterruptedTurn(
  id: string,
  { error, fellSilent }: AgentEndReason,
  store: Pick<Store, 'agents' | 'principals' | 'requests' | 'runs' | 'trust'>,
): Promise<StepAfterInterruptedTurn> {
  await ensureAgent(id, store);
  const agent = await applyPendingRevocation(id, store);
  const { program, spec, hasWorked } = agent;
  if (isAgentClosed(agent) || hasWorked) return getNextAgentStep(id, agent, store);
  const waitsFor = program?.waitsFor ?? (await guessAwaitedDraftIds(id, fellSilent === false, store));
  if (waitsFor.length === 0) {
    const mayStart = program?.isStarted === false && !spec.stage.agent.repeatable;
    return { do: mayStart ? 'take it again' : 'fail' };
  }
  await startUnopenedActions(waitsFor, spec, store);
  const after = await store.agents.update(id, (changing) => changing.endTurnAfterProgramDeath(waitsFor, error));
  return getNextAgentStep(id, after, store);
}

/** The first release recorded only that a program was waiting, not for which drafts. */
async function guessAwaitedDraftIds(
  id: string,
  wasWaiting: boolean,
  { agents }: Pick<Store, 'agents'>,
): Promise<readonly string[]> {
  const drafts = await agents.listProposedDrafts(id);
  const isOpen = drafts.some(({ status }) => !isFinalStatus(status as DraftStatus));
  return isOpen || wasWaiting ? drafts.map(({ draftId }) => draftId) : [];
}
