import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { startProgram } from '../../../src/activities/agent/command/process.ts';
import { confineTo, findSandboxFault, withSandbox } from '../../../src/activities/agent/sandbox.ts';
import { until } from '../../support/until.ts';

it('refuses a data folder whose path the sandbox would read as a pattern', async () => {
  expect(await findSandboxFault(process.env, '/data[3]')).toContain('MANDATE_DATA');
});

describe.runIf((await findSandboxFault(process.env)) === undefined)('a program in the sandbox', () => {
  /** Runs a script in a data folder that is a link and has a space in its name. */
  function run(script: string, meanwhile?: (folder: string, groupId: number) => Promise<void>) {
    const root = mkdtempSync(path.join(tmpdir(), 'mandate-sandbox-'));
    onTestFinished(() => rmSync(root, { recursive: true }));
    const dataFolder = path.join(root, 'link');
    mkdirSync(path.join(root, 'my data', 'work'), { recursive: true });
    mkdirSync(path.join(root, 'my data', 'keys'));
    symlinkSync(path.join(root, 'my data'), dataFolder);
    const cwd = path.join(dataFolder, 'work');
    const launch = { command: ['sh', '-c', script], cwd, env: { PATH: process.env['PATH'] ?? '', HOME: root } };
    return withSandbox({ sandbox: true }, launch, confineTo(cwd, [], { dataFolder, hostEnv: {} }), async (boxed) => {
      const program = await startProgram({ ...boxed, killGraceMs: 500 });
      if ('failure' in program) throw new Error(program.message);
      await meanwhile?.(cwd, program.groupId);
      await program.exited;
      await program.end();
      return (await program.exited).code;
    });
  }

  it('writes its folder, and sees no other data', async () => {
    expect(await run('touch made && test ! -e ../keys')).toBe(0);
  });

  it('has not succeeded if SIGTERM ends it', async () => {
    const code = await run('touch started; sleep 600', async (folder, groupId) => {
      await until('the start', () => existsSync(path.join(folder, 'started')));
      process.kill(-groupId, 'SIGTERM');
    });

    expect(code).not.toBe(0);
  });
});
