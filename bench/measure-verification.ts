import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';
import type { LedgerFact } from '../src/contract/ledger.ts';
import type { RequestState } from '../src/policy/approval/request-state.ts';
import { listKeyRows } from '../src/store/approval/request-keys.ts';
import type { Tables } from '../src/store/database/tables.ts';
import { appendFacts, createLedger } from '../src/store/ledger.ts';
import { migrate } from '../src/store/database/migrate.ts';
import { openDatabase } from '../src/store/open.ts';
import type { Figure } from './figure.ts';
import { measureCommand } from './peak-memory.ts';

// Has one request of each sort, such as an edit, an expiry and an allowed call.
const SAMPLE = new URL('../test/store/database/format-6.db.gz', import.meta.url);
const COPIES_AT_ONCE = 1_000;

interface Sample {
  readonly row: Tables['requests'];
  readonly session: string;
  readonly callFacts: readonly Tables['call_facts'][];
  readonly facts: readonly LedgerFact[];
}

/** Measures `mandate ledger verify` with few and with many requests. It fails if the verification does. */
export async function measureVerification({ few, many }: Record<'few' | 'many', number>): Promise<Figure[]> {
  const root = await mkdtemp(path.join(os.tmpdir(), 'mandate-bench-'));
  try {
    const measure = async (count: number): Promise<{ seconds: number; mib: number }> => {
      const folder = path.join(root, String(count));
      await createRequests(folder, count);
      return measureCommand(['ledger', 'verify'], { MANDATE_DATA: folder });
    };
    const [ofFew, ofMany] = [await measure(few), await measure(many)];
    const sizes = `${many} against ${few} requests`;
    return [
      {
        name: `verify, peak memory, ${sizes}`,
        unit: 'MiB',
        bare: ofFew.mib,
        mandate: ofMany.mib,
        goal: { atMost: 1.2 },
      },
      {
        name: `verify, time per request, ${sizes}`,
        unit: 'ms',
        bare: (ofFew.seconds * 1_000) / few,
        mandate: (ofMany.seconds * 1_000) / many,
        goal: { atMost: 1.2 },
        note: `${ofMany.seconds.toFixed(1)} s against ${ofFew.seconds.toFixed(1)} s`,
      },
    ];
  } finally {
    await rm(root, { recursive: true, force: true });
  }
}

/** Copies the calls of the sample with their entries. Each copy gets its own session, which costs the most memory. */
async function createRequests(folder: string, count: number): Promise<void> {
  const file = path.join(folder, 'mandate.db');
  await mkdir(folder);
  await writeFile(file, gunzipSync(await readFile(SAMPLE)));
  const database = await openDatabase({ file });
  try {
    await migrate(database);
    const entries = await createLedger(database).listEntries();
    const rows = await database.read((db) => db.selectFrom('requests').selectAll().execute());
    const allCallFacts = await database.read((db) => db.selectFrom('call_facts').selectAll().execute());
    const samples = rows.flatMap((row): Sample | [] => {
      const { draft, question } = JSON.parse(row.state) as RequestState;
      if (draft?.call === undefined || (draft.mandate ?? question?.approvedIn) !== undefined) return [];
      const own = entries.filter(({ entryId }) => entryId.includes(row.id));
      const facts = own.map(({ entryId, run, agent, type, time, body }) => ({ entryId, run, agent, type, time, body }));
      const callFacts = allCallFacts.filter(({ requestId }) => requestId === row.id);
      return { row, session: draft.call.sessionId, callFacts, facts };
    });
    for (let start = 0; start < count; start += COPIES_AT_ONCE) {
      const numbers = Array.from({ length: Math.min(COPIES_AT_ONCE, count - start) }, (_, index) => start + index);
      const copies = numbers.map((number) => copySample(samples[number % samples.length] as Sample, number));
      await database.write(async (tx) => {
        for (const { row, callFacts } of copies) {
          await tx.insertInto('requests').values(row).execute();
          const keys = listKeyRows(JSON.parse(row.state) as RequestState);
          if (keys.length > 0) await tx.insertInto('request_keys').values(keys).execute();
          if (callFacts.length > 0) await tx.insertInto('call_facts').values(callFacts).execute();
        }
        await appendFacts(
          database,
          tx,
          copies.flatMap(({ facts }) => facts),
        );
      });
    }
  } finally {
    await database.close();
  }
}

function copySample(sample: Sample, number: number): Sample {
  const { row, session } = sample;
  const id = row.id.slice(0, -8) + String(number).padStart(8, '0');
  return JSON.parse(
    JSON.stringify(sample).replaceAll(row.id, id).replaceAll(session, `${session}-${number}`),
  ) as Sample;
}
