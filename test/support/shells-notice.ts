import { execa } from 'execa';
import type { TestProject } from 'vitest/node';

declare module 'vitest' {
  interface ProvidedContext {
    /** Whether zsh and fish are installed. */
    hasShells: boolean;
  }
}

const SHELLS = ['zsh', 'fish'];
const INSTALL_MS = 240_000;
const MISSING = 'NOT RUN: the tests of completion in zsh and fish, which need both: apt-get install zsh fish.';

let hasShells = false;

/** Skips the tests that need zsh and fish if one is missing. CI fails in that case; developers are told at the end. */
export async function setup(project: TestProject): Promise<void> {
  if (!(await areInstalled()) && process.getuid?.() === 0) await install();
  hasShells = await areInstalled();
  project.provide('hasShells', hasShells);
  if (!hasShells && process.env['CI'] !== undefined) throw new Error(MISSING);
}

export function teardown(): void {
  if (!hasShells) process.stdout.write(`\n${MISSING}\n`);
}

async function areInstalled(): Promise<boolean> {
  return (await execa('which', SHELLS, { reject: false })).exitCode === 0;
}

async function install(): Promise<void> {
  process.stderr.write('Installing zsh and fish, once\n');
  const options = { reject: false, timeout: INSTALL_MS, env: { DEBIAN_FRONTEND: 'noninteractive' } } as const;
  await execa('apt-get', ['update', '-q'], options);
  await execa('apt-get', ['install', '-y', '-q', '--no-install-recommends', ...SHELLS], options);
}
