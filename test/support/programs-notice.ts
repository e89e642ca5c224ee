import { spawnSync } from 'node:child_process';
import { findSandboxFault } from '../../src/agent-runtime/sandbox.ts';
import { reportNotRun } from './not-run.ts';

const PROGRAMS = ['git-lfs', 'gpg', 'gpg-agent', 'lsof', 'ps', 'python3', 'script', 'ssh-keygen'];

/** Checks the programs that the tiers after `npm test` need. In CI, it also requires the sandbox. */
export async function setup(): Promise<void> {
  const missing = PROGRAMS.filter((name) => spawnSync('sh', ['-c', `command -v ${name}`]).status !== 0);
  if (missing.length > 0) reportNotRun(`the tests that need ${missing.join(', ')}.`);
  // Outside CI, sandbox-notice.ts reports this at the end.
  const fault = process.env['CI'] === undefined ? undefined : await findSandboxFault(process.env);
  if (fault !== undefined) reportNotRun(`the tests of the sandbox: ${fault}`);
}
