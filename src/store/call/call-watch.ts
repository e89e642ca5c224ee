import { EventEmitter } from 'node:events';
import { statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { sql, type Kysely } from 'kysely';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';

/** Emits the id of each call that this process changes. It is global, because server and worker have separate stores. */
export const CHANGED_CALLS = new EventEmitter().setMaxListeners(0);

/** What a waiting call has last read. */
export interface WatchedAction {
  readonly id: string;
  readonly version: number;
  /** When it began to read, by `performance.now()`. */
  readonly readAtMs: number;
}

const POLL_MS = 500;
const IDS_AT_ONCE = 1_000;

/** Wakes the calls that wait in this process. They share one poll for the changes of other processes. */
export class CallWatch {
  readonly #database: Database;
  readonly #waiting = new Map<() => void, WatchedAction>();
  #isPolling = false;
  #controls = '';
  #controlsChangedAtMs = 0;

  constructor(database: Database) {
    this.#database = database;
  }

  /** Resolves when the call, a stop or any rules may have changed, after `ms`, or when `signal` aborts. */
  wait(call: WatchedAction, ms: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        this.#waiting.delete(wake);
        CHANGED_CALLS.off(call.id, wake);
        signal?.removeEventListener('abort', wake);
        resolve();
      };
      const timer = setTimeout(wake, signal?.aborted === true ? 0 : ms);
      this.#waiting.set(wake, call);
      CHANGED_CALLS.on(call.id, wake);
      signal?.addEventListener('abort', wake);
      if (!this.#isPolling) void this.#poll();
    });
  }

  async #poll(): Promise<void> {
    this.#isPolling = true;
    for (;;) {
      await sleep(POLL_MS, undefined, { ref: false });
      const waiting = [...this.#waiting];
      if (waiting.length === 0) break;
      // After an error, each call reads for itself, and reports the cause to its caller.
      const versions = await this.#read(waiting.map(([, { id }]) => id)).catch(() => undefined);
      for (const [wake, { id, version, readAtMs }] of waiting)
        if (versions?.get(id) !== version || readAtMs <= this.#controlsChangedAtMs) wake();
    }
    this.#isPolling = false;
  }

  /** Returns the versions of calls, and notes whether the controls have changed. */
  #read(ids: readonly string[]): Promise<Map<string, number>> {
    return this.#database.read(async (db) => {
      const controls = await readControls(db);
      if (controls !== this.#controls) [this.#controls, this.#controlsChangedAtMs] = [controls, performance.now()];
      const versions = new Map<string, number>();
      for (let start = 0; start < ids.length; start += IDS_AT_ONCE) {
        const some = ids.slice(start, start + IDS_AT_ONCE);
        const rows = await db.selectFrom('requests').select(['id', 'version']).where('id', 'in', some).execute();
        for (const { id, version } of rows) versions.set(id, version);
      }
      return versions;
    });
  }
}

/** Returns a text that changes with each pause, revocation, stored version of rules, and edit of a rules file. */
export async function readControls(db: Kysely<Tables>): Promise<string> {
  const { rows } = await sql<{ name: string; since: string; file: string | null }>`
    select what as name, since, null as file from pauses
    union all select agent, revoked_at, null from trust where revoked_at is not null
    union all select owner, since, case when kind <> 'applied' then file end from rule_sources
    order by 1, 2, 3`.execute(db);
  const files = new Set(rows.flatMap(({ file }) => file ?? []));
  return JSON.stringify([rows, [...files].map(readChangeTime)]);
}

function readChangeTime(file: string): number {
  try {
    return statSync(file, { throwIfNoEntry: false })?.ctimeMs ?? 0;
  } catch {
    return -1;
  }
}
