import Sqlite from 'libsql';
import { MARK } from './sample-history.ts';

const PERIOD_SECONDS = 30 * 86_400;
const SLOT_SECONDS = 15 * 60;
// The approved calls of the copies differ in this many ways.
const VARIANTS = 200;

/** Returns what replaces the mark in the ids of a copy, from 1. */
export function nameCopy(number: number): string {
  return `copy-${String(number).padStart(6, '0')}`;
}

const LEDGER_KEYS: Readonly<Record<string, string>> = {
  ledger: 'entry_id',
  ledger_contents: '(select entry_id from ledger where ledger.position = ledger_contents.position)',
};

/**
 * Copies the rows of the sample in a SQLite file, and spreads the copies over the last 30 days. The store would need
 * hours for as many runs. The copies in the ledger have no valid hashes.
 */
export function copyHistory(file: string, copies: number): void {
  const database = new Sqlite(file);
  const list = <Row>(query: string): Row[] => database.prepare(query).all() as Row[];
  try {
    database.exec('pragma synchronous = off; pragma cache_size = -500000; pragma temp_store = memory');
    const [{ entries } = { entries: 0 }] = list<{ entries: number }>('select max(position) as entries from ledger');
    const special: Readonly<Record<string, string>> = {
      position: `position + n * ${entries}`,
      subject: `subject || (n % ${VARIANTS})`,
      wait_seconds: '5 + n * 7919 % 900',
    };
    const copyColumn = (name: string, type: string): string => {
      if (/^time$|_at$/.test(name)) return formatTime(name, `(${copies} - n) * ${PERIOD_SECONDS} / ${copies}`);
      const value = special[name] ?? name;
      return type.toLowerCase() === 'text' ? `replace(${value}, '${MARK}', printf('copy-%06d', n))` : value;
    };
    for (const { name: table } of list<{ name: string }>(`select name from sqlite_master where type = 'table'`)) {
      const columns = list<{ name: string; type: string }>(`select name, type from pragma_table_info('${table}')`);
      const keys = list<{ name: string }>(`select name from pragma_table_info('${table}') where pk > 0`);
      const key = LEDGER_KEYS[table] ?? keys.map(({ name }) => `"${name}"`).join(' || ');
      database.exec(`
        create temp table sample as select * from ${table} where ${key} like '%${MARK}%';
        ${countTo(copies)} insert into ${table} (${columns.map(({ name }) => `"${name}"`).join(', ')})
          select ${columns.map(({ name, type }) => copyColumn(name, type)).join(', ')} from numbers cross join sample;
        drop table sample`);
    }
    const slots = PERIOD_SECONDS / SLOT_SECONDS;
    database.exec(`
      ${countTo(slots)} insert or ignore into tallies
        select ${formatTime('slot', `n * ${SLOT_SECONDS}`)}, allowed, asked, denied, micro_usd, tokens, priced_tokens
        from numbers cross join (select * from tallies order by slot limit 1);
      pragma wal_checkpoint(truncate)`);
  } finally {
    database.close();
  }
}

function countTo(last: number): string {
  return `with recursive numbers (n) as (select 1 union all select n + 1 from numbers where n < ${last})`;
}

function formatTime(column: string, secondsEarlier: string): string {
  return `strftime('%Y-%m-%dT%H:%M:%fZ', ${column}, '-' || (${secondsEarlier}) || ' seconds')`;
}
