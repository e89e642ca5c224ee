import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startProgram } from '../../../src/agent-runtime/command/process.ts';

it.each([
  ['missing', 'program_missing'],
  ['plain', 'not_executable'],
])('reports the program "%s" as %s if the PATH has a folder that this user may not enter', async (program, failure) => {
  const [closed = '', open = ''] = ['closed-', 'open-'].map((name) => mkdtempSync(path.join(tmpdir(), name)));
  onTestFinished(() => {
    chmodSync(closed, 0o700);
    for (const folder of [closed, open]) rmSync(folder, { recursive: true });
  });
  chmodSync(closed, 0);
  writeFileSync(path.join(open, 'plain'), '#!/bin/sh\n');
  const env = { PATH: [closed, open].join(path.delimiter) };

  expect(await startProgram({ command: [program], cwd: '/', env, killGraceMs: 0 })).toMatchObject({ failure });
});
