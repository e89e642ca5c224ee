import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { CheckAdapter, Trial } from '../../../integrations/adapters/shared/check.ts';
import type { AgentClient } from '../../../contract/coding-clients.ts';
import { HOOK_FOLDER } from '../../../integrations/hook/hook-server.ts';
import { killProcessGroup } from '../../../lib/process-group.ts';
import { startCheckModel } from './check-model.ts';

interface ClientToCheck extends Omit<Trial, 'url'> {
  readonly client: AgentClient;
  readonly program: string;
  readonly describeSession: CheckAdapter['describeSession'];
}

const TIMEOUT_MS = 120_000;
const GRACE_MS = 3_000;

/** Returns the version of a client, or undefined if its program does not run. */
export async function readClientVersion(program: string): Promise<string | undefined> {
  try {
    const running = promisify(execFile)(program, ['--version'], { timeout: TIMEOUT_MS });
    running.child.stdin?.end();
    return /\d+\.\d+\.\d+/.exec((await running).stdout)?.[0];
  } catch {
    return undefined;
  }
}

/**
 * Lets the real client make a harmless call. Returns whether the hook received it, or undefined if the client made no
 * call. Runs outside the repository, whose settings can start programs of other people.
 */
export async function makeRealCall(checked: ClientToCheck, dataFolder: string): Promise<boolean | undefined> {
  const model = await startCheckModel();
  const { args, env, files = {} } = checked.describeSession({ ...checked, url: model.url });
  const cwd = join(dataFolder, HOOK_FOLDER, 'doctor', checked.client);
  mkdirSync(cwd, { recursive: true });
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), text);
  }
  const child = spawn(checked.program, args, {
    cwd,
    env: { ...process.env, ...env, PWD: cwd, NO_PROXY: '127.0.0.1', no_proxy: '127.0.0.1' },
    stdio: 'ignore',
    // Some clients are scripts that start another program.
    detached: process.platform !== 'win32',
  });
  const end = (): void => killProcessGroup(child, 'SIGKILL');
  const timer = setTimeout(end, TIMEOUT_MS);
  const ended = once(child, 'close').then(
    () => undefined,
    () => undefined,
  );
  try {
    return await Promise.race([model.isHooked, ended]);
  } finally {
    // The client ends by itself after the model's error, and cleans up.
    clearTimeout(timer);
    const lastTimer = setTimeout(end, GRACE_MS);
    await ended;
    clearTimeout(lastTimer);
    end();
    model.close();
  }
}
