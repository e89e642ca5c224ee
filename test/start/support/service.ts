import { execa, type Options } from 'execa';
import { until } from '../../support/until.ts';

export interface Service {
  /** Standard output and standard error so far. */
  readonly log: string;
  /** Throws with the log if the command ends before it prints this. */
  waitFor(pattern: RegExp): Promise<void>;
  stop(signal?: NodeJS.Signals): Promise<void>;
}

export type ShellOptions = Pick<Options, 'uid' | 'gid' | 'cwd' | 'env' | 'extendEnv'>;

export function spawnService(command: string, options: ShellOptions): Service {
  const child = execa('bash', ['-c', `exec ${command} 2>&1`], {
    ...options,
    stdin: 'ignore',
    reject: false,
    forceKillAfterDelay: false,
  });
  let log = '';
  child.stdout.on('data', (part: Buffer) => (log += part.toString()));
  return {
    get log() {
      return log;
    },
    async waitFor(pattern) {
      await until(`${pattern} from "${command}"`, () => child.stdout.readableEnded || pattern.test(log));
      if (!pattern.test(log)) throw new Error(`"${command}" exited with ${(await child).exitCode}:\n${log}`);
    },
    async stop(signal = 'SIGTERM') {
      child.kill(signal);
      await child;
    },
  };
}
