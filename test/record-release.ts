// Saves this version's workflows, libraries, templates and hook in test/releases, where the tests of later versions
// find them. Run `npm run record-release` for each release.
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import { transform } from 'esbuild';
import { execa } from 'execa';
import { create } from 'tar';
import { glob } from 'tinyglobby';
import { PROJECT_TEMPLATES, type ProjectTemplate } from '../src/cli/new/workflow-project.ts';
import { bundleWorkflows } from '../src/worker/workflow-bundle.ts';

const ROOT = path.dirname(import.meta.dirname);
const RELEASES = path.join(ROOT, 'test', 'releases');
// `restoreRelease` writes a broken judge instead of this one, to show that a hook finds the new version's.
const JUDGE = 'data/judge/hook-program.*';

const { version } = JSON.parse(await readFile(path.join(ROOT, 'package.json'), 'utf8')) as { version: string };
if (existsSync(path.join(RELEASES, `workflows-${version}.js.gz`))) {
  process.stderr.write(
    `${version} is already in test/releases. Set the new version, or delete this one's files first.\n`,
  );
  process.exit(1);
}

// The build contains the version.
await execa(process.execPath, [path.join(ROOT, 'scripts', 'build.mjs')], { stdio: 'inherit' });
await save(`tools-${version}.js.gz`, await readFile(path.join(ROOT, 'dist', 'tools.js')));
await save(`mandate_tools-${version}.py.gz`, await readFile(path.join(ROOT, 'dist', 'mandate_tools.py')));
await save(`template-${version}.tar.gz`, await packTemplate('workflow'));
await save(`template-mcp-${version}.tar.gz`, await packTemplate('mcp'));
await save(`hooks-${version}.json.gz`, await recordHook());
await save(`workflows-${version}.js.gz`, await minifyWorkflows());

async function save(name: string, content: string | Buffer): Promise<void> {
  await writeFile(path.join(RELEASES, name), gzipSync(content, { level: 9 }));
  process.stdout.write(`wrote test/releases/${name}\n`);
}

async function minifyWorkflows(): Promise<string> {
  const { code } = await bundleWorkflows();
  // The code of a dependency may contain this text too.
  const script = code.slice(0, code.lastIndexOf('//# sourceMappingURL='));
  // Temporal finds workflows by their function names.
  const small = await transform(script, { minifySyntax: true, minifyWhitespace: true, legalComments: 'none' });
  // Temporal's worker requires a source map; an empty one halves the file.
  const map = Buffer.from(JSON.stringify({ version: 3, sources: [], names: [], mappings: '' })).toString('base64');
  return `${small.code}//# sourceMappingURL=data:application/json;charset=utf-8;base64,${map}`;
}

async function packTemplate(name: ProjectTemplate): Promise<Buffer> {
  const cwd = path.join(ROOT, 'examples', PROJECT_TEMPLATES[name].example);
  // Running an example leaves keys in its folder, so only tracked files are packed.
  const { stdout: files } = await execa('git', ['ls-files', ':!README.md'], { cwd, lines: true });
  return create({ cwd, portable: true, noMtime: true }, files).concat();
}

/** Returns the files that `mandate init` writes for Claude Code, in the layout of `HookHome`. */
async function recordHook(): Promise<string> {
  const root = await realpath(await mkdtemp(path.join(tmpdir(), 'mandate-release-')));
  const withPlaceholders = (text: string): string =>
    text
      .replaceAll(root, '@ROOT@')
      .replaceAll(process.execPath, '@NODE@')
      .replaceAll(`${ROOT}/`, '@ROOT@/global/node_modules/mandate/');
  try {
    await mkdir(path.join(root, 'home', '.claude'), { recursive: true });
    const env = { PATH: '/usr/bin:/bin', HOME: path.join(root, 'home'), MANDATE_DATA: path.join(root, 'data') };
    const run = execa({ env, extendEnv: false });
    await run('git', ['init', '--quiet', 'shop'], { cwd: root });
    const init = [path.join(ROOT, 'bin', 'mandate.js'), 'init', '--yes', '--no-start'];
    await run(process.execPath, init, { cwd: path.join(root, 'shop') });

    const patterns = ['data/judge', 'home/.claude', 'shop/.claude', 'shop/.git/info/exclude', 'shop/*.yaml'];
    const files: Record<string, string> = {};
    for (const name of (await glob(patterns, { cwd: root, dot: true, ignore: [JUDGE] })).sort())
      files[withPlaceholders(name)] = withPlaceholders(await readFile(path.join(root, name), 'utf8'));
    return JSON.stringify(files);
  } finally {
    await rm(root, { recursive: true });
  }
}
