import { setTimeout as sleep } from 'node:timers/promises';
import { Context } from '@temporalio/activity';
import { WorkflowNotFoundError, type WorkflowClient, type WorkflowExecutionStatusName } from '@temporalio/client';
import { defineSearchAttributeKey } from '@temporalio/common';
import type { Action } from '../../../contract/action.ts';
import type { AgentRunInput } from '../../../contract/agent/agent.ts';
import type { DraftStatus } from '../../../contract/dispatch/dispatch.ts';
import { actionWorkflowId, TASK_QUEUES } from '../../../contract/ids.ts';
import { escapeTemporalMarkup, truncateSummary } from '../../../contract/temporal-metadata.ts';
import { parseActionWithItsKind } from '../../../kinds/table.ts';
import type { ProposedDraft } from '../../../policy/agent/record.ts';
import { isFinalStatus } from '../../../policy/dispatch/draft-state.ts';
import type { Store } from '../../../store/open.ts';
import { startWorkflowOnce } from '../../../lib/start-workflow-once.ts';
import { redactSecrets } from '../../../values/secrets.ts';
import { cancelWorkflow } from '../../cancel-workflow.ts';
import { isWorkflowOpen } from '../../../lib/workflow-status.ts';
import type { AgentWork } from './agent-work.ts';

type Agents = Pick<Store['agents'], 'listProposedDrafts'>;

const MandateAgent = defineSearchAttributeKey('MandateAgent', 'KEYWORD');
const MandateRun = defineSearchAttributeKey('MandateRun', 'KEYWORD');

/**
 * Starts the workflow that executes a draft. It reads the proposal from the database. Repeated calls have no effect.
 */
export async function startActionWorkflow(draftId: string, run: string, agent: string, action?: Action): Promise<void> {
  await startWorkflowOnce(Context.current().client, 'action', {
    taskQueue: TASK_QUEUES.worker,
    workflowId: actionWorkflowId(draftId),
    args: [null],
    ...(action && { staticSummary: summarizeForTemporal(action) }),
    typedSearchAttributes: [
      { key: MandateRun, value: run },
      { key: MandateAgent, value: agent },
    ],
  });
}

/** Returns the title of an action's workflow. It can't change, so it doesn't include an approver's edits. */
export function summarizeForTemporal(action: Action): string {
  const parsed = parseActionWithItsKind(action);
  const title = redactSecrets(parsed.ok ? parsed.summary : action.kind);
  return truncateSummary(escapeTemporalMarkup(title));
}

/** Starts the actions whose worker died after it had accepted their proposals. */
export async function startUnopenedActions(
  draftIds: readonly string[],
  { runId, stage }: AgentRunInput,
  { requests }: Pick<Store, 'requests'>,
): Promise<void> {
  for (const draftId of draftIds) {
    const isOpened = (await requests.get(draftId)) !== undefined;
    if (!isOpened) await startActionWorkflow(draftId, runId, stage.agent.id);
  }
}

const FIRST_LOOK_MS = 100;
const MAX_LOOK_MS = 2_000;

/** Waits until all proposals of an agent are settled. An unknown outcome keeps the stage open. */
export async function waitUntilDraftsSettled(
  id: string,
  agents: Agents,
  { signal, setWaiting }: AgentWork,
): Promise<void> {
  let isWaiting = false;
  for (let lookMs = FIRST_LOOK_MS; await hasUnfinishedDraft(await agents.listProposedDrafts(id)); lookMs *= 1.5) {
    if (!isWaiting) setWaiting((isWaiting = true));
    await sleep(Math.min(lookMs, MAX_LOOK_MS), undefined, { signal }).catch(() => undefined);
    signal.throwIfAborted();
  }
  if (isWaiting) setWaiting(false);
}

/** Withdraws an agent's proposals and waits up to `withinMs`. Effects that have started are not stopped. */
export async function withdrawAgentDrafts(
  id: string,
  agents: Agents,
  withinMs: number,
  workflows?: WorkflowClient,
): Promise<void> {
  const givenUpAt = performance.now() + withinMs;
  const open = (await agents.listProposedDrafts(id)).filter((draft) => isDraftOpen(draft) || isDraftCancelled(draft));
  await Promise.all(open.map(({ draftId }) => cancelWorkflow(actionWorkflowId(draftId), workflows)));
  while (performance.now() < givenUpAt && (await agents.listProposedDrafts(id)).some(isDraftOpen))
    await sleep(FIRST_LOOK_MS);
}

function isDraftOpen({ status }: ProposedDraft): boolean {
  return !isFinalStatus(status as DraftStatus);
}

/** A draft without a row counts as cancelled, although its workflow may have just started. */
function isDraftCancelled({ status }: ProposedDraft): boolean {
  return status === 'cancelled';
}

async function hasUnfinishedDraft(drafts: readonly ProposedDraft[]): Promise<boolean> {
  if (drafts.some(isDraftOpen)) return true;
  const running = await Promise.all(drafts.filter(isDraftCancelled).map(({ draftId }) => isActionRunning(draftId)));
  return running.includes(true);
}

async function isActionRunning(draftId: string): Promise<boolean> {
  const status = await readActionStatus(draftId);
  return status !== undefined && isWorkflowOpen(status);
}

/** Asks the database and Temporal, because a restore or the retention can make either forget an action. */
export async function hasActionStarted(draftId: string, { requests }: Pick<Store, 'requests'>): Promise<boolean> {
  return ((await requests.get(draftId)) ?? (await readActionStatus(draftId))) !== undefined;
}

async function readActionStatus(draftId: string): Promise<WorkflowExecutionStatusName | undefined> {
  try {
    return (await Context.current().client.workflow.getHandle(actionWorkflowId(draftId)).describe()).status.name;
  } catch (error) {
    if (error instanceof WorkflowNotFoundError) return undefined;
    throw error;
  }
}
