import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { getDefaultFileSettings, readConfigFile } from '../../src/config/file.ts';

const DOCS = new URL('../../docs/', import.meta.url);
const OPTIONAL = ['operators', 'auditors', 'alerts', 'hardening', 'model'];
const listSections = (loaded: object) => Object.keys(loaded).map((name) => (name === 'mcpServers' ? 'mcp' : name));
const SECTIONS = [...listSections(getDefaultFileSettings()), ...OPTIONAL];

const pages = (await readdir(DOCS, { recursive: true })).filter((name) => name.endsWith('.md'));
const examples = await Promise.all(
  pages.map(async (page) => {
    const text = await readFile(new URL(page, DOCS), 'utf8');
    return [...text.matchAll(/^```yaml\n(.*?)^```/gms)].map(([, yaml = '']) => ({ page, yaml }));
  }),
);
const configurations = examples.flat().filter(({ yaml }) => SECTIONS.some((name) => yaml.startsWith(`${name}:`)));

it('the page about settings shows every section of the configuration file', () => {
  const shown = configurations
    .filter(({ page }) => page.endsWith('settings.md'))
    .flatMap(({ yaml }) => sectionsOf(yaml));

  expect(shown.toSorted()).toEqual([...new Set(SECTIONS)].toSorted());
});

it.each(configurations)('shows a valid configuration in $page: $yaml', async ({ yaml }) => {
  const folder = await mkdtemp(path.join(tmpdir(), 'mandate-docs-'));
  const file = path.join(folder, 'mandate.yaml');
  await writeFile(file, yaml);

  expect(listSections(readConfigFile(file))).toEqual(expect.arrayContaining(sectionsOf(yaml)));
  await rm(folder, { recursive: true });
});

function sectionsOf(yaml: string): string[] {
  return Object.keys(parse(yaml) as object);
}
