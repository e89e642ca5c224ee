import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

// From here, a bundle finds the installed packages.
const FOLDER = fileURLToPath(new URL('../../node_modules/.cache/test-programs/', import.meta.url));
const SOURCE_URL = new URL('../../src/code-folder.ts', import.meta.url).href;

const bundles = new Map<string, Promise<string>>();

/** Returns the path of a TypeScript program's bundle, which starts several times faster than through `tsx`. */
export function bundleProgram(program: URL): Promise<string> {
  const bundle = bundles.get(program.href) ?? writeBundle(fileURLToPath(program));
  bundles.set(program.href, bundle);
  return bundle;
}

async function writeBundle(entry: string): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: [entry],
    outdir: FOLDER,
    entryNames: 'program-[hash]',
    outExtension: { '.js': '.mjs' },
    bundle: true,
    // Libraries that Mandate loads on demand stay unloaded.
    splitting: true,
    packages: 'external',
    format: 'esm',
    platform: 'node',
    // Mandate finds the files beside its code by this address.
    define: { 'import.meta.url': JSON.stringify(SOURCE_URL) },
    write: false,
  });
  mkdirSync(FOLDER, { recursive: true });
  for (const { path, contents } of outputFiles) {
    // Another process of the tests may be starting the same program.
    const unfinished = `${path}.${process.pid}`;
    writeFileSync(unfinished, contents);
    renameSync(unfinished, path);
  }
  return outputFiles.find(({ path }) => path.startsWith(`${FOLDER}program-`))!.path;
}
