import { sql, type Transaction } from 'kysely';
import { expect, it, onTestFinished } from 'vitest';
import { send } from '../../../src/store/database/pipeline.ts';
import type { Tables } from '../../../src/store/database/tables.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { describeOnPostgresql } from '../../support/databases.ts';

const insert = (value: unknown) => sql`insert into notes values (${value})`;

describeOnPostgresql('statements that a transaction does not wait for', (fresh) => {
  async function open() {
    const created = await fresh({ isEmpty: true });
    await created.execute('create table notes (note text primary key)');
    const database = await openDatabase(created.location);
    onTestFinished(() => database.close());
    return { database, listNotes: () => created.query('select note from notes') };
  }

  it('are seen by its later reads, and committed', async () => {
    const { database, listNotes } = await open();

    const { rows } = await database.write(async (tx) => {
      await send(tx, insert('a'));
      return sql`select note from notes`.execute(tx);
    });

    expect(rows).toEqual([{ note: 'a' }]);
    expect(await listNotes()).toEqual([{ note: 'a' }]);
  });

  it('prevent the commit with their own error if the server refuses one', async () => {
    const { database, listNotes } = await open();

    const writing = database.write(async (tx) => {
      for (const note of ['a', 'a', 'b']) await send(tx, insert(note));
    });

    await expect(writing).rejects.toMatchObject({ code: '23505' });
    expect(await listNotes()).toEqual([]);
  });

  it('prevent the commit if one fails in this process', async () => {
    const { database, listNotes } = await open();
    const unsendable = {
      toPostgres() {
        throw new Error('cannot be sent');
      },
    };

    const writing = database.write(async (tx) => {
      for (const note of ['a', unsendable]) await send(tx, insert(note));
    });

    await expect(writing).rejects.toThrow('cannot be sent');
    expect(await listNotes()).toEqual([]);
  });

  it('are refused after the transaction has ended', async () => {
    const { database, listNotes } = await open();
    const tx = await database.write(async (open): Promise<{ open: Transaction<Tables> }> => ({ open }));

    await expect(send(tx.open, insert('late'))).rejects.toThrow('has ended');
    expect(await listNotes()).toEqual([]);
  });
});
