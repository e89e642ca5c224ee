import type { ExactPlan } from '../../src/contract/agent/exact-plan.ts';
import type { KeptRead, ReadSet } from '../../src/contract/agent/kept-reads.ts';
import type { ApprovalRequestInput } from '../../src/contract/approval/request.ts';
import { sha256Hex } from '../../src/contract/canonical.ts';
import type { JsonObject } from '../../src/contract/json.ts';
import { newId } from '../../src/lib/new-id.ts';
import type { Store } from '../../src/store/open.ts';
import { aSecondPlan, preparePlanRequest } from './page-plan.ts';

export function aKeptRead(tool: string, input: JsonObject, text: string, more: Partial<KeptRead> = {}): KeptRead {
  return { tool, input, outcome: 'read', text, digest: sha256Hex(text), timeMs: Date.UTC(2020, 0, 1), ...more };
}

/** The plan after the default one has been withdrawn. */
export function aPlanAfterWithdrawal(): Partial<ExactPlan> {
  const plan = aSecondPlan();
  const last = { ticked: 5, done: 0, skipped: 0, wasWithdrawn: true } as const;
  return { ...plan, before: { steps: [], omitted: [], ...plan.before, last } };
}

/** Stores the reads of a plan in its run, and returns the plan's request. */
export async function preparePlanWithReads(
  store: Store,
  requestId: string,
  set: ReadSet,
  plan: Partial<ExactPlan> = {},
  run = `run-${requestId}`,
): Promise<ApprovalRequestInput> {
  if (set.reads.length > 0) await store.keptReads.saveSet({ requestId, name: 'plan' }, run, set);
  const reads = { set: 'plan', count: set.reads.length, areRepeated: true };
  return preparePlanRequest(store, requestId, { reads, ...plan }, run);
}

export async function recordPlanEvents(store: Store, planId: string, ...bodies: JsonObject[]): Promise<void> {
  const about = {
    type: 'agent.event',
    run: `run-${planId}`,
    agent: 'offboarder',
    time: new Date().toISOString(),
  } as const;
  const shared = { stage: 'work', phase: 'EXECUTE', planId, message: 'A message.' };
  await store.ledger.append(bodies.map((body) => ({ ...about, entryId: newId(), body: { ...shared, ...body } })));
}
