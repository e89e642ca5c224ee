import { createRequire } from 'node:module';
import path from 'node:path';
import { CODE_FOLDER } from '../code-folder.ts';

const RESOLVER = new URL('lib/resolve-mandate.mjs', CODE_FOLDER).href;

const { importModule } = createRequire(CODE_FOLDER)('./lib/import-module.cjs') as {
  importModule(this: void, module: string): Promise<Readonly<Record<string, unknown>>>;
};

/** Imports a user's module. If its project has no Mandate, the module gets the one that runs it. */
export async function importUserModule(module: string): Promise<Readonly<Record<string, unknown>>> {
  if (module.startsWith('file:') && !hasMandate(module)) await importModule(RESOLVER);
  return importModule(module);
}

/** Returns the environment in which the scripts of a command get this Mandate, if their project has none. */
export function provideMandate(
  env: Readonly<Record<string, string>>,
  command: readonly string[],
  folder: string,
): Readonly<Record<string, string>> {
  const scripts = command.filter((word) => /\.[cm]?[jt]s$/.test(word));
  if (scripts.every((script) => hasMandate(path.resolve(folder, script)))) return env;
  // A program that needs no Mandate must also start if its user cannot read the resolver.
  const preload = encodeURIComponent(`await import(${JSON.stringify(RESOLVER)}).catch(() => {})`);
  return { ...env, NODE_OPTIONS: `${env['NODE_OPTIONS'] ?? ''} --import=data:text/javascript,${preload}`.trim() };
}

function hasMandate(file: string): boolean {
  try {
    createRequire(file).resolve('mandate/package.json');
    return true;
  } catch {
    return false;
  }
}
