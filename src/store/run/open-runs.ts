import type { Kysely } from 'kysely';
import type { Tables } from '../database/tables.ts';

/** Thrown instead of creating a run that would exceed its pipeline's limit. */
export class TooManyOpenRuns extends Error {
  override readonly name = 'TooManyOpenRuns';
  readonly pipeline: string;
  readonly max: number;

  constructor(pipeline: string, max: number) {
    super(`${pipeline} has ${max} open runs.`);
    this.pipeline = pipeline;
    this.max = max;
  }
}

export async function countOpenRuns(db: Kysely<Tables>, pipeline: string, exceptId: string): Promise<number> {
  const { count } = await db
    .selectFrom('runs')
    .select((eb) => eb.fn.countAll<number>().as('count'))
    .where('endedAt', 'is', null)
    .where('pipeline', '=', pipeline)
    .where('id', '!=', exceptId)
    .executeTakeFirstOrThrow();
  return count;
}

/** Call it with the ledger locked, because several workers may open runs at once. */
export async function requireRoomForRun(tx: Kysely<Tables>, pipeline: string, id: string, max: number): Promise<void> {
  if ((await countOpenRuns(tx, pipeline, id)) >= max) throw new TooManyOpenRuns(pipeline, max);
}
