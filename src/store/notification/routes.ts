import type { Kysely } from 'kysely';
import type { LedgerFact } from '../../contract/ledger.ts';
import type { RouteName } from '../../contract/notification.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { appendFacts } from '../ledger.ts';

/** One version of the channels for a class of notifications, or for a class and a priority. */
export interface Route extends Omit<Tables['notification_routes'], 'channels'> {
  readonly channels: readonly string[];
}

export interface RouteChange {
  readonly route: RouteName;
  readonly channels: readonly string[];
  /** The id of the draft, which changes a route only once. */
  readonly draftId: string;
  readonly time: string;
}

export interface ChangedRoute {
  readonly route: Route;
  /** The previous version. Missing if the default was changed. */
  readonly previous: Route | undefined;
}

export function createNotificationRoutes(database: Database) {
  return {
    /** Returns the current version, or undefined if the default applies. */
    async findChangedRoute(route: RouteName): Promise<Route | undefined> {
      const row = await database.read((db) =>
        selectRouteVersions(db, route).orderBy('version', 'desc').executeTakeFirst(),
      );
      return row && toRoute(row);
    },

    /** Returns the current versions of all changed routes. */
    listChangedRoutes: (): Promise<Route[]> => database.read(readChangedRoutes),

    /**
     * Adds a version and appends its facts. If this draft has already added a version, returns that version and changes
     * nothing.
     */
    changeRoute: (
      { route, channels, draftId, time }: RouteChange,
      createFacts: (changed: ChangedRoute) => readonly LedgerFact[],
    ): Promise<ChangedRoute> =>
      database.write(async (tx) => {
        // Otherwise, two simultaneous changes could get the same version.
        await database.lockLedger(tx);
        const before = (await selectRouteVersions(tx, route).orderBy('version').execute()).map(toRoute);
        const made = before.findIndex(({ changedBy }) => changedBy === draftId);
        const existing = before[made];
        if (existing !== undefined) return { route: existing, previous: before[made - 1] };

        const previous = before.at(-1);
        const changed = {
          route: { route, version: (previous?.version ?? 0) + 1, channels, changedAt: time, changedBy: draftId },
          previous,
        };
        const row = { ...changed.route, channels: JSON.stringify(channels) };
        await tx.insertInto('notification_routes').values(row).execute();
        await appendFacts(database, tx, createFacts(changed));
        return changed;
      }),

    /** Returns all versions, the oldest first. */
    async listVersions(route: RouteName): Promise<Route[]> {
      const rows = await database.read((db) => selectRouteVersions(db, route).orderBy('version').execute());
      return rows.map(toRoute);
    },
  };
}

/** Returns the current versions of all changed routes. */
export async function readChangedRoutes(db: Kysely<Tables>): Promise<Route[]> {
  const rows = await db.selectFrom('notification_routes').selectAll().orderBy('route').orderBy('version').execute();
  return [...new Map(rows.map((row) => [row.route, toRoute(row)])).values()];
}

function selectRouteVersions(db: Kysely<Tables>, route: RouteName) {
  return db.selectFrom('notification_routes').selectAll().where('route', '=', route);
}

function toRoute({ channels, ...route }: Tables['notification_routes']): Route {
  return { ...route, channels: JSON.parse(channels) as string[] };
}
