import { execa } from 'execa';
import { inject } from 'vitest';
import type { WorkerRole } from '../../src/worker/required-settings.ts';
import { bundleProgram } from './bundle-program.ts';
import type { Mandate } from './mandate.ts';
import { SHORT_LIVED } from './node-options.ts';
import { until } from './until.ts';

const PROGRAM = new URL('../workflows/children/worker.ts', import.meta.url);

export interface ChildOptions {
  readonly address: string;
  readonly namespace: string;
  readonly bundle: string;
  readonly roles: readonly WorkerRole[];
  readonly holdAt?:
    | 'before the claim'
    | 'after the claim'
    | 'before the settlement'
    | 'before the program'
    | 'after the proposal'
    | undefined;
  /** Limits a hold before or after the claim to these kinds. */
  readonly holdKinds?: readonly string[] | undefined;
}

export interface ChildWorker {
  readonly pid: number | undefined;
  /** Waits until it has reached the point at which it should stop. */
  held(): Promise<unknown>;
  /** Kills the process with SIGKILL, so that it cannot clean up. */
  kill(): Promise<void>;
  signal(name: 'SIGSTOP' | 'SIGCONT'): void;
}

/** Starts workers in another process with the same store, data folder and credentials. */
export async function startChildWorker(
  { address, namespace, folder, config }: Mandate,
  { env, ...own }: Pick<ChildOptions, 'roles' | 'holdAt' | 'holdKinds'> & { readonly env?: Record<string, string> },
): Promise<ChildWorker> {
  const options: ChildOptions = {
    address,
    namespace,
    bundle: inject('workflowBundle'),
    ...own,
  };
  const child = execa(process.execPath, [...SHORT_LIVED, await bundleProgram(PROGRAM), JSON.stringify(options)], {
    reject: false,
    extendEnv: false,
    env: {
      PATH: process.env['PATH'] ?? '',
      MANDATE_DATA: folder,
      ...env,
      ...(config.databaseUrl === undefined ? {} : { DATABASE_URL: config.databaseUrl }),
      MANDATE_TRUST_NAMESPACE: config.trustNamespace ? 'yes' : 'no',
      MANDATE_WEBHOOK_URLS: config.webhookUrls.join(','),
      ...(config.webhookSecret === undefined ? {} : { MANDATE_WEBHOOK_SECRET: config.webhookSecret }),
      MANDATE_NOTIFY_WEBHOOKS: config.notifications.webhooks.map(({ name, url }) => `${name} ${url}`).join(','),
      ...(config.notifications.secret === undefined ? {} : { MANDATE_NOTIFY_SECRET: config.notifications.secret }),
    },
  });
  let said = '';
  child.stdout.on('data', (chunk) => {
    said += String(chunk);
  });
  let ended = false;
  void child.finally(() => {
    ended = true;
  });
  const says = (line: string): Promise<unknown> =>
    until(`the child to be ${line}`, async () => {
      if (ended) throw new Error(`The child ended: ${(await child).stderr}`);
      return said.includes(`${line}\n`);
    });

  await says('ready');
  return {
    pid: child.pid,
    held: () => says('held'),
    signal: (name) => void child.kill(name),
    async kill() {
      child.kill('SIGKILL');
      await child;
    },
  };
}
