// Programs are written from the manual, so each name that it shows has to exist.
import { readdirSync, readFileSync } from 'node:fs';
import type { Command } from 'commander';
import { expect, it } from 'vitest';
import { createProgram } from '../../src/cli/commands.ts';
import { createApp } from '../../src/server/app.tsx';

const ROOT = new URL('../../', import.meta.url);
const read = (file: string) => readFileSync(new URL(file, ROOT), 'utf8');

const MANUAL = readdirSync(new URL('docs', ROOT), { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.md'))
  .map((file) => read(`docs/${file}`))
  .concat(read('README.md'))
  .join('\n');

it('has every command and option that the manual shows', async () => {
  const program = await createProgram(() => true);
  const blocks = MANUAL.match(/^```.*?^```/gms)!.join('\n');
  const shown = [...MANUAL.matchAll(/`mandate [^`\n]+/g), ...blocks.matchAll(/^(?:\$ )?mandate .+/gm)];
  const lines = shown.flatMap(([text]) => /mandate ([a-z][^|#;&"']*)/.exec(text)?.[1] ?? []);

  expect(lines.length).toBeGreaterThan(300);
  expect(lines.filter((line) => !hasCommand(program, line.split(' -- ')[0]!.split(' ')))).toEqual([]);
});

it('has every value that the manual imports', async () => {
  const { exports } = JSON.parse(read('package.json'));
  const imports = [...MANUAL.matchAll(/^import \{([^}]*)\} from 'mandate(\/\w+)?';/gm)];
  const missing: string[] = [];
  for (const [, names = '', subpath = ''] of imports) {
    const source = exports[`.${subpath}`].default.replace('dist', 'src').replace(/\.js$/, '.ts');
    const module = await import(new URL(source, ROOT).href);
    const values = names.split(',').map((name) => name.trim());
    missing.push(...values.filter((name) => name !== '' && !name.startsWith('type ') && !(name in module)));
  }

  expect(imports.length).toBeGreaterThan(10);
  expect(missing).toEqual([]);
});

it('has every route of the API that the manual shows', () => {
  // No request is served, so these only have to exist for the optional routes to be added.
  const options = { store: {}, mandate: {}, slack: {}, github: {} };
  const { routes } = createApp(...([options, {}] as unknown as Parameters<typeof createApp>));
  const shown = [...MANUAL.matchAll(/`(GET|POST|PUT|DELETE) (\/api\/[^`? ]*)/g)];
  const missing = shown.filter(([, method, path = '']) =>
    routes.every((route) => route.method !== method || !toPattern(route.path).test(path)),
  );

  expect(shown.length).toBeGreaterThan(10);
  expect(missing.map(([text]) => text)).toEqual([]);
});

function hasCommand(parent: Command, [name, ...rest]: string[], inherited: string[] = []): boolean {
  const command = parent.commands.find((each) => each.name() === name || each.aliases().includes(name ?? ''));
  const flags = [...inherited, '--help', ...parent.options.flatMap(({ long }) => long ?? [])];
  if (command !== undefined) return hasCommand(command, rest, flags);
  const given = [name ?? '', ...rest].filter((word) => word.startsWith('--')).map((word) => word.split('=')[0]!);
  // A command such as `schedule` has a default subcommand.
  const below = parent.commands.flatMap(({ options }) => options.map(({ long }) => long));
  return parent.parent !== null && given.every((flag) => flags.includes(flag) || below.includes(flag));
}

function toPattern(route: string): RegExp {
  return new RegExp(`^${route.replaceAll(/:\w+(?:\{.*?\})?/g, '[^/]+')}$`);
}
