import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { until } from '../../support/until.ts';
import { Offboarding, payExpenses, revoke } from './offboarding.ts';

const world = new Offboarding();
const folder = mkdtempSync(join(tmpdir(), 'mandate-rules-'));
const file = join(folder, 'mandate.rules.yaml');
const repairRules = () => copyFileSync(new URL('fixtures/mandate.rules.yaml', import.meta.url), file);

beforeAll(async () => {
  repairRules();
  await world.open({ config: { rules: { kinds: ['delete_mailbox', 'pay_expenses'], file } } });
  await world.startWorker();
});
afterAll(async () => {
  await world.close();
  rmSync(folder, { recursive: true });
});

it('a run waits out a typo in the rules, and completes on one decision', async () => {
  const { run } = await world.plan([revoke('Slack'), payExpenses('C-1', 40)]);
  writeFileSync(file, 'version: 2\nalow: []');
  await run.decide('approve');
  await until('the step to wait', async () => (await run.entries('draft.deferred'))[0]);
  repairRules();
  (await run.next()).finish();

  expect(await run.result()).toMatchObject({ status: 'completed' });
  expect(await run.effects()).toHaveLength(2);
  expect(await run.entries('approval.requested')).toHaveLength(1);
  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
});

it('two runs that share a claim pay it once, and both complete without a warning', async () => {
  const first = await world.plan([payExpenses('C-2', 40)]);
  const second = await world.plan([payExpenses('C-2', 40), payExpenses('C-3', 50)]);
  for (const { run } of [first, second]) {
    await run.decide('approve');
    (await run.next()).finish();
  }

  const { status, warnings = [], plans } = await world.client.result(second.run.id);
  expect({ status, warnings }).toEqual({ status: 'completed', warnings: [] });
  expect(plans?.[0]?.steps).toMatchObject([{ status: 'not_run', cause: 'already_done' }, { status: 'done' }]);
  expect(await second.run.effects()).toEqual(['Pay expense claim C-3']);
  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
});

it('twenty runs whose claims overlap in both orders pay each once at the same time, and all complete', async () => {
  const claims = ['D-0', 'D-1', 'D-2', 'D-3', 'D-4'];
  const plans = [];
  for (let index = 0; index < 20; index += 1) {
    const own = [claims[index % 5]!, claims[(index + 1) % 5]!];
    const ordered = index % 2 === 0 ? own : own.toReversed();
    plans.push(await world.plan(ordered.map((claim) => payExpenses(claim, 10))));
  }

  const results = await Promise.all(
    plans.map(async ({ run }) => {
      await run.decide('approve');
      (await run.next()).finish();
      return run.result();
    }),
  );

  const effects = await Promise.all(plans.map(({ run }) => run.effects()));
  expect(results.filter(({ status, warnings = [] }) => status !== 'completed' || warnings.length > 0)).toEqual([]);
  expect(effects.flat().sort()).toEqual(claims.map((claim) => `Pay expense claim ${claim}`));
  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
});
