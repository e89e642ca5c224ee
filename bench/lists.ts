// How long the first page of an inbox takes in the store: npm run bench:lists -- [--requests 10000] [--url postgres://...]
import { mkdtemp, rm } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { openStore } from '../src/store/open.ts';
import type { InboxQuery } from '../src/contract/read-activities.ts';
import { fillInbox } from './fill-inbox.ts';
import { percentile } from './statistics.ts';

const PAGE = 50;
const READS = 50;

const QUERIES: readonly [name: string, query: Omit<InboxQuery, 'limit'>][] = [
  ['for one person', { who: 'ana' }],
  ['for one person, the next page', { who: 'ana', after: { priority: 'P1', deadline: '', requestId: '' } }],
  ['for one person, of one group', { who: 'ana', group: 'owners' }],
  ['for one person, of one run', { who: 'ana', run: 'run-77' }],
  ['for one person, overdue', { who: 'ana', overdue: true }],
  ['for everybody', {}],
  ['for everybody, found by a word', { search: 'third quarter' }],
  ['for everybody, with a word that none has', { search: 'nothing like it' }],
  ['for everybody, with a word beyond ASCII that none has', { search: 'Жуков' }],
  ['for everybody, with the name of a stored field', { search: 'deadline' }],
];

const { values } = parseArgs({ options: { requests: { type: 'string', default: '10000' }, url: { type: 'string' } } });
const folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-bench-'));
const store = await openStore(values.url === undefined ? { file: path.join(folder, 'lists.db') } : { url: values.url });
try {
  await store.migrate();
  await fillInbox(store, Number(values.requests));
  for (const [name, query] of QUERIES) {
    const times: number[] = [];
    for (let read = 0; read < READS; read += 1) {
      const began = performance.now();
      await store.requests.listInbox({ ...query, limit: PAGE });
      times.push(performance.now() - began);
    }
    const [p50, p99] = [0.5, 0.99].map((share) => `${percentile(times, share).toFixed(1)} ms`);
    console.log(`${store.kind}, ${values.requests} open, a page of ${PAGE} ${name}: p50 ${p50}, p99 ${p99}`);
  }
} finally {
  await store.close();
  await rm(folder, { recursive: true, force: true });
}
