import { execFile } from 'node:child_process';
import { readFile, realpath } from 'node:fs/promises';
import path from 'node:path';
import { z } from 'zod';
import type { CodingAdapter } from '../../../contract/run/pipeline.ts';
import { errorMessage } from '../../../contract/text.ts';
import type { Env } from '../../../files/client-places.ts';
import { findProgram, isProgramMissing } from '../../../lib/find-program.ts';
import { openCloud, TASK_CLIENTS, selectVariables, type Client } from './clients.ts';

interface Machine {
  readonly env: Env;
  readonly folder: string;
  /** Replaces the client's program. Its login is not checked then. */
  readonly command?: readonly string[] | undefined;
}

const ANSWER_MS = 60_000;

/** Checks that a client is installed, can be governed, and is logged in. */
export async function checkClient(
  adapter: CodingAdapter,
  { env: hostEnv, folder, command = [] }: Machine,
): Promise<{ readonly version: string } | { readonly fault: string }> {
  const client = TASK_CLIENTS[adapter];
  if (process.platform === 'win32')
    return { fault: `Mandate runs ${client.name} only on Linux and macOS. On Windows, run Mandate in WSL 2.` };
  const [program = client.program, ...first] = command;
  const cloud = await openCloud(client, hostEnv).catch(errorMessage);
  if (typeof cloud === 'string') return { fault: cloud };
  const env = { ...selectVariables(hostEnv, client.variables), ...cloud.env };
  const run = (args: readonly string[]): Promise<{ readonly code: unknown; readonly said: string }> =>
    new Promise((resolve) => {
      execFile(program, [...first, ...args], { env, cwd: folder, timeout: ANSWER_MS }, (error, stdout, stderr) =>
        resolve({ code: error === null ? 0 : (error.code ?? error.signal), said: (stdout || stderr).trim() }),
      ).stdin?.end();
    });
  const [{ code, said }, hasLogin] = await Promise.all([
    readVersion(client.package, program, folder, env).then((found) =>
      found === undefined ? run(['--version']) : { code: 0, said: found },
    ),
    command.length > 0 || cloud.hosts.length > 0 || client.hasLogin(env, async (args) => (await run(args)).code === 0),
  ]);
  if (await isProgramMissing(code, program, env['PATH'])) {
    const install =
      command.length > 0 ? 'Correct the command.' : `Install it with: npm install --global ${client.package}`;
    return { fault: `${client.name} was not found: there is no program "${program}". ${install}` };
  }
  if (code !== 0)
    return {
      fault: `${client.name} does not start: ${said.split('\n')[0] || String(code)}. Try: ${program} --version`,
    };
  const version = /\d+\.\d+\.\d+/.exec(said)?.[0] ?? 'unknown';
  const fault = client.refuseVersion?.(version);
  if (fault !== undefined) return { fault };
  return hasLogin ? { version } : { fault: `${client.name} is not logged in. Log in with: ${client.loginCommand}` };
}

/** Lets a client renew its login if that is due. A failure shows in its next turn. */
export function renewLogin(client: Client, env: Env, folder: string): Promise<void> {
  const args = client.findRenewal?.(env);
  return new Promise((resolve) => {
    if (args === undefined) return resolve();
    execFile(client.program, args, { env, cwd: folder, timeout: ANSWER_MS }, () => resolve()).stdin?.end();
  });
}

/** Returns the version of a program from npm. Some clients need seconds to print it. */
async function readVersion(name: string, program: string, folder: string, env: Env): Promise<string | undefined> {
  const found = await findProgram(program, folder, env['PATH'] ?? '');
  if (found.path === undefined || !found.isExecutable) return undefined;
  try {
    const manifest = await readFile(path.resolve(await realpath(found.path), '../../package.json'), 'utf8');
    return z.object({ name: z.literal(name), version: z.string() }).parse(JSON.parse(manifest)).version;
  } catch {
    return undefined;
  }
}
