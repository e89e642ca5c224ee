import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { findRunningHookServer, SERVER_FILE, STARTING_FILE } from '../../../src/integrations/hook/hook-server.ts';
import { claimServerStart, findStartingServerPid } from '../../../src/integrations/hook/start-in-background.ts';

const TOGGLE = `
const { rmSync, writeFileSync } = require('node:fs');
console.log('ready');
for (;;) for (const file of process.argv.slice(1)) writeFileSync(file, ''), rmSync(file, { force: true });`;

it('reads the files of a starting server while other processes remove them', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'mandate-start-'));
  const other = spawn(process.execPath, ['-e', TOGGLE, join(folder, STARTING_FILE), join(folder, SERVER_FILE)]);
  onTestFinished(async () => {
    other.kill('SIGKILL');
    await once(other, 'exit');
    rmSync(folder, { recursive: true });
  });
  await once(other.stdout, 'data');

  expect(() => {
    for (const endMs = Date.now() + 500; Date.now() < endMs;) {
      claimServerStart(folder);
      findStartingServerPid(folder);
      findRunningHookServer(folder);
    }
  }).not.toThrow();
});
