import { chmod, chown, mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseEnv } from 'node:util';
import { execa } from 'execa';
import { getCacheFolder } from '../../../src/config/cache-folder.ts';
import { ensureTemporal } from '../../../src/dev/temporal-binary.ts';
import { findFreePorts } from '../../../src/dev/temporal-server.ts';
import { ONLINE } from '../../support/registries.ts';
import { installPrograms } from './service-account.ts';
import { spawnService, type Service, type ShellOptions } from './service.ts';

// Only Ada's ID, that of `nobody`, is in the system's user database. The template's client looks up its login name.
const USERS = {
  mandate: { id: 64_001, home: '/var/lib/mandate' },
  oncall: { id: 64_002, home: '/home/oncall' },
  ada: { id: 65_534, home: '/home/ada' },
};
type User = keyof typeof USERS | 'root';

/** Without root, the test's own user plays all of them. */
export const HAS_SEPARATE_USERS = process.getuid?.() === 0;

const FAST_NPM = { npm_config_prefer_offline: 'true', npm_config_audit: 'false' };
const START_UNIT = /^systemctl (?:enable --now|restart) (\w+)$/m;

/** Runs the deployment guide's commands in a temporary folder that stands for `/`. */
export interface SystemdMachine {
  /** Where Mandate listens, behind the proxy. */
  readonly localUrl: string;
  /** Runs a script in the user's home, and throws if a command fails. It may end by starting a unit. */
  run(user: User, script: string): Promise<string>;
  write(user: User, file: string, text: string): Promise<void>;
  getService(unit: string): Service;
  remove(): Promise<void>;
}

export async function createSystemdMachine(): Promise<SystemdMachine> {
  const root = await createFolders();
  const cacheFolder = getCacheFolder(process.env);
  // In tests, the variable can name a launcher script, which other users couldn't run.
  const env = { ...process.env, TEMPORAL_CLI_PATH: '' };
  const temporal = await ensureTemporal({ env, cacheFolder, ignoresPath: true, onProgress: () => {} });
  const bin = await installPrograms(root, temporal.path);
  const [webPort, temporalPort] = await findFreePorts(2);
  const services = new Map<string, Service>();
  const scripts = new Set<number>();

  const localize = (text: string): string =>
    text
      .replaceAll(/\b8330\b/g, String(temporalPort))
      .replaceAll(/\/(?:etc|opt|home|var\/lib)\//g, `${root}$&`)
      .replace('mandate start ', `$&--listen 127.0.0.1:${webPort} `)
      .replace('--group mandate', `--group ${HAS_SEPARATE_USERS ? USERS.mandate.id : process.getgid?.()}`)
      .replace(/^useradd .*/m, '');

  function getOptions(user: User): ShellOptions {
    const programs = { PATH: `${bin}:${process.env['PATH']}`, TEMPORAL_CLI_PATH: path.join(bin, 'temporal') };
    if (user === 'root') return { cwd: root, env: { ...programs, ...ONLINE, ...FAST_NPM } };
    const { id, home } = USERS[user];
    const ids = HAS_SEPARATE_USERS ? { uid: id, gid: id } : {};
    return { ...ids, cwd: root + home, env: { ...programs, HOME: root + home }, extendEnv: false };
  }

  async function startUnit(name: string): Promise<void> {
    await services.get(name)?.stop();
    const unit = await readFile(`${root}/etc/systemd/system/${name}.service`, 'utf8');
    const read = (key: string): string => new RegExp(`^${key}=(.*)`, 'm').exec(unit)?.[1] ?? '';
    const options = getOptions(read('User') as User);
    const variables = { ...options.env, ...parseEnv(await readFile(read('EnvironmentFile'), 'utf8')) };
    services.set(name, spawnService(read('ExecStart'), { ...options, cwd: read('WorkingDirectory'), env: variables }));
  }

  async function run(user: User, script: string): Promise<string> {
    const [commands = '', unit] = localize(script).split(START_UNIT);
    const login = user === 'mandate' ? '. ~/.bash_profile\n' : '';
    const shell = execa('bash', ['-ec', login + commands], { ...getOptions(user), stdin: 'ignore', detached: true });
    const pid = shell.pid as number;
    scripts.add(pid);
    const { stdout } = await shell.finally(() => scripts.delete(pid));
    if (unit !== undefined) await startUnit(unit);
    return stdout;
  }

  return {
    localUrl: `http://127.0.0.1:${webPort}`,
    run,
    async write(user, file, text) {
      await run(user, `cat > ${file} <<'END'\n${text}\nEND`);
    },
    getService: (unit) => services.get(unit) as Service,
    async remove() {
      for (const pid of scripts) process.kill(-pid, 'SIGKILL');
      for (const service of services.values()) await service.stop('SIGKILL');
      await rm(root, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}

async function createFolders(): Promise<string> {
  const root = await mkdtemp(path.join(tmpdir(), 'mandate-machine-'));
  await chmod(root, 0o755);
  await mkdir(`${root}/etc/systemd/system`, { recursive: true });
  for (const { id, home } of Object.values(USERS)) {
    await mkdir(root + home, { recursive: true });
    if (HAS_SEPARATE_USERS) await chown(root + home, id, id);
  }
  return root;
}
