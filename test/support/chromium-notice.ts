import { execa } from 'execa';
import type { TestProject } from 'vitest/node';

declare module 'vitest' {
  interface ProvidedContext {
    /** The browser for tests of the page, or an empty text if there is none. */
    chromium: string;
    /** Chromium without its windows, in which a page opens with a quarter of the work. Default: the whole browser. */
    headlessShell: string;
  }
}

const INSTALL_MS = 240_000;
const MISSING = "NOT RUN: the tests in a browser, which need Debian's chromium: apt-get install chromium.";

let found: string | undefined;

/** Skips the tests that need a browser if there is none. CI fails in that case; developers are told at the end. */
export async function setup(project: TestProject): Promise<void> {
  found = (await where('chromium')) ?? (process.getuid?.() === 0 ? await install() : undefined);
  project.provide('chromium', found ?? '');
  project.provide('headlessShell', (await where('chromium-headless-shell')) ?? found ?? '');
  if (found === undefined && process.env['CI'] !== undefined) throw new Error(MISSING);
}

export function teardown(): void {
  if (found === undefined) process.stdout.write(`\n${MISSING}\n`);
}

async function where(program: string): Promise<string | undefined> {
  const { stdout, exitCode } = await execa('which', [program], { reject: false });
  return exitCode === 0 ? stdout : undefined;
}

async function install(): Promise<string | undefined> {
  process.stderr.write('Installing chromium, once\n');
  const options = { reject: false, timeout: INSTALL_MS, env: { DEBIAN_FRONTEND: 'noninteractive' } } as const;
  await execa('apt-get', ['update', '-q'], options);
  await execa('apt-get', ['install', '-y', '-q', '--no-install-recommends', 'chromium'], options);
  return where('chromium');
}
