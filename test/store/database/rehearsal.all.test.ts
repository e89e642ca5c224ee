import { expect, it, onTestFinished } from 'vitest';
import type { Database } from '../../../src/store/database/database.ts';
import { send } from '../../../src/store/database/pipeline.ts';
import { rehearse } from '../../../src/store/database/rehearsal.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';

const addPauses = (database: Database, ...keys: string[]): Promise<void> =>
  database.write(async (tx) => {
    for (const what of keys) await send(tx, tx.insertInto('pauses').values({ what, by: 'ana', reason: '', since: '' }));
  });

const listPauses = async (database: Database): Promise<string[]> =>
  (await database.read((db) => db.selectFrom('pauses').select('what').orderBy('what').execute())).map(
    ({ what }) => what,
  );

describeOnEachDatabase('a rehearsal', (fresh) => {
  it('goes on after a write that the database refuses, and keeps nothing', async () => {
    const place = await fresh();
    await (await place.open()).migrate();
    const database = await openDatabase(place.location);
    onTestFinished(() => database.close());

    const seen = await rehearse(database, async (scratch) => {
      await addPauses(scratch, 'a');
      await expect(addPauses(scratch, 'b', 'a')).rejects.toThrow(/unique/i);
      await addPauses(scratch, 'c');
      return listPauses(scratch);
    });

    expect(seen).toEqual(['a', 'c']);
    expect(await listPauses(database)).toEqual([]);
  });
});
