import { readFile, writeFile } from 'node:fs/promises';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { describeOnSqlite } from '../../support/databases.ts';
import { showEntry, showRequest } from '../../support/shown-reasons.ts';

// The snapshots have everything that 0.5.0 displayed.
describeOnSqlite('the errors and reasons of a released format', (fresh) => {
  it.each([1, 2, 3, 4, 5, 6, 7])('are displayed as before in format %d', async (format) => {
    const database = await fresh({ isEmpty: true });
    const recorded = await readFile(new URL(`./format-${format}.db.gz`, import.meta.url));
    await writeFile((database.location as { file: string }).file, gunzipSync(recorded));
    const store = await database.open();
    await store.migrate();

    const lines = new Set<string>();
    for await (const entry of store.ledger.streamEntries()) {
      const detail = showEntry(entry);
      if (detail !== '') lines.add(`${entry.type}: ${detail}`);
      const id = entry.body['draftId'] ?? entry.body['requestId'];
      if (typeof id === 'string') lines.add(JSON.stringify(await showRequest(store, id)));
    }

    await expect(`${[...lines].join('\n')}\n`).toMatchFileSnapshot(`./displayed/format-${format}.txt`);
  });
});
