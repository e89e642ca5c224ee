import os from 'node:os';
import path from 'node:path';
import { execa } from 'execa';
import type { TestProject } from 'vitest/node';
import { installFromConda } from './conda.ts';

declare module 'vitest' {
  interface ProvidedContext {
    /** The ntfy program for tests of phones, or an empty text if there is none. */
    ntfy: string;
  }
}

const INSTALLED = path.join(os.homedir(), '.cache', 'mandate-test-ntfy');
const MISSING =
  'NOT RUN: the tests of phones, which need the ntfy server 2.16 or newer: install ntfy, or micromamba to have it installed.';

let found: string | undefined;

/** Skips the tests of phones if ntfy is missing. CI fails in that case; developers are told at the end. */
export async function setup(project: TestProject): Promise<void> {
  found = await installNtfy();
  project.provide('ntfy', found ?? '');
  if (found === undefined && process.env['CI'] !== undefined) throw new Error(MISSING);
}

export function teardown(): void {
  if (found === undefined) process.stdout.write(`\n${MISSING}\n`);
}

export async function installNtfy(): Promise<string | undefined> {
  return (await findNtfy()) ?? (await installFromConda('ntfy>=2.16', INSTALLED).then(findNtfy));
}

async function findNtfy(): Promise<string | undefined> {
  const known = [process.env['NTFY_PATH'], 'ntfy', path.join(INSTALLED, 'bin', 'ntfy')];
  for (const program of known) if (program !== undefined && (await isServer(program))) return program;
  return undefined;
}

/** Other programs have the same name, and some builds are only clients. */
async function isServer(program: string): Promise<boolean> {
  const { stdout } = await execa(program, ['--help'], { reject: false });
  const [, major, minor] = /^ntfy v?(\d+)\.(\d+)/m.exec(stdout) ?? [];
  return /^ +serve /m.test(stdout) && Number(major) * 1_000 + Number(minor) >= 2_016;
}
