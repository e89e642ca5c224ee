import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const read = (file: string): string => readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8');

// Where the performance page states each of the README's figures, in the README's order.
const SOURCES = [
  /An allowed call to a governed tool.*\| +([\d.]+ ms)/,
  /The same call with Mandate running.*\| +([\d.]+ ms)/,
  /allowed call, with Mandate stopped.*\| +([\d.]+ ms)/,
  /built-in rules stop ([\d.]+%)/,
  /Claude Code sessions in.*?\| +([\d,]+)/,
];

it("quotes the performance page's figures in the README", () => {
  const page = read('docs/reference/performance.md');
  const [section = ''] = /^## Performance\n.*?^## /ms.exec(read('README.md')) ?? [];

  expect(section.match(/\d[\d,.]*(?: ms|%)?/g)).toEqual(SOURCES.map((source) => source.exec(page)?.[1]));
});
