import { z } from 'zod';
import { RESTRICTIONS_RUN } from '../../store/gaps.ts';
import type { Store } from '../../store/open.ts';

const RestoredRestriction = z.object({
  restriction: z.string(),
  by: z.string().nullable(),
  madeAt: z.string(),
  reason: z.string().optional(),
});

/** What an operator has to read about restrictions before resuming. */
export interface RestoredRestrictions {
  readonly restored: readonly z.infer<typeof RestoredRestriction>[];
  /** Restrictions that were made after this time may be missing. */
  readonly unknownSince: string;
}

/** Returns undefined unless a restore has stopped everything, or has left a gap that is still open. */
export async function readRestoredRestrictions({
  gaps,
  globalStops,
  ledger,
}: Pick<Store, 'gaps' | 'globalStops' | 'ledger'>): Promise<RestoredRestrictions | undefined> {
  const [gap, stop] = [await gaps.get(), await globalStops.getGlobalStop()];
  const restoredAt = findEarliest([gap?.until, stop?.since]);
  if (restoredAt === undefined) return undefined;
  const entries = (await ledger.listEntries({ run: RESTRICTIONS_RUN })).filter(({ time }) => time >= restoredAt);
  const moments = entries.map(({ body: { since } }) => (typeof since === 'string' ? since : undefined));
  const unknownSince = findEarliest([gap?.from, ...moments]);
  if (unknownSince === undefined) return undefined;
  return { restored: entries.flatMap(({ body }) => RestoredRestriction.safeParse(body).data ?? []), unknownSince };
}

function findEarliest(times: readonly (string | undefined)[]): string | undefined {
  return times.filter((time) => time !== undefined).toSorted()[0];
}
