import type { Kysely } from 'kysely';
import type { Tables } from '../database/tables.ts';

/** A pipeline's dry runs and its real runs each have their own limit. */
export interface RunGroup {
  readonly pipeline: string;
  readonly isDry: boolean;
}

/** Thrown instead of creating a run that would exceed its pipeline's limit. */
export class TooManyOpenRuns extends Error {
  override readonly name = 'TooManyOpenRuns';
  readonly group: RunGroup;
  readonly max: number;

  constructor(group: RunGroup, max: number) {
    super(`${group.pipeline} has ${max} open runs.`);
    this.group = group;
    this.max = max;
  }
}

export async function countOpenRuns(db: Kysely<Tables>, group: RunGroup, exceptId: string): Promise<number> {
  const { count } = await db
    .selectFrom('runs')
    .select((eb) => eb.fn.countAll<number>().as('count'))
    .where('endedAt', 'is', null)
    .where('pipeline', '=', group.pipeline)
    .where('isDry', group.isDry ? 'is not' : 'is', null)
    .where('id', '!=', exceptId)
    .executeTakeFirstOrThrow();
  return count;
}

/** Call it with the ledger locked, because several workers may open runs at once. */
export async function requireRoomForRun(tx: Kysely<Tables>, group: RunGroup, id: string, max: number): Promise<void> {
  if ((await countOpenRuns(tx, group, id)) >= max) throw new TooManyOpenRuns(group, max);
}
