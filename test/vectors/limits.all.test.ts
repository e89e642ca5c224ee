import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type AttemptOutcome, Limits } from '../../src/contract/dispatch/limits.ts';
import { toPauseTarget } from '../../src/policy/pause.ts';
import { isoOf, openLimiters, type TestLimiters } from '../support/limiters.ts';
import { writeMigratedSqlite } from '../support/migrated-sqlite.ts';
import { casesOf } from './cases.ts';

interface LimitsCase {
  readonly name: string;
  readonly config: {
    readonly cooldownSeconds?: number;
    readonly cooldownByTool?: Readonly<Record<string, number>>;
    readonly hourlyCap?: number;
    readonly breaker?: object;
    readonly thermal?: object;
  };
  readonly steps: readonly Step[];
  readonly expect: unknown;
}

type Step = { readonly at: number } & (
  | { readonly op: 'acquire'; readonly tool: string; readonly lease: string }
  | { readonly op: 'settle'; readonly lease: string; readonly outcome: AttemptOutcome }
  | { readonly op: 'reset' | 'pause' | 'resume'; readonly tool?: string }
);

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'mandate-limits-'));
});
afterAll(() => rm(folder, { recursive: true }));

// Runs against the store, which knows which leases are settled.
test.each(casesOf('limits').map(([name, each], index) => [name, each as LimitsCase, index] as const))(
  '%s',
  async (_name, { config, steps, expect: expected }, index) => {
    const file = join(folder, `${index}.db`);
    await writeMigratedSqlite(file);
    const limiters = await openLimiters({ file }, { limits: limitsOf(config) });
    try {
      const answers: unknown[] = [];
      for (const step of steps) answers.push(await take(limiters, step));

      expect(answers).toEqual(expected);
    } finally {
      await limiters.database.close();
    }
  },
);

function limitsOf({ cooldownSeconds, cooldownByTool, hourlyCap, breaker, thermal }: LimitsCase['config']): Limits {
  const cooldown = { seconds: cooldownSeconds ?? 0, byTool: cooldownByTool ?? {} };
  return Limits.parse({
    cooldown: cooldownSeconds === undefined && cooldownByTool === undefined ? null : cooldown,
    hourlyCap: hourlyCap ?? null,
    breaker: breaker ?? null,
    thermal: thermal ?? null,
  });
}

const ORDER = { by: 'ada', reason: 'no reason given', now: isoOf(0) };
const PAUSE = { by: 'ada', reason: 'no reason given', time: isoOf(0) };

async function take({ ask, settle, operate, pauses }: TestLimiters, step: Step): Promise<unknown> {
  const { at: atMs } = step;
  switch (step.op) {
    case 'acquire': {
      const { answer, alerts } = await ask({ tool: step.tool, lease: step.lease, atMs });
      return alerts.length === 0 ? answer : { ...answer, alerts };
    }
    case 'settle':
      return { alerts: await settle({ lease: step.lease, outcome: step.outcome, atMs }) };
    case 'reset':
      await operate.resetLimits({ ...ORDER, tool: step.tool });
      return { alerts: [] };
    case 'pause':
      await pauses.pause(toPauseTarget(step), { ...PAUSE, time: isoOf(atMs) });
      return { alerts: [] };
    case 'resume':
      await pauses.resume(toPauseTarget(step), PAUSE);
      return { alerts: [] };
    default:
      throw new Error(`The vectors know no such op: ${JSON.stringify(step)}`);
  }
}
