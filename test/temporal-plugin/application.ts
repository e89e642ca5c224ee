import { cpSync, mkdirSync, mkdtempSync, readdirSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { built } from '../cli/support/built.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));

/** A copy of `fixtures` outside the checkout, with mandate-tools. The caller removes the folder. */
export interface Application {
  readonly folder: string;
  /** The program that runs the files, and their extension. */
  readonly program: string;
  readonly extension: 'mjs' | 'py';
}

/** `modules` is a folder `node_modules` that has Temporal's SDK. */
export async function createNodeApplication(modules = join(ROOT, 'node_modules')): Promise<Application> {
  await built();
  const folder = copyFixtures();
  mkdirSync(join(folder, 'node_modules'));
  cpSync(join(ROOT, 'dist', 'mandate-tools'), join(folder, 'node_modules', 'mandate-tools'), { recursive: true });
  for (const name of readdirSync(modules).filter((each) => !each.startsWith('.')))
    symlinkSync(join(modules, name), join(folder, 'node_modules', name));
  return { folder, program: process.execPath, extension: 'mjs' };
}

export function createPythonApplication(python: string): Application {
  const folder = copyFixtures();
  cpSync(join(ROOT, 'packages', 'python', 'mandate_tools'), join(folder, 'mandate_tools'), { recursive: true });
  return { folder, program: python, extension: 'py' };
}

function copyFixtures(): string {
  const folder = mkdtempSync(join(tmpdir(), 'mandate-plugin-'));
  cpSync(fileURLToPath(new URL('fixtures', import.meta.url)), folder, { recursive: true });
  return folder;
}
