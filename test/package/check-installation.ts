import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { built } from '../cli/support/built.ts';
import { ONLINE } from '../support/registries.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const INSTALL_MS = 1_200_000;

/** A program of a user who also uses Temporal. Each marked line must be an error, so none of the types is `any`. */
const PROGRAM = `
import { Client, Connection } from '@temporalio/client';
import { createMandate, definePipeline } from 'mandate';
import { readPacket } from 'mandate/agent';
import { output } from 'mandate/turn';

const mandate = createMandate(new Client({ connection: Connection.lazy() }));
const [first] = await mandate.inbox();
export const title: string | undefined = first?.title;
// @ts-expect-error A title is a text.
export const wrongTitle: number | undefined = first?.title;
// @ts-expect-error A pipeline has stages.
definePipeline({ name: 'empty' });

const { objective } = await readPacket();
export const words: string = objective;
// @ts-expect-error An objective is a text.
export const wrongWords: number = objective;

export const outcome: 'recorded' | 'refused' = (await output('count', 1)).outcome;
// @ts-expect-error An output is JSON data.
await output('count', 1n);
`;

interface SourceMap {
  readonly sources: readonly string[];
}

const COMPILER_OPTIONS = {
  strict: true,
  noEmit: true,
  target: 'es2023',
  types: ['node'],
};

interface InstallationOptions {
  /** Returns what npm installs as Mandate. */
  readonly source: (project: string) => Promise<string>;
  /** Further packages of the project. */
  readonly packages?: readonly string[];
  /** TypeScript's `module` and `moduleResolution` for each type check. */
  readonly resolutions: readonly (readonly [string, string])[];
}

/** Defines the tests of the package in an empty project. Returns a function that gives further tests its folder. */
export function checkInstallation({ source, packages = [], resolutions }: InstallationOptions): () => string {
  let project: string;
  const inProject = (program: string, args: readonly string[], input?: string) =>
    execa(program, args, { cwd: project, env: environment(project), extendEnv: false, ...(input && { input }) });

  beforeAll(async () => {
    project = await mkdtemp(path.join(tmpdir(), 'mandate-project-'));
    await writeFile(path.join(project, 'package.json'), JSON.stringify({ private: true, type: 'module' }));
    const wanted = [await source(project), '@temporalio/client', 'typescript', '@types/node', ...packages];
    await inProject('npm', ['install', '--no-audit', '--no-fund', '--prefer-offline', '--no-package-lock', ...wanted]);
  }, INSTALL_MS);
  afterAll(() => rm(project, { recursive: true, force: true }));

  it('runs the first example until the approved file is published', async () => {
    const example = path.join('node_modules', 'mandate', 'examples', 'publish', 'pipeline.yaml');
    const { stdout } = await inProject('npx', ['mandate', 'run', example], 'approve\n');

    const [, url = ''] = /completed at (file:\S+)/.exec(stdout) ?? [];
    const published = await readFile(fileURLToPath(url));
    expect(published.subarray(0, 2).toString('hex')).toBe('1f8b');
  });

  it('names no folder of the machine that built it in stack traces', async () => {
    const code = path.join(project, 'node_modules', 'mandate', 'dist');
    const files = (await readdir(code, { recursive: true })).filter((file) => file.endsWith('.js'));
    const texts = await Promise.all(files.map((file) => readFile(path.join(code, file), 'utf8')));
    const maps = texts.flatMap((text) => /;base64,(\S+)\s*$/.exec(text)?.[1] ?? []);
    const sources = maps.flatMap((map) => (JSON.parse(Buffer.from(map, 'base64').toString()) as SourceMap).sources);

    expect(texts.filter((text) => text.includes(ROOT))).toEqual([]);
    expect(sources).toContain('mandate/dist/workflows/index.js');
    expect(sources.filter((source) => path.isAbsolute(source))).toEqual([]);
  });

  it('loads every export with import and with require', async () => {
    const names = await exportsOf(project);
    const load = `
      for (const name of ${JSON.stringify(names)}) {
        const [imported, required] = [await import(name), require(name)];
        if (Object.keys(imported).length === 0 || !Object.keys(imported).every((key) => key in required)) throw name;
      }`;
    // Node 20 and 22 warn that require of an ES module is an experiment.
    await inProject('node', ['--no-warnings', '--input-type=commonjs', '-e', `(async () => {${load}})()`]);

    expect(names).toEqual(expect.arrayContaining(['mandate/ask', 'mandate/turn']));
  });

  it.each(resolutions)(
    'type-checks a strict program that uses Temporal too (%s, %s)',
    async (module, moduleResolution) => {
      const names = await exportsOf(project);
      const imports = names.map((name, index) => `import * as export${index} from '${name}';\nvoid export${index};`);
      await writeFile(path.join(project, 'program.ts'), [...imports, PROGRAM].join('\n'));
      await writeFile(
        path.join(project, 'tsconfig.json'),
        JSON.stringify({ compilerOptions: { ...COMPILER_OPTIONS, module, moduleResolution }, files: ['program.ts'] }),
      );

      const { stdout } = await inProject('npx', ['tsc']).catch((error: { stdout: string }) => error);
      const errors = stdout.split('\n').filter((line) => /^\S.*: error TS|^error TS/.test(line));
      // Temporal's types use those of ms, which TypeScript does not find.
      expect(errors.filter((line) => !line.startsWith('node_modules/@temporalio/'))).toEqual([]);
    },
  );

  return () => project;
}

export async function packTarball(folder: string): Promise<string> {
  await built();
  const { stdout } = await execa('npm', ['pack', '--ignore-scripts', '--json', '--pack-destination', folder], {
    cwd: ROOT,
  });
  const [{ filename }] = JSON.parse(stdout) as [{ filename: string }];
  return path.join(folder, filename);
}

export async function gitUrl(): Promise<string> {
  const { stdout: commit } = await execa('git', ['rev-parse', 'HEAD'], { cwd: ROOT });
  return `git+${pathToFileURL(ROOT).href}#${commit}`;
}

/** Returns the import names of the package's exports. */
async function exportsOf(project: string): Promise<string[]> {
  const file = path.join(project, 'node_modules', 'mandate', 'package.json');
  const { exports } = JSON.parse(await readFile(file, 'utf8')) as { exports: Record<string, unknown> };
  return Object.keys(exports)
    .filter((name) => !name.endsWith('.json'))
    .map((name) => path.posix.join('mandate', name));
}

/** Without Mandate's and Temporal's settings of this process. */
function environment(project: string): Record<string, string | undefined> {
  const own = Object.entries(process.env).filter(([name]) => !/^(MANDATE_|TEMPORAL_|DATABASE_URL)/.test(name));
  const { MANDATE_CACHE, TEMPORAL_CLI_PATH } = process.env;
  return {
    ...Object.fromEntries(own),
    ...ONLINE,
    MANDATE_CACHE,
    TEMPORAL_CLI_PATH,
    MANDATE_DATA: path.join(project, 'data'),
  };
}
