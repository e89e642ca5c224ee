import { chmod, chown, copyFile, mkdir, mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { execa } from 'execa';
import { built } from '../../cli/support/built.ts';
import { until } from '../../support/until.ts';
import { buildPinnedTemporal } from './pinned-temporal.ts';

const NOBODY = { uid: 65_534, gid: 65_534 };

export interface Service {
  /** Standard output and standard error so far. */
  readonly log: string;
  stop(signal?: NodeJS.Signals): Promise<void>;
}

/** An ordinary user who has `mandate` on the PATH, and no data yet. */
export interface ServiceAccount {
  readonly home: string;
  /** Changes apply to later commands. */
  readonly env: NodeJS.ProcessEnv;
  /** Returns the output of a shell script, and throws if any of its commands fails. */
  run(script: string): Promise<string>;
  json<T = Record<string, unknown>>(command: string): Promise<T>;
  /** Starts a command, and waits until it prints `ready`. Throws with its output if it ends first. */
  start(command: string, ready?: RegExp): Promise<Service>;
  remove(): Promise<void>;
}

export async function createServiceAccount(): Promise<ServiceAccount> {
  const home = await mkdtemp(path.join(tmpdir(), 'mandate-account-'));
  const user = process.getuid?.() === 0 ? NOBODY : undefined;
  if (user !== undefined) await chown(home, user.uid, user.gid);
  const bin = await installPrograms(home);
  const env: NodeJS.ProcessEnv = {
    HOME: home,
    PATH: `${bin}:/usr/bin:/bin`,
    MANDATE_DATA: path.join(home, 'data'),
    TEMPORAL_CLI_PATH: path.join(bin, 'temporal'),
  };
  const options = { ...user, cwd: home, env, extendEnv: false, stdin: 'ignore' } as const;
  const run = async (script: string): Promise<string> => (await execa('bash', ['-ec', script], options)).stdout;
  const services: Service[] = [];

  return {
    home,
    env,
    run,
    json: async (command) => JSON.parse(await run(`${command} --json`)),
    async start(command, ready = /^Ready/m) {
      const child = execa('bash', ['-c', `exec ${command} 2>&1`], {
        ...options,
        reject: false,
        forceKillAfterDelay: false,
      });
      const service = {
        log: '',
        async stop(signal: NodeJS.Signals = 'SIGTERM') {
          child.kill(signal);
          await child;
        },
      };
      services.push(service);
      child.stdout.on('data', (part: Buffer) => (service.log += part.toString()));
      await until(`the start of "${command}"`, () => child.stdout.readableEnded || ready.test(service.log));
      if (ready.test(service.log)) return service;
      throw new Error(`"${command}" exited with ${(await child).exitCode}:\n${service.log}`);
    },
    async remove() {
      for (const service of services) await service.stop('SIGKILL');
      await rm(home, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}

/** Returns the folder for the PATH. It has copies, because the originals may be in a folder that only root can read. */
async function installPrograms(home: string): Promise<string> {
  const checkout = path.resolve(await built(), '../..');
  const installed = path.join(home, 'installed');
  await mkdir(installed);
  await execa({ cwd: checkout })`cp -R package.json bin dist tools node_modules ${installed}`;

  const bin = path.join(installed, 'bin');
  const temporal = path.join(bin, 'temporal');
  await copyFile(await buildPinnedTemporal(), temporal);
  // Only its owner can run the file in the cache, and a copy keeps that mode.
  await chmod(temporal, 0o755);
  // Homebrew's Node finds its libraries by its own path, so it's only copied if the user changes.
  await (process.getuid?.() === 0 ? copyFile : symlink)(process.execPath, path.join(bin, 'node'));
  await symlink('mandate.js', path.join(bin, 'mandate'));
  return bin;
}
