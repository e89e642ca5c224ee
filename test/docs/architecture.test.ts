import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const ROOT = new URL('../../', import.meta.url);
const read = (file: string) => readFileSync(new URL(file, ROOT), 'utf8');
const list = (folder: string) => readdirSync(new URL(folder, ROOT), { recursive: true, encoding: 'utf8' });

it('each row in the table of checks names a function that exists', () => {
  const section = read('ARCHITECTURE.md')
    .split('\n## ')
    .find((each) => each.startsWith('Checks'))!;
  const rows = section.split('\n').filter((line) => line.startsWith('|') && !/^\| \*\*[^*]+\*\* +\|/.test(line));
  const names = rows.slice(2).flatMap((row) => row.split('|')[2]!.replaceAll(/[` ]/g, '').split(','));
  const files = ['activities', 'agent-runtime', 'policy', 'store'].flatMap((folder) =>
    list(`src/${folder}`)
      .filter((file) => file.endsWith('.ts'))
      .map((file) => `src/${folder}/${file}`),
  );
  const declared = files.flatMap((file) =>
    [...read(file).matchAll(/(?:function|async) (\w+)[(<]/g)].map(([, name]) => name),
  );

  expect(names.length).toBeGreaterThan(20);
  expect(names.filter((name) => !declared.includes(name))).toEqual([]);
});

it('the list of examples has every folder', () => {
  const folders = readdirSync(new URL('examples', ROOT)).filter((name) => !name.includes('.'));

  expect(folders.filter((name) => !read('examples/README.md').includes(`](${name})`))).toEqual([]);
});

it('SECURITY.md names each library that the build bundles', () => {
  const bundled = /const BUNDLED = \[(.*?)\]/s.exec(read('scripts/build.mjs'))![1]!.match(/[@\w./-]+/g)!;

  expect(bundled).toContain('zod');
  expect(bundled.filter((name) => !read('SECURITY.md').includes(`\`${name}\``))).toEqual([]);
});

it("the Python package has the project's licence", () => {
  expect(read('packages/python/LICENSE')).toBe(read('LICENSE'));
});
