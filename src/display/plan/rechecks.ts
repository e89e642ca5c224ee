import { z } from 'zod';
import type { ShownRecheck } from '../../contract/agent/shown-reads.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';

const RecheckEvent = z.discriminatedUnion('event', [
  z.object({ event: z.literal('recheck_started'), reads: z.int(), message: z.string() }),
  z.object({
    event: z.literal('plan_rechecked'),
    outcome: z.enum(['same', 'changed', 'kept']),
    reads: z.int().exactOptional(),
    changed: z.int().exactOptional(),
    message: z.string(),
    readSet: z.string().exactOptional(),
    reply: z.string().exactOptional(),
  }),
  z.object({ event: z.literal('plan_stopped'), cause: z.literal('withdrawn') }),
]);

/** It has nothing that the ledger doesn't, so everyone may see it. */
export interface RecordedRecheck extends Omit<ShownRecheck, 'changes'> {
  /** The name of the set that has the differences. */
  readonly readSet?: string;
}

const STARTED: RecordedRecheck = { outcome: 'started', reads: 0, changed: 0, summary: '' };

/** Returns how each of a plan's rechecks stands, oldest first. */
export function listRechecks(entries: readonly Pick<LedgerEntry, 'body'>[], planId: string): RecordedRecheck[] {
  const rechecks: RecordedRecheck[] = [];
  const takeLastIf = (...outcomes: ShownRecheck['outcome'][]): RecordedRecheck | undefined =>
    outcomes.some((outcome) => outcome === rechecks.at(-1)?.outcome) ? rechecks.pop() : undefined;

  for (const { body } of entries) {
    const entry = body['planId'] === planId ? RecheckEvent.safeParse(body).data : undefined;
    if (entry === undefined) continue;
    const started = takeLastIf('started');
    if (entry.event === 'recheck_started') {
      rechecks.push({ ...STARTED, reads: entry.reads, summary: entry.message });
    } else if (entry.event === 'plan_stopped') {
      rechecks.push({ ...STARTED, ...(started ?? takeLastIf('changed')), outcome: 'withdrawn' });
    } else {
      const { event: _event, message, ...result } = entry;
      // The message of `kept` only quotes the reply.
      const found = result.outcome === 'kept' ? takeLastIf('changed') : { summary: message };
      rechecks.push({ ...STARTED, ...found, ...result });
    }
  }
  return rechecks;
}
