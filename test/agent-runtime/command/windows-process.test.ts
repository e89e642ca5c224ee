import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { startProgram } from '../../../src/agent-runtime/command/process.ts';

it('ends the whole process tree with taskkill on Windows', async () => {
  const folder = await mkdtemp(path.join(tmpdir(), 'mandate-taskkill-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const taskkill = path.join(folder, 'taskkill');
  await writeFile(taskkill, `#!/bin/sh\necho "$@" >> ${folder}/calls\nkill -9 "$2"\n`);
  await chmod(taskkill, 0o755);
  vi.stubEnv('PATH', `${folder}${path.delimiter}${process.env['PATH']}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('win32');
  onTestFinished(() => platform.mockRestore());

  const env = { PATH: process.env['PATH'] ?? '' };
  const program = await startProgram({ command: ['sleep', '60'], cwd: folder, env, killGraceMs: 100 });
  if ('failure' in program) throw new Error(program.message);
  await program.end();

  expect(await program.exited).toEqual({ code: null, signal: 'SIGKILL' });
  expect(await readFile(path.join(folder, 'calls'), 'utf8')).toBe(`/PID ${program.groupId} /T /F\n`);
});
