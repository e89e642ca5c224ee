import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { createRemoteMandate } from '../../src/client/remote.ts';
import { firstCells, tablesOf } from './tables.ts';

const read = (file: string) => readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8');

it('each member of the client is either documented or hidden from its types', () => {
  const rows = tablesOf(read('docs/reference/api.md')).get('Client library');
  const documented = firstCells(rows).flatMap((cell) => cell.split(', '));
  const hidden = [...read('src/client/reader.ts').matchAll(/@internal\s+\*\/\s+(\w+)/g)].map(([, name = '']) => name);

  const members = Object.keys(createRemoteMandate({ url: 'https://mandate.example.org', token: 'unused' }));

  expect(members.sort()).toEqual([...documented, ...hidden].sort());
});
