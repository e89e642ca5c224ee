import { mkdtemp, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { bundleWorkflows, ensureCachedBundle } from '../../src/worker/workflow-bundle.ts';

const CODE = 'exports.workflow = () => "päckchen";';

let parent: string;
let folder: string;
beforeEach(async () => {
  parent = await mkdtemp(path.join(tmpdir(), 'mandate-bundles-'));
  folder = path.join(parent, 'workflows');
});
afterEach(() => rm(parent, { recursive: true, force: true }));

it('bundles once, and then reads the cache', async () => {
  const bundle = vi.fn<() => Promise<{ code: string }>>(async () => ({ code: CODE }));

  const bundles = [await ensureCachedBundle(folder, bundle), await ensureCachedBundle(folder, bundle)];

  expect(bundles).toEqual([{ code: CODE }, { code: CODE }]);
  expect(bundle).toHaveBeenCalledOnce();
});

it('replaces a cached bundle that has lost its end', async () => {
  await ensureCachedBundle(folder, async () => ({ code: CODE }));
  const [name = ''] = await readdir(folder);
  await truncate(path.join(folder, name), 80);
  const bundle = vi.fn<() => Promise<{ code: string }>>(async () => ({ code: CODE }));

  expect(await ensureCachedBundle(folder, bundle)).toEqual({ code: CODE });
  expect(await ensureCachedBundle(folder, bundle)).toEqual({ code: CODE });
  expect(bundle).toHaveBeenCalledOnce();
});

it('leaves one whole file when processes start at the same time', async () => {
  const bundle = async (): Promise<{ code: string }> => ({ code: CODE });

  const bundles = await Promise.all(Array.from({ length: 8 }, () => ensureCachedBundle(folder, bundle)));

  expect(new Set(bundles.map(({ code }) => code))).toEqual(new Set([CODE]));
  expect(await readdir(folder)).toHaveLength(1);
});

it('goes on without a cache when its folder cannot be made', async () => {
  await writeFile(folder, 'a file is in the way');

  expect(await ensureCachedBundle(folder, async () => ({ code: CODE }))).toEqual({ code: CODE });
});

let bundled: ReturnType<typeof bundleWorkflows> | undefined;
const bundleOnce = (): ReturnType<typeof bundleWorkflows> => (bundled ??= bundleWorkflows());

// A variable, or a collection that its type allows to change.
const MODULE_STATE = /^(?:export )?(?:let |var |const \w+(?!\w|: [Rr]eadonly)[^=]*= (?:new |\[\]|\{\})).*/gm;

it('loads the modules once for all workflows, so none of them has state', async () => {
  const { code } = await bundleOnce();
  const files = Array.from(code.matchAll(/^\/\*\*\*\/ "(\.\/src\/.+)"/gm), ([, file = '']) => file);
  const sources = await Promise.all(files.map((file) => readFile(file, 'utf8')));

  expect(/function preloadModules\(\) \{[^}]*/.exec(code)?.[0]).toContain('workflows/index.ts');
  expect(files).toContain('./src/workflows/approval.ts');
  expect(sources.flatMap((source) => source.match(MODULE_STATE) ?? [])).toEqual([]);
});

it('keeps the version note of the SDK in the first line', async () => {
  const { code } = await bundleOnce();

  const [first = '', second = ''] = code.split('\n', 2);
  expect(first.startsWith('/* @temporalio') ? second : first).toMatch(/^Error\.stackTraceLimit = 1;/);
});
