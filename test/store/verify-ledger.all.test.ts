import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type LedgerEntry, computeLedgerHash } from '../../src/contract/ledger.ts';
import { parseLedgerLines, verifyLedger } from '../../src/policy/verify-ledger.ts';
import { ALLOW_TAMPERING, describeOnEachDatabase, openFresh, type Fresh } from '../support/databases.ts';
import { aFact, chained, factsOf } from './facts.ts';

describeOnEachDatabase('a changed ledger', (fresh) => {
  it('shows a changed body', async () => {
    const { store, execute } = await aWrittenLedger(fresh);

    await execute(`update ledger set body = '{"number":7}' where position = 3`);

    expect(await verifyLedger(store.ledger.streamEntries())).toMatchObject({
      ok: false,
      entries: 2,
      broken: { position: 3, entryId: 'one/2', line: 3, reason: expect.stringContaining('the entry was changed') },
    });
  });

  it('shows a body that is no JSON any more', async () => {
    const { store, execute } = await aWrittenLedger(fresh);

    await execute(`update ledger set body = 'gone' where position = 2`);

    expect(await verifyLedger(store.ledger.streamEntries())).toMatchObject({
      ok: false,
      broken: { position: 2, entryId: 'two/1' },
    });
  });

  it('shows two entries that changed places', async () => {
    const { store, execute } = await aWrittenLedger(fresh);

    await execute(
      'update ledger set position = -2 where position = 2; update ledger set position = 2 where position = 5; update ledger set position = 5 where position = -2',
    );

    expect(await verifyLedger(store.ledger.streamEntries())).toMatchObject({
      ok: false,
      broken: { line: 2, entryId: 'one/3' },
    });
  });

  it('shows that an entry in the middle is gone, in the whole and in its run', async () => {
    const { store, execute } = await aWrittenLedger(fresh);

    await execute('delete from ledger where position = 3');

    expect(await verifyLedger(store.ledger.streamEntries())).toMatchObject({
      ok: false,
      broken: { position: 4, reason: expect.stringContaining('earlier entries are missing') },
    });
    expect(await verifyLedger(store.ledger.streamEntries('one'), { whole: false })).toMatchObject({
      ok: false,
      broken: { entryId: 'one/3', line: 2, reason: expect.stringContaining('the field sequence is 3, expected 2') },
    });
    expect(await verifyLedger(store.ledger.streamEntries('two'), { whole: false })).toMatchObject({
      ok: true,
      entries: 3,
    });
  });

  it('shows that a whole run is gone', async () => {
    const { store, execute } = await aWrittenLedger(fresh);

    await execute(`delete from ledger where run = 'one'`);

    expect(await verifyLedger(store.ledger.streamEntries())).toMatchObject({
      ok: false,
      broken: { position: 2, line: 1 },
    });
  });

  it('reports a removed end if a noted hash is missing', async () => {
    const { store, execute } = await aWrittenLedger(fresh);
    const head = await store.ledger.getLastEntry();

    await execute('delete from ledger where position > 4');

    expect(await verifyLedger(store.ledger.streamEntries())).toMatchObject({ ok: true, entries: 4 });
    expect(await verifyLedger(store.ledger.streamEntries(), { expectHead: head?.hash })).toMatchObject({
      ok: false,
      entries: 4,
      broken: { line: 5, reason: expect.stringContaining(`expected hash ${head?.hash}`) },
    });
  });

  it('is valid for an earlier noted hash after it grew', async () => {
    const { store } = await aWrittenLedger(fresh);
    const head = await store.ledger.getLastEntry();

    await store.ledger.append(factsOf('three', 2));

    expect(await verifyLedger(store.ledger.streamEntries(), { expectHead: head?.hash })).toMatchObject({
      ok: true,
      entries: 8,
    });
  });
});

describeOnEachDatabase('the table of the ledger', (fresh) => {
  it.each([`update ledger set body = '{}' where position = 1`, 'delete from ledger where position = 1'])(
    'refuses: %s',
    async (statement) => {
      const database = await fresh();
      const store = await openFresh(() => Promise.resolve(database));
      await store.ledger.append([aFact()]);

      await expect(database.execute(statement)).rejects.toThrow(/append-only/);
      expect(await verifyLedger(store.ledger.streamEntries())).toMatchObject({ ok: true, entries: 1 });
    },
  );
});

describe('verifying a ledger', () => {
  it('finds nothing wrong with none', async () => {
    expect(await verifyLedger([])).toEqual({ ok: true, entries: 0, runs: 0, head: null });
  });

  it('names the entry after one whose hash was made to fit its new content', async () => {
    const entries = chained(factsOf('one', 3));
    const { hash: _, ...changed } = { ...entries[1]!, body: { number: 7 } };

    const verdict = await verifyLedger([entries[0], { ...changed, hash: computeLedgerHash(changed) }, entries[2]]);

    expect(verdict).toMatchObject({
      ok: false,
      broken: { position: 3, reason: expect.stringContaining('the field previous is') },
    });
  });

  it('reports other data as a broken entry', async () => {
    const [first, second] = chained(factsOf('one', 2));

    const broken = [undefined, null, 7, 'text', [], {}, { ...second, extra: 1 }, { ...second, type: 'gossip' }];

    for (const given of broken) {
      expect(await verifyLedger([first, given])).toMatchObject({ ok: false, entries: 1, broken: { line: 2 } });
    }
  });

  it('takes no entry of another run among those of one', async () => {
    const [first, other] = chained([aFact({ entryId: 'a', run: 'one' }), aFact({ entryId: 'b', run: 'two' })]);

    const verdict = await verifyLedger([first, other], { whole: false });

    expect(verdict).toMatchObject({
      ok: false,
      broken: { entryId: 'b', reason: expect.stringContaining('belongs to run two') },
    });
  });

  it('finds any one change to any entry but a cut end', async () => {
    const entries = chained([...factsOf('one', 3), ...factsOf('two', 3), ...factsOf('one', 6).slice(3)]);
    const place = fc.nat(entries.length - 1);
    const field = fc.constantFrom(...(Object.keys(entries[0]!) as (keyof LedgerEntry)[]));
    const change = fc.oneof(
      fc.record({ kind: fc.constant('drop'), at: fc.nat(entries.length - 2) }),
      fc.record({ kind: fc.constant('repeat'), at: place }),
      fc.record({ kind: fc.constant('swap'), at: fc.nat(entries.length - 2) }),
      fc.record({ kind: fc.constant('take a field of another entry'), at: place, from: place, field }),
    );

    await fc.assert(
      fc.asyncProperty(change, async (change) => {
        const changed = [...entries];
        const entry = entries[change.at]!;
        if (change.kind === 'drop') changed.splice(change.at, 1);
        if (change.kind === 'repeat') changed.splice(change.at, 0, entry);
        if (change.kind === 'swap') changed.splice(change.at, 2, entries[change.at + 1]!, entry);
        if ('field' in change) changed[change.at] = { ...entry, [change.field]: entries[change.from]![change.field] };
        fc.pre(JSON.stringify(changed) !== JSON.stringify(entries));

        const verdict = await verifyLedger(changed);

        expect(verdict).toMatchObject({ ok: false, entries: expect.toSatisfy((sound: number) => sound >= change.at) });
      }),
    );
  });
});

describe('reading an export', () => {
  it('gives the same verdict however the text is cut into chunks', async () => {
    const text = chained(factsOf('one', 3))
      .map((entry) => `${JSON.stringify(entry)}\n`)
      .join('');

    await fc.assert(
      fc.asyncProperty(fc.array(fc.nat(text.length), { maxLength: 6 }), async (cuts) => {
        const edges = [0, ...cuts.sort((a, b) => a - b), text.length];
        const chunks = edges.slice(1).map((edge, at) => text.slice(edges[at], edge));

        expect(await verifyLedger(parseLedgerLines(chunks))).toMatchObject({ ok: true, entries: 3 });
      }),
    );
  });

  it('skips blank lines, and still names the real line', async () => {
    const [first, , third] = chained(factsOf('one', 3)).map((entry) => JSON.stringify(entry));

    expect(await verifyLedger(parseLedgerLines([`\r\n${first}\r`, '\n \r\n']))).toMatchObject({ ok: true, entries: 1 });
    expect(await verifyLedger(parseLedgerLines([`${first}\r`, `\n\n${third}`]))).toMatchObject({ broken: { line: 3 } });
  });

  it.each([
    ['the whole ledger', [0, 1, 2, 3], { ok: true, runs: 2 }],
    ['the first run', [0, 2], { ok: true, runs: 1 }],
    ['a later run', [1, 3], { ok: true, runs: 1 }],
    ['a run without its start', [3], { ok: false, broken: { position: 4 } }],
    ['a ledger without its start', [1, 2, 3], { ok: false, entries: 0, broken: { position: 2 } }],
    ['a ledger with a gap', [0, 2, 3], { ok: false, entries: 1, broken: { position: 3 } }],
    ['a run in the wrong order', [0, 2, 0], { ok: false, entries: 2 }],
  ])('tells whether a file has %s', async (_name, indexes, expected) => {
    const [one, two] = [factsOf('one', 2), factsOf('two', 2)];
    const entries = chained(one.flatMap((fact, at) => [fact, two[at]!]));

    expect(
      await verifyLedger(
        indexes.map((index) => entries[index]),
        { whole: 'either' },
      ),
    ).toMatchObject(expected);
  });

  it('does not need an end of line after the last entry', async () => {
    const text = chained(factsOf('one', 2))
      .map((entry) => JSON.stringify(entry))
      .join('\r\n');

    expect(await verifyLedger(parseLedgerLines([text]))).toMatchObject({ ok: true, entries: 2 });
  });

  it.each([
    ['a line that is cut', (line: string) => line.slice(0, 40)],
    ['a duplicate name', (line: string) => line.replace('{', '{"body":{},')],
  ])('names %s', async (_, spoil) => {
    const lines = chained(factsOf('one', 3)).map((entry) => JSON.stringify(entry));
    lines[1] = spoil(lines[1]!);

    const verdict = await verifyLedger(parseLedgerLines([`${lines.join('\n')}\n`]));

    expect(verdict).toMatchObject({
      ok: false,
      entries: 1,
      broken: { line: 2, reason: expect.stringContaining('not JSON') },
    });
  });
});

/** Two runs, entry by entry in turn: `one/1`, `two/1`, `one/2` and so on. */
async function aWrittenLedger(fresh: Fresh) {
  const database = await fresh();
  const store = await database.open();
  await store.migrate();
  const [one, two] = [factsOf('one', 3), factsOf('two', 3)];
  await store.ledger.append(one.flatMap((fact, at) => [fact, two[at]!]));
  const execute = (statement: string): Promise<void> =>
    database.execute(`${ALLOW_TAMPERING[database.kind]}; ${statement}`);
  return { store, execute };
}
