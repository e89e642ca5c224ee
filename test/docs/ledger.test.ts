import { readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { LedgerEntry, computeLedgerHash, LedgerEntryType } from '../../src/contract/ledger.ts';

const page = await readFile(new URL('../../docs/operations/audit.md', import.meta.url), 'utf8');

describe('the page about the ledger', () => {
  it('shows an entry with a correct hash', () => {
    const [, example = ''] = /```js\n(.*?)```/s.exec(page) ?? [];

    const entry = LedgerEntry.parse(JSON.parse(example.replaceAll(/\/\/ .*$/gm, '')));

    expect(entry.hash).toBe(computeLedgerHash(entry));
  });

  it('lists every type of entry, in the order of the code', () => {
    const [, types = ''] = page.split('### Entry types');

    expect([...types.matchAll(/`([^`]+)`/g)].map(([, type]) => type)).toEqual(LedgerEntryType.options);
  });
});
