import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const read = (file: string): string => readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8');

// Where the performance page states each of the README's figures, in the README's order.
const SOURCES = [
  /Billed actions, with (\d+) steps.*\n\| The worker/,
  /Billed actions, with 100 steps.*\| +([\d.]+)/,
  /processor time, with 100 steps.*\| +([\d.]+)/,
  /From an approval to its webhook.*\| +([\d.]+ ms)/,
];

it("quotes the performance page's figures in the README", () => {
  const page = read('docs/reference/performance.md');
  const [section = ''] = /^## Performance\n.*?^## /ms.exec(read('README.md')) ?? [];

  expect(section.match(/\d[\d,.]*(?: ms|%)?/g)).toEqual(SOURCES.map((source) => source.exec(page)?.[1]));
});
