// Stands in for `docker run` and `docker exec`. A container has its own files and processes, and only a loopback network.
import { existsSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { until } from '../support/until.ts';
import { toCommandPrefix, toSandboxOptions, type Image } from './build-image.ts';

export interface Container {
  /** The folder with the container's files, except for its volumes. */
  readonly root: string;
  readonly exitCode: Promise<number | undefined>;
  readLog(): string;
  waitForLog(text: string): Promise<void>;
  /** Returns the output of a shell command, or throws if it fails. */
  exec(script: string): Promise<string>;
  checkHealth(): Promise<string>;
  /** Signals process 1, and returns its exit code. */
  kill(signal: NodeJS.Signals): Promise<number | undefined>;
}

const IMAGE_TAG = 'mandate:local';
const RUN_OPTIONS = {
  env: { type: 'string', multiple: true },
  volume: { type: 'string', multiple: true },
  entrypoint: { type: 'string' },
  init: { type: 'boolean' },
  'health-cmd': { type: 'string' },
  // The rest only matter to an engine.
  detach: { type: 'boolean' },
  interactive: { type: 'boolean', short: 'i' },
  tty: { type: 'boolean', short: 't' },
  rm: { type: 'boolean' },
  name: { type: 'string' },
  publish: { type: 'string' },
  restart: { type: 'string' },
  'stop-timeout': { type: 'string' },
  'health-start-period': { type: 'string' },
} as const;

/** Runs a `docker run` command line. Containers with the same `folder` share their named volumes. */
export async function runContainer(image: Image, folder: string, commandLine: string): Promise<Container> {
  const { stdout: words } = await execa('sh', ['-c', `printf '%s\\n' ${commandLine}`], { lines: true });
  const tagIndex = words.indexOf(IMAGE_TAG);
  const { values: options } = parseArgs({ args: words.slice(2, tagIndex), options: RUN_OPTIONS });

  const root = await mkdtemp(path.join(folder, 'container-'));
  await execa('cp', ['--archive', '--link', `${image.root}/.`, root]);
  const own: Image = { ...image, root, env: [...image.env, ...(options.env ?? [])] };
  const mounts = await Promise.all((options.volume ?? []).map((volume) => mountVolume(image, folder, volume)));
  const sandbox = [...toSandboxOptions(own), ...mounts.flat(), '--unshare-net', '--as-pid-1', '--info-fd', '3'];
  const entrypoint = options.entrypoint === undefined ? image.entrypoint : [options.entrypoint];
  const command = [...(options.init ? ['tini', '--'] : []), ...entrypoint, ...words.slice(tagIndex + 1)];

  const child = execa('bwrap', [...sandbox, ...toCommandPrefix(own), ...command], {
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    all: true,
    reject: false,
  });
  let log = '';
  child.all.on('data', (chunk: Buffer) => (log += chunk.toString()));
  const exitCode = child.then((result) => result.exitCode);
  const { 'child-pid': pid } = (await json(child.stdio[3])) as { 'child-pid': number };

  const exec = async (script: string): Promise<string> => {
    const namespaces = [`--target=${pid}`, '--mount', '--pid', '--net', '--root'];
    const { stdout } = await execa('nsenter', [...namespaces, ...toCommandPrefix(own), 'sh', '-c', script]);
    return stdout;
  };
  return {
    root,
    exitCode,
    exec,
    readLog: () => log,
    checkHealth: () => exec(options['health-cmd'] ?? 'false'),
    waitForLog: async (text) => {
      await until(`"${text}" in the log`, () => log.includes(text) || child.exitCode !== null);
      if (!log.includes(text)) throw new Error(`The container exited:\n${log}`);
    },
    kill: (signal) => {
      if (child.exitCode === null) process.kill(pid, signal);
      return exitCode;
    },
  };
}

/** As in Docker, a new volume starts with the owner, mode and contents of the image's folder. Host folders do too here. */
async function mountVolume(image: Image, folder: string, volume: string): Promise<string[]> {
  const [name = '', target = ''] = volume.split(':');
  const source = path.join(folder, encodeURIComponent(name));
  if (!existsSync(source)) await execa('cp', ['--archive', path.join(image.root, target), source]);
  return ['--bind', source, target];
}
