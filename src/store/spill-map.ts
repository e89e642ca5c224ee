import Sqlite from 'libsql';
import type { Lookup } from '../policy/verify-ledger.ts';

// About 2 MB of JSON stay in memory.
const MAX_CHARACTERS = 1_000_000;

/**
 * A map of JSON values whose memory use is constant. It moves its entries to a temporary SQLite file whenever they get
 * too large. SQLite unlinks that file as soon as it has opened it, so nothing is left after a crash.
 */
export class SpillMap {
  private readonly recent = new Map<string, string>();
  private characters = 0;
  private file: SpillFile | undefined;

  /** Returns a view whose keys don't collide with those of other names. */
  section<Value>(name: string): Lookup<Value> {
    return {
      get: (key) => this.get(`${name}/${key}`) as Value | undefined,
      set: (key, value) => this.set(`${name}/${key}`, value),
    };
  }

  close(): void {
    this.file?.close();
  }

  private get(key: string): unknown {
    const text = this.recent.get(key) ?? this.file?.get(key);
    return text === undefined ? undefined : JSON.parse(text);
  }

  private set(key: string, value: unknown): void {
    const text = JSON.stringify(value);
    this.recent.set(key, text);
    this.characters += key.length + text.length;
    if (this.characters <= MAX_CHARACTERS) return;
    (this.file ??= openSpillFile()).add(this.recent);
    this.recent.clear();
    this.characters = 0;
  }
}

interface SpillFile {
  get(key: string): string | undefined;
  add(entries: ReadonlyMap<string, string>): void;
  close(): void;
}

function openSpillFile(): SpillFile {
  const database = new Sqlite(':memory:');
  database.exec(`pragma temp_store = file;
    create temp table spilled (key text primary key, value text not null) without rowid`);
  const select = database.prepare('select value from spilled where key = ?');
  const insert = database.prepare('insert or replace into spilled select key, value from json_each(?)');
  return {
    get: (key) => (select.get(key) as { value: string } | undefined)?.value,
    add: (entries) => void insert.run(JSON.stringify(Object.fromEntries(entries))),
    close: () => void database.close(),
  };
}
