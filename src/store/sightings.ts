import type { Kysely, Transaction } from 'kysely';
import type { Tables } from './database/tables.ts';

/** Says when Mandate last worked with a physical ledger table, or with a Temporal namespace. */
export interface Sighting {
  readonly id: string;
  readonly seenAt: string;
}

type Kind = 'ledger' | 'namespace';

const RENEW_AFTER_MS = 60_000;

// Sightings are rows of `comparisons`, under names that no namespace has.
const toPrefix = (kind: Kind): string => `mandate:${kind}/`;

export async function readSightings(db: Kysely<Tables>, kind: Kind): Promise<Sighting[]> {
  const prefix = toPrefix(kind);
  const rows = await db.selectFrom('comparisons').selectAll().where('namespace', 'like', `${prefix}%`).execute();
  return rows.map(({ namespace, comparedUntil }) => ({ id: namespace.slice(prefix.length), seenAt: comparedUntil }));
}

/** The caller must hold the ledger's lock. */
export async function replaceSightings(
  tx: Transaction<Tables>,
  kind: Kind,
  sightings: readonly Sighting[],
): Promise<void> {
  const prefix = toPrefix(kind);
  await tx.deleteFrom('comparisons').where('namespace', 'like', `${prefix}%`).execute();
  const rows = sightings.map(({ id, seenAt }) => ({ namespace: prefix + id, comparedUntil: seenAt }));
  if (rows.length > 0) await tx.insertInto('comparisons').values(rows).execute();
}

/** Returns whether `id` was seen so recently that nothing has to be written. */
export function isFresh(sightings: readonly Sighting[], id: string): boolean {
  return sightings.some((each) => each.id === id && Date.now() < Date.parse(each.seenAt) + RENEW_AFTER_MS);
}
