import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { execa } from 'execa';
import type { TestProject } from 'vitest/node';
import { getCacheFolder } from '../../src/config/cache-folder.ts';
import { ensureTemporal } from '../../src/dev/temporal-binary.ts';
import { CODE_CACHE, LONG_LIVED_V8, SHORT_LIVED_V8 } from './node-options.ts';
import { writeLauncher } from './temporal-launcher.ts';
import { startTemporalServer, THRIFTY_SETTINGS } from './temporal-server.ts';
import { isStale } from '../cli/support/built.ts';
import { bundleWorkflows, getPrebuiltBundlePath } from '../../src/worker/workflow-bundle.ts';
import { SEARCH_ATTRIBUTES } from '../../src/contract/ids.ts';

declare module 'vitest' {
  interface ProvidedContext {
    temporalAddress: string;
    /** The `temporal` program, which is also a command-line client. */
    temporalBinary: string;
    workflowBundle: string;
  }
}

// One namespace per vitest process. The spare ones are for files that need several, or that run tests in parallel. Each
// belongs to one file, since any two files may run at the same time.
const POOLS = ['pool-1', 'pool-2', 'pool-3', 'pool-4', 'pool-5', 'pool-6', 'pool-7'];
const KILLED = Array.from({ length: 11 }, (_, index) => `kill-${index + 1}`);
// For tests with workers in other processes. Workflows that they leave open must not reach the next file's workers.
const SPARE = [
  'bare',
  'unserved',
  'before-dump',
  'after-dump',
  'right',
  'wrong',
  'proven',
  'cli-mail',
  'cli-worker',
  'monitoring',
  'pods',
  'private-files',
  'encrypted',
  ...KILLED,
];

/** Starts one Temporal server and bundles the workflows once for all tests. Each test file uses its own namespace. */
export async function setup(project: TestProject): Promise<() => Promise<void>> {
  const folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-test-'));
  const binary = await ensureTemporal({
    env: process.env,
    cacheFolder: getCacheFolder(process.env),
    onProgress: (line) => process.stderr.write(`${line}\n`),
  });
  const launcher = await writeLauncher(binary.path, path.join(folder, 'temporal'));
  if (launcher !== binary.path) process.env['TEMPORAL_CLI_PATH'] = launcher;
  const starting = startTemporalServer({
    binary: launcher,
    dataFile: path.join(folder, 'temporal.db'),
    namespaces: ['default', ...POOLS, ...SPARE],
    uiPort: null,
    searchAttributes: SEARCH_ATTRIBUTES,
    settings: [
      // Otherwise the server waits half a minute before it deletes a workflow that has just ended.
      'history.transferProcessorEnsureCloseBeforeDelete=false',
      ...THRIFTY_SETTINGS,
    ],
  });
  const [server, code] = await Promise.all([starting, loadWorkflows(), writeCodeCaches()]);
  process.stderr.write(`Temporal (${binary.source}) at ${server.address}\n`);
  const bundle = path.join(folder, 'workflow-bundle.js');
  await writeFile(bundle, code);
  project.provide('temporalAddress', server.address);
  project.provide('temporalBinary', launcher);
  project.provide('workflowBundle', bundle);
  return async () => {
    await server.stop();
    await rm(folder, { recursive: true, force: true });
  };
}

async function writeCodeCaches(): Promise<void> {
  await Promise.all(
    [LONG_LIVED_V8, SHORT_LIVED_V8].map((options) => execa(process.execPath, [...options, CODE_CACHE])),
  );
}

/** Returns the workflows of the build if it is current, because bundling takes seconds. */
async function loadWorkflows(): Promise<string> {
  if (isStale()) return (await bundleWorkflows()).code;
  return readFile(new URL(`../../dist/${path.basename(getPrebuiltBundlePath())}`, import.meta.url), 'utf8');
}
