import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { execa } from 'execa';
import { built } from '../cli/support/built.ts';
import type { Mandate } from './mandate.ts';
import { SHORT_LIVED } from './node-options.ts';
import { LAX_RULES } from './open-mandate.ts';
import { until } from './until.ts';

/** The draft key that the executors of a test share. */
export const DRAFT_KEYS = { MANDATE_DRAFT_KEYS: `test:${'ab'.repeat(32)}` };

/** Runs `mandate worker --roles executor`. */
export interface ChildExecutor {
  readonly pid: number;
  kill(signal: NodeJS.Signals): void;
  says(pattern: RegExp): Promise<unknown>;
  ended(): Promise<{ readonly exitCode: number | undefined; readonly stderr: string }>;
}

/** Starts an executor for a Mandate with {@link DRAFT_KEYS}, and waits until it works. */
export async function startExecutor(mandate: Mandate, env: Record<string, string>): Promise<ChildExecutor> {
  // It applies the same approval rules as the process that made the requests.
  const rules = path.join(mandate.folder, 'rules.yaml');
  await writeFile(rules, JSON.stringify({ approvals: { rules: LAX_RULES } }));
  const child = execa(process.execPath, [...SHORT_LIVED, await built(), 'worker', '--roles', 'executor'], {
    reject: false,
    // Effects that have started may take longer to settle.
    forceKillAfterDelay: false,
    extendEnv: false,
    env: {
      PATH: process.env['PATH'] ?? '',
      TEMPORAL_ADDRESS: mandate.address,
      TEMPORAL_NAMESPACE: mandate.namespace,
      MANDATE_DATA: mandate.folder,
      MANDATE_CONFIG: rules,
      ...DRAFT_KEYS,
      ...env,
    },
  });
  let said = '';
  child.stderr.on('data', (chunk: Buffer) => {
    said += chunk.toString();
  });
  let ended = false;
  void child.finally(() => {
    ended = true;
  });
  const says = (pattern: RegExp): Promise<unknown> =>
    until(`the executor to say ${pattern}`, () => {
      if (pattern.test(said)) return true;
      if (ended) throw new Error(`The executor ended: ${said}`);
      return undefined;
    });
  await says(/^Worker ready: running executor/m);
  return {
    pid: child.pid ?? 0,
    kill: (signal) => void child.kill(signal),
    says,
    async ended() {
      const { exitCode, stderr } = await child;
      return { exitCode, stderr };
    },
  };
}
