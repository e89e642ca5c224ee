import { createHash, randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundleWorkflowCode, type BundleOptions, type WorkerOptions } from '@temporalio/worker';
import { CODE_FOLDER, IS_SOURCE } from '../code-folder.ts';

export type WorkflowBundle = NonNullable<WorkerOptions['workflowBundle']>;

/** What encryption and traces add to the workflows. */
type Additions = Pick<BundleOptions, 'failureConverterPath' | 'workflowInterceptorModules'>;

/**
 * Returns the bundled workflows: a new bundle when the code runs from source, otherwise the bundle of the build.
 * Temporal's worker only accepts bundles of the same version. For another version, or other additions, a new bundle is
 * created once and cached.
 */
export async function loadWorkflowBundle(cacheFolder: string, additions: Additions): Promise<WorkflowBundle> {
  if (IS_SOURCE) return bundleWorkflows(additions);
  const codePath = getPrebuiltBundlePath(additions);
  if (existsSync(codePath)) return { codePath };
  return ensureCachedBundle(path.join(cacheFolder, nameBundle(additions)), () => bundleWorkflows(additions));
}

/** Returns the path of the build's bundle for the installed version of Temporal's worker. */
export function getPrebuiltBundlePath(additions: Additions = {}): string {
  return fileURLToPath(new URL(`${nameBundle(additions)}-${readTemporalWorkerVersion()}.bundle.js`, CODE_FOLDER));
}

function nameBundle({ failureConverterPath, workflowInterceptorModules = [] }: Additions): string {
  const files = [failureConverterPath ?? [], workflowInterceptorModules].flat();
  return ['workflows', ...files.map((file) => path.parse(file).name)].join('-');
}

/**
 * Returns the bundle in the folder, or creates it there. Without write access to the folder, each start creates a
 * bundle.
 */
export async function ensureCachedBundle(folder: string, bundle = bundleWorkflows): Promise<{ code: string }> {
  const sources = await Promise.all([...Object.values(ENTRIES), GUARD_MODULE].map((entry) => readFile(entry)));
  const file = path.join(folder, `${readTemporalWorkerVersion()}-${computeDigest(...sources).slice(0, 16)}.js`);
  const [, digest, cached = ''] = /^\/\/ (\w+)\n(.*)$/s.exec(await readFile(file, 'utf8').catch(() => '')) ?? [];
  // A power failure may have left an incomplete file.
  if (digest === computeDigest(cached)) return { code: cached };

  const { code } = await bundle();
  const unfinished = `${file}.${randomUUID()}`;
  try {
    await mkdir(folder, { recursive: true });
    await writeFile(unfinished, `// ${computeDigest(code)}\n${code}`);
    await rename(unfinished, file);
  } catch {
    await rm(unfinished, { force: true }).catch(() => undefined);
  }
  return { code };
}

const ENTRIES = {
  workflowsPath: getWorkflowFilePath('index'),
  payloadConverterPath: getWorkflowFilePath('shared/payload-converter'),
};

/** The interceptors of a server that requires encryption. */
export const GUARD_MODULE = getWorkflowFilePath('shared/guard');

/** The build bundles the workflows for `mandate dev`, and for `mandate start` with its embedded Temporal. */
export const PREBUILT: readonly Additions[] = [
  {},
  {
    failureConverterPath: fileURLToPath(new URL('workflows/shared/failure-converter.cjs', CODE_FOLDER)),
    workflowInterceptorModules: [GUARD_MODULE],
  },
];

function getWorkflowFilePath(name: string): string {
  return fileURLToPath(new URL(`workflows/${name}.${IS_SOURCE ? 'ts' : 'js'}`, CODE_FOLDER));
}

// Temporal records a stack trace for each promise, which takes half of a workflow's processor time. With one line, an
// error still shows where it was thrown.
const SHORT_TRACES = 'Error.stackTraceLimit = 1;';

export async function bundleWorkflows(additions: Additions = {}): Promise<{ code: string }> {
  const { code } = await bundleWorkflowCode({
    ...ENTRIES,
    ...additions,
    // Otherwise, each workflow evaluates all modules again, and its copies take more than half of its memory. So all
    // workflows share the modules, which must not have state.
    preloadModules: Object.values(ENTRIES),
    logger: { log: ignoreLog, trace: ignoreLog, debug: ignoreLog, info: ignoreLog, warn: ignoreLog, error: ignoreLog },
  });
  // Newer SDKs read their version from the first line, which must stay first.
  const [note = ''] = /^\/\* @temporalio.*\n/.exec(code) ?? [];
  return { code: note + SHORT_TRACES + code.slice(note.length) };
}

function ignoreLog(): void {
  // The bundler's sizes and timings are irrelevant here.
}

function readTemporalWorkerVersion(): string {
  const { version } = createRequire(import.meta.url)('@temporalio/worker/package.json') as { version: string };
  return version;
}

function computeDigest(...parts: readonly (string | Buffer)[]): string {
  const hash = createHash('sha256');
  for (const part of parts) hash.update(part);
  return hash.digest('hex');
}
