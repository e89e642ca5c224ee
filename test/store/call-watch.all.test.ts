import { setMaxListeners } from 'node:events';
import { expect, it, onTestFinished } from 'vitest';
import { CallWatch } from '../../src/store/call/call-watch.ts';
import type { Database } from '../../src/store/database/database.ts';
import { openDatabase } from '../../src/store/open.ts';
import { describeOnEachDatabase, openFresh } from '../support/databases.ts';
import { until } from '../support/until.ts';

const FOREVER_MS = 1_000_000;

describeOnEachDatabase('calls that wait in one process', (fresh) => {
  it('share one poll, which wakes only the call that another process has changed', async () => {
    const created = await fresh();
    await openFresh(async () => created);
    const database = await openDatabase(created.location);
    const stop = new AbortController();
    // All calls of this test share one signal.
    setMaxListeners(0, stop.signal);
    onTestFinished(() => stop.abort());
    const ids = Array.from({ length: 50 }, (_, index) => `call-${index}`);
    const fixed = { execution: '', given: '', lastCall: '', lastAnswer: '', state: '{}', status: '', createdAt: '' };
    const rows = ids.map((id) => ({ ...fixed, id, workflowId: id, version: 1, ended: 0 }));
    await database.write((tx) => tx.insertInto('requests').values(rows).execute());
    let polls = 0;
    const read: Database['read'] = (work) => database.read(work).finally(() => (polls += 1));
    const watch = new CallWatch({ ...database, read });
    // The first poll has nothing to compare with, and wakes every call.
    await watch.wait({ id: 'call-0', version: 1, readAtMs: performance.now() }, FOREVER_MS);

    const woken: string[] = [];
    const readAtMs = performance.now() + 1;
    for (const id of ids)
      void watch.wait({ id, version: 1, readAtMs }, FOREVER_MS, stop.signal).then(() => woken.push(id));
    const before = polls;
    await database.write((tx) => tx.updateTable('requests').set({ version: 2 }).where('id', '=', 'call-7').execute());
    await until('the changed call', () => woken.length > 0);

    expect(woken).toEqual(['call-7']);
    expect(polls - before).toBeLessThan(ids.length);
    stop.abort();
    await database.close();
  });
});
