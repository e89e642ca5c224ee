import type { WorkflowClient } from '@temporalio/client';
import { findGap } from '../../policy/dispatch/gap.ts';
import { findUnknownSince } from '../../policy/restriction.ts';
import type { Store } from '../../store/open.ts';
import { hasRunSince, readMark, writeMark } from './marks.ts';

interface GapDeps {
  readonly workflows: WorkflowClient;
  readonly store: Pick<Store, 'gaps' | 'ledger'>;
}

const MARK_EVERY_MS = 60_000;

// The time of the last mark that this process has seen. A failover can lose it without a restart.
const SEEN = new WeakMap<Store['gaps'], string>();

/**
 * Opens a gap for the time that a restored database has lost and that Temporal lacks too. Renews the mark.
 * `unverifiedAt` is the time of the first copy of a restriction that could not be used.
 */
export async function checkGap({ workflows, store }: GapDeps, unverifiedAt?: string): Promise<void> {
  const { gaps } = store;
  const seen = SEEN.get(gaps);
  const loss = await gaps.getLoss();
  const origin = (await store.ledger.getFirstEntry())?.hash ?? '';
  const last = await readMark(workflows);
  const isWhole = last !== undefined && last.time >= (seen ?? '');
  const isUnchanged = isWhole && seen !== undefined && loss === undefined && last.origin === origin;
  if (isUnchanged && Date.now() < Date.parse(last.time) + MARK_EVERY_MS) return;

  // A database that has lost nothing has witnessed the time since its own mark.
  const isWitnessed = loss?.hasTemporalSurvived ?? [origin, ''].includes(last?.origin ?? '');
  const isCurrent = isWhole && (isWitnessed || (await hasRunSince(workflows, last)));
  const now = new Date().toISOString();
  // The mark comes first: if the process dies here, the next one finds a larger gap, and never none.
  const kept = isCurrent ? last : undefined;
  await writeMark(workflows, { origin, knownSince: kept?.knownSince ?? now, copiedSince: kept?.copiedSince ?? now });
  SEEN.set(gaps, (await readMark(workflows))?.time ?? '');
  if (loss === undefined) return;

  const [knownSince, keptSince] = [last?.knownSince ?? now, await readKeptSince(workflows)];
  const from = knownSince > keptSince ? knownSince : keptSince;
  const gap = findGap(loss, { from, until: isCurrent ? undefined : (last?.time ?? now) });
  const evidence = { markedAt: last?.time, copiedSince: last?.copiedSince, unverifiedAt };
  await gaps.settleLoss(loss, gap, findUnknownSince(loss, gap, evidence));
}

/** Returns the time before which the namespace's retention has deleted ended work. */
async function readKeptSince({ workflowService, options }: WorkflowClient): Promise<string> {
  const { config } = await workflowService.describeNamespace({ namespace: options.namespace });
  return new Date(Date.now() - Number(config?.workflowExecutionRetentionTtl?.seconds ?? 0) * 1_000).toISOString();
}
