import { chmod, chown, copyFile, mkdir, mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { execa } from 'execa';
import { built } from '../../cli/support/built.ts';
import { buildPinnedTemporal } from './pinned-temporal.ts';
import { spawnService, type Service } from './service.ts';

const NOBODY = { uid: 65_534, gid: 65_534 };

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
  const bin = await installPrograms(home, await buildPinnedTemporal());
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
      const service = spawnService(command, options);
      services.push(service);
      await service.waitFor(ready);
      return service;
    },
    async remove() {
      for (const service of services) await service.stop('SIGKILL');
      await rm(home, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}

/** Returns the folder for the PATH. It has copies, because the originals may be in a folder that only root can read. */
export async function installPrograms(home: string, temporalBinary: string): Promise<string> {
  const checkout = path.resolve(await built(), '../..');
  const installed = path.join(home, 'installed');
  await mkdir(installed);
  await execa({ cwd: checkout })`cp -R package.json bin dist examples tools node_modules ${installed}`;

  // Outside the package, because `mandate new` packs that.
  const bin = path.join(home, 'bin');
  await mkdir(bin);
  const temporal = path.join(bin, 'temporal');
  await copyFile(temporalBinary, temporal);
  // Only its owner can run the file in the cache, and a copy keeps that mode.
  await chmod(temporal, 0o755);
  // Homebrew's Node finds its libraries by its own path, so it's only copied if the user changes.
  await (process.getuid?.() === 0 ? copyFile : symlink)(process.execPath, path.join(bin, 'node'));
  await symlink(path.join(installed, 'bin', 'mandate.js'), path.join(bin, 'mandate'));
  return bin;
}
