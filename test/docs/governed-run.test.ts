import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const EXAMPLE = '../../examples/orders/';

const read = (file: string): string => readFileSync(new URL(file, import.meta.url), 'utf8');
const listCode = (page: string): string[] =>
  [...read(page).matchAll(/^```(?:js|json|ts)\n(.*?)^```$/gms)].map(([, code = '']) => code);

// test/package/install.long.test.ts runs the example, so code that it contains works as shown.
it('the tutorial about governed runs shows only code of its example', () => {
  const names = readdirSync(new URL(EXAMPLE, import.meta.url)).filter((name) => /\.(mjs|json)$/.test(name));
  const files = names.map((name) => read(EXAMPLE + name));
  const blocks = listCode('../../docs/start/governed-run.md');

  expect(blocks).not.toEqual([]);
  expect(blocks.filter((code) => !files.some((file) => file.includes(code)))).toEqual([]);
});
