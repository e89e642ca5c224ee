import { CLIENT_IDS } from '../../contract/coding-clients.ts';
import type { CopiedStop } from '../../files/hook/database-copy.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { readForHooks } from './hook-copy.ts';

/** A machine whose hooks use this server, named by the agent of its key. */
export type Laptop = Tables['laptops'];

export interface ListedLaptop extends Laptop {
  /** Whether its agent is revoked or disabled. */
  readonly isRevoked: boolean;
  readonly hasValidKey: boolean;
}

export function createLaptops(database: Database) {
  return {
    async save({ agent, ...seen }: Laptop): Promise<void> {
      await database.write((tx) =>
        tx
          .insertInto('laptops')
          .values({ agent, ...seen })
          // Another server may have seen the laptop later.
          .onConflict((conflict) =>
            conflict.column('agent').doUpdateSet(seen).where('laptops.seenAt', '<=', seen.seenAt),
          )
          .execute(),
      );
    },

    async hasAny(): Promise<boolean> {
      return (await database.read((db) => db.selectFrom('laptops').select('agent').limit(1).execute())).length > 0;
    },

    /** Lists laptops by name. */
    async list({ agent, after = '', limit }: LaptopQuery): Promise<ListedLaptop[]> {
      const now = new Date().toISOString();
      const rows = await database.read((db) =>
        db
          .selectFrom('laptops')
          .leftJoin('trust', 'trust.agent', 'laptops.agent')
          .leftJoin('principals', 'principals.id', 'laptops.agent')
          .selectAll('laptops')
          .select(['trust.revokedAt', 'principals.disabledAt'])
          .select((eb) =>
            eb
              .selectFrom('tokens')
              .select('tokens.id')
              .whereRef('tokens.principal', '=', 'laptops.agent')
              .where('tokens.revokedAt', 'is', null)
              .where('tokens.expiresAt', '>', now)
              .limit(1)
              .as('validKey'),
          )
          .where('laptops.agent', agent === undefined ? '>' : '=', agent ?? after)
          .orderBy('laptops.agent')
          .limit(limit)
          .execute(),
      );
      return rows.map(({ revokedAt, disabledAt, validKey, ...laptop }) => ({
        ...laptop,
        isRevoked: revokedAt !== null || disabledAt !== null,
        hasValidKey: validKey !== null,
      }));
    },

    /** Lists the stops, pauses and revocations that can hold a laptop's calls. It must not learn of other agents. */
    async listStops(laptop: string): Promise<CopiedStop[]> {
      const { stops } = await database.read(readForHooks);
      const names: readonly string[] = [laptop, ...CLIENT_IDS];
      return stops.filter(({ agent = laptop }) => names.includes(agent) || agent.startsWith(`${laptop}/`));
    },
  };
}

export interface LaptopQuery {
  /** Default: all. */
  readonly agent?: string;
  /** The last laptop of the previous page. */
  readonly after?: string | undefined;
  readonly limit: number;
}
