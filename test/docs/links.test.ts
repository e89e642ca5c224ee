import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const pages = [
  ...readdirSync(ROOT),
  ...['docs', 'decisions', 'examples', 'deploy', 'soak', 'src/integrations'].flatMap(filesIn),
].filter((name) => name.endsWith('.md') && !name.includes('node_modules'));

it.each(pages)('%s has only working links and anchors', (page) => {
  const broken = linksOf(page).filter((link) => {
    const [file = '', anchor] = link.split('#');
    const target = file === '' ? page : path.join(path.dirname(page), file);
    return !existsSync(path.join(ROOT, target)) || (anchor !== undefined && !anchorsOf(target).includes(anchor));
  });

  expect(broken).toEqual([]);
});

it('the index links to every page of the manual', () => {
  const linked = ['README.md', 'docs/README.md'].flatMap((page) =>
    linksOf(page).map((link) => path.join(path.dirname(page), link.replace(/#.*/, ''))),
  );
  const manual = pages.filter((page) => page.startsWith('docs'));

  expect(manual.filter((page) => !linked.includes(page))).toEqual([]);
});

it('messages, comments and examples name only pages that exist', () => {
  const files = [...['src', 'packages', 'examples', 'deploy'].flatMap(filesIn), 'docker-compose.yml'];
  const texts = files.filter((name) => /\.(tsx?|mjs|py|ya?ml)$/.test(name) && !name.includes('node_modules')).map(read);
  const named = texts.flatMap((text) => text.match(/(?<![\w/])docs\/[\w/-]+\.md/g) ?? []);

  expect(named).toContain('docs/reference/kinds.md');
  expect(named.filter((page) => !existsSync(path.join(ROOT, page)))).toEqual([]);
});

function filesIn(folder: string): string[] {
  return readdirSync(path.join(ROOT, folder), { recursive: true, encoding: 'utf8' }).map((name) =>
    path.join(folder, name),
  );
}

function read(file: string): string {
  return readFileSync(path.join(ROOT, file), 'utf8');
}

/** Returns a page without its code blocks, whose comments look like headings. */
function proseOf(page: string): string {
  return read(page).replaceAll(/^ *```.*?^ *```/gms, '');
}

function linksOf(page: string): string[] {
  const links = [...proseOf(page).matchAll(/\]\(([^)\s]+)\)/g)].map(([, link = '']) => link);
  return links.filter((link) => !/^(https?|mailto):/.test(link));
}

function anchorsOf(page: string): string[] {
  return [...proseOf(page).matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );
}
