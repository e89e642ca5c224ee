import { isGrpcServiceError, type WorkflowClient } from '@temporalio/client';
import { TASK_QUEUES } from '../../contract/ids.ts';
import { listWorkflows, type WorkflowInfo } from '../../lib/read-workflows.ts';
import type { LostWorkflowType } from '../../store/database/tables.ts';
import type { Store } from '../../store/open.ts';
import type { LostWorkflow } from '../../store/recovery.ts';
import { checkGap } from './check-gap.ts';
import { findLostCalls } from './lost-calls.ts';
import { copyRemainingRestrictions, restoreLostRestrictions } from './restriction-copies.ts';
import { readRecordedBy } from './workflow-history.ts';

export interface Comparison {
  readonly workflows: WorkflowClient;
  readonly store: Pick<Store, 'gaps' | 'ledger' | 'recovery' | 'toolCalls'>;
}

// The server may list the end of a workflow with this delay.
const LISTED_WITHIN_MS = 120_000;
// A worker's clock may be ahead of the server's by this much.
const CLOCKS_DIFFER_BY_MS = 10_000;
const PAGE = 1_000;
// The gRPC status code.
const NOT_FOUND = 5;

/**
 * Compares the database with the Temporal server. A workflow completes only after the database has recorded its end,
 * and claims and restrictions are copied after their commit. If such a record is missing, the database was restored.
 * Restrictions come back at once, and everything is stopped until an operator accepts the lost outcomes. A database
 * without a ledger is new.
 */
export async function guardAgainstLoss(comparison: Comparison): Promise<void> {
  await comparison.store.recovery.guardAgainstCopy();
  const unverifiedAt = await findLostResults(comparison);
  // This comes first, because a mark says that all restrictions before it have their copies.
  await copyRemainingRestrictions(comparison);
  await checkGap(comparison, unverifiedAt);
}

/** Returns the time of the first copy of a restriction that could not be used. */
async function findLostResults({ workflows, store }: Comparison): Promise<string | undefined> {
  const { ledger, recovery } = store;
  await recovery.guardLedger();
  const origin = await ledger.getFirstEntry();
  if (origin === undefined) return undefined;
  const { namespace } = workflows.options;
  const before = await recovery.getComparedUntil(namespace);
  const since = before ?? new Date(Date.parse(origin.time) - CLOCKS_DIFFER_BY_MS).toISOString();
  const query = `WorkflowType IN ("action", "approval", "governedRun") AND ExecutionStatus = "Completed" AND CloseTime > "${since}"`;
  const restrictions = await restoreLostRestrictions({ origin: origin.hash, since }, { workflows, store });
  const { unverifiedAt } = restrictions;
  const calls = await findLostCalls({ origin: origin.hash, since }, { workflows, store });
  const lost = [...calls.lost];
  let lastMs = Math.max(calls.lastMs, restrictions.lastMs);
  let page: WorkflowInfo[] = [];
  const flushPage = async (): Promise<void> => {
    lost.push(...(await findWorkflowsWithLostEnds(page, { workflows, store })));
    page = [];
  };
  for await (const ended of listWorkflows(workflows, query)) {
    lastMs = Math.max(lastMs, ended.closeTime?.getTime() ?? 0);
    if (ended.taskQueue === TASK_QUEUES.worker) page.push(ended);
    if (page.length === PAGE) await flushPage();
  }
  await flushPage();
  // Another process may have the key for a copy that this one cannot use.
  if (unverifiedAt !== undefined) lastMs = Math.min(lastMs, Date.parse(unverifiedAt));
  // Only the server's clock is used.
  const until = new Date(lastMs - LISTED_WITHIN_MS).toISOString();
  const isLater = until > since;
  if (isLater || lost.length > 0 || (await recovery.listUnacceptedLostWorkflows()).length > 0) {
    await recovery.saveComparison({ namespace, until: isLater ? until : undefined, lost });
  }
  return unverifiedAt;
}

/** Returns those workflows that this database had recorded and has lost. By default, throws for an unreadable one. */
export async function findWorkflowsLostFromStore(
  listed: readonly WorkflowInfo[],
  { workflows, store }: { readonly workflows: WorkflowClient; readonly store: Pick<Store, 'ledger' | 'recovery'> },
  onUnreadable?: (error: unknown) => void,
): Promise<WorkflowInfo[]> {
  const origin = await store.ledger.getFirstEntry();
  const { missing } = await store.recovery.classifyWorkflows(listed.map(({ workflowId }) => workflowId));
  const unknown: WorkflowInfo[] = [];
  for (const each of listed) {
    if (origin === undefined || !missing.has(each.workflowId)) continue;
    if ((await readDatabaseIdFromHistory(each, workflows).catch(onUnreadable)) === origin.hash) unknown.push(each);
  }
  return unknown;
}

/**
 * Returns the hash of the ledger's first entry, which identifies the database. Undefined for a deleted workflow, which
 * the server may still list.
 */
async function readDatabaseIdFromHistory(
  { workflowId, runId }: WorkflowInfo,
  workflows: WorkflowClient,
): Promise<string | undefined> {
  try {
    return (await readRecordedBy(workflows, workflowId, runId)).ledger;
  } catch (error) {
    const code: number | undefined = isGrpcServiceError(error) ? error.code : undefined;
    if (code === NOT_FOUND) return undefined;
    throw error;
  }
}

async function findWorkflowsWithLostEnds(
  ended: readonly WorkflowInfo[],
  comparison: Comparison,
): Promise<LostWorkflow[]> {
  const { open } = await comparison.store.recovery.classifyWorkflows(ended.map(({ workflowId }) => workflowId));
  const lost = [
    ...ended.filter(({ workflowId }) => open.has(workflowId)),
    ...(await findWorkflowsLostFromStore(ended, comparison)),
  ];
  return lost.map(({ workflowId: id, runId, type, closeTime }) => {
    return { id, runId, type: type as LostWorkflowType, closedAt: closeTime?.toISOString() ?? '' };
  });
}
