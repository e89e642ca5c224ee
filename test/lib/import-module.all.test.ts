import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { built } from '../cli/support/built.ts';
import { installNpmPackages } from '../support/npm-packages.ts';
import { RUNS_REPETITIONS } from '../support/repetitions.ts';
import { nodePackage } from '../support/verdaccio.ts';
import { INTEGRATIONS } from '../temporal-plugin/integrations.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

const PIPELINE = `
name: scaling
stages:
  - kind: agent
    name: work
    agent: { id: oncall, command: ['true'], objective: Scale. }
    actions: [{ kind: scale, approval: none }]`;

const KIND = `
import { defineKind } from 'mandate/kinds';
import { z } from 'zod';
export const kind = defineKind({ target: z.object({}), payload: z.object({}), undo: 'yes', summarize: () => '', execute });`;

const IMPORT_AS_JS = "import { execute } from './cloud.js';";

interface Project {
  readonly type?: string;
  readonly firstLine: string;
  readonly packages?: readonly string[];
}

const PROJECTS: readonly Project[] = [
  { type: 'module', firstLine: IMPORT_AS_JS },
  { type: 'module', firstLine: IMPORT_AS_JS, packages: ['tsx', 'zod'] },
  { type: 'commonjs', firstLine: IMPORT_AS_JS },
  { firstLine: "import { execute } from './cloud';" },
];

/** Uses a new process, because Vitest has its own loader. */
async function check(node: string, { type, firstLine, packages = ['mandate', 'tsx', 'zod'] }: Project) {
  const folder = mkdtempSync(join(tmpdir(), 'mandate-typescript-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const files = {
    'package.json': JSON.stringify({ type }),
    'mandate.yaml': 'kinds: [{ name: scale, module: ./scale.ts }]',
    'pipeline.yaml': PIPELINE,
    'scale.ts': firstLine + KIND,
    'cloud.ts': 'export const execute = async (): Promise<object> => ({ happened: {} });',
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  mkdirSync(join(folder, 'node_modules'));
  for (const name of packages)
    symlinkSync(name === 'mandate' ? ROOT : join(ROOT, 'node_modules', name), join(folder, 'node_modules', name));

  const env = { MANDATE_CONFIG: 'mandate.yaml', MANDATE_DATA: 'data' };
  return execa(node, [await built(), 'check', 'pipeline.yaml'], { cwd: folder, env, extendEnv: false });
}

it.each(PROJECTS)("loads a kind and its imports with the project's tsx: %j", async (project) => {
  // Where Node loads TypeScript itself, it warns of a project without a type.
  const stderr = expect.stringMatching(/^$|^\(node:\d+\) \[MODULE_TYPELESS_PACKAGE_JSON\]/);

  expect(await check(process.execPath, project)).toMatchObject({ exitCode: 0, stderr });
});

describe.runIf(RUNS_REPETITIONS)('on a version of Node that loads TypeScript itself', () => {
  let node: string;
  beforeAll(async () => {
    node = join(await installNpmPackages(INTEGRATIONS), nodePackage(), 'bin', 'node');
  });

  it.each(PROJECTS)('loads the same kinds: %j', async (project) => {
    expect(await check(node, project)).toMatchObject({ exitCode: 0 });
  });

  it('accepts a top-level await in a project without a type', async () => {
    const firstLine = "const { execute } = await import('./cloud.ts');";

    expect(await check(node, { firstLine })).toMatchObject({ exitCode: 0 });
  });

  it('recommends tsx for an import that needs it', async () => {
    const project = { type: 'module', firstLine: IMPORT_AS_JS, packages: ['zod'] };

    await expect(check(node, project)).rejects.toThrow('import it with the extension .ts, or install tsx');
  });
});
