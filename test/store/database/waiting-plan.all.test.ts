import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, it, onTestFinished, vi } from 'vitest';
import { readAppliedPlans } from '../../../src/activities/run/read-plans.ts';
import { readConfig } from '../../../src/config/config.ts';
import { loadConfiguredKinds } from '../../../src/config/kinds.ts';
import { readExactPlan } from '../../../src/contract/agent/exact-plan.ts';
import { PINS_FILE } from '../../../src/contract/dispatch/mcp-server.ts';
import { RunServerPool } from '../../../src/integrations/mcp/runs/servers.ts';
import { auditDatabase } from '../../../src/server/record/audit.ts';
import { describeHost } from '../../../src/worker/host.ts';
import { createOwnActionRules } from '../../../src/worker/roles/action-rules.ts';
import type { RoleOptions } from '../../../src/worker/roles/role-options.ts';
import { openPaymentRuns } from '../../activities/plan/payment-run.ts';
import { BANK_COMMAND, listBankCalls } from '../../integrations/mcp/runs/bank.ts';
import { describeOnSqlite } from '../../support/databases.ts';
import { BANK_PIN, BANK_RULES, BANK_SETTINGS } from './recorded-bank.ts';

type Fresh = Parameters<Parameters<typeof describeOnSqlite>[1]>[0];

const RECORDED_AT = {
  '9-plan': '2027-01-02T18:21:43Z',
  '10-replan': '2027-01-04T09:24:07Z',
  '10-mcp': '2027-01-04T09:24:23Z',
};

async function openRecorded(
  fresh: Fresh,
  format: keyof typeof RECORDED_AT,
  options: { rules?: string; kind?: object } = {},
) {
  // Temporal's clock can't be set back to before the plan's deadline, so these tests call the activities.
  vi.useFakeTimers({ toFake: ['Date'], now: new Date(RECORDED_AT[format]), shouldAdvanceTime: true });
  onTestFinished(() => void vi.useRealTimers());
  const { location } = await fresh({ isEmpty: true });
  const recorded = await readFile(new URL(`./format-${format}.db.gz`, import.meta.url));
  await writeFile((location as { file: string }).file, gunzipSync(recorded));
  return openPaymentRuns({ ...options, location });
}

// A workflow agent wrote this database under `PAYABLES_RULES`. Its run `paid` has paid invoice R-1, whose number is its
// key. The exact plan of the run `waiting` has three more invoices, for 600, 700 and 800, and waits for Lea.
describeOnSqlite('the runs of version 0.7.0', (fresh) => {
  it('carry out the ticked steps of a waiting exact plan', async () => {
    const { resume, bank, desk } = await openRecorded(fresh, '9-plan');
    const run = await resume('waiting');

    await run.vote('lea', { edits: { skip: [2] } });
    await run.apply();

    expect(bank.paid).toEqual([600, 800]);
    expect(await auditDatabase(desk.store)).toMatchObject({ ok: true });
  });

  it('keep a used key from running again', async () => {
    const { pay, bank } = await openRecorded(fresh, '9-plan');

    const repeat = await pay({ invoice: 'R-1', amount: 90 });
    await pay({ invoice: 'R-5', amount: 91 });

    expect(repeat.errorCause?.code).toBe('key_used');
    expect(bank.paid).toEqual([91]);
  });
});

// Plan 1 of the run `replanned` has paid 600, failed to pay 700 and never started on 800. Plan 2 lists 700, 800 and
// 900, and waits for Lea. The kind has no key, which would prevent a second payment by itself.
describeOnSqlite('the second plan of version 0.8.0', (fresh) => {
  async function openSecondPlan() {
    const runs = await openRecorded(fresh, '10-replan', { kind: { key: undefined } });
    return { ...runs, run: await runs.resume('replanned') };
  }

  it('runs its ticked steps once, and none of the first plan', async () => {
    const { run, bank, desk } = await openSecondPlan();

    await run.vote('lea', { edits: { skip: [2] } });
    await run.apply();
    await run.apply();

    expect(bank.paid).toEqual([700, 900]);
    expect(await auditDatabase(desk.store)).toMatchObject({ ok: true });
  });

  it('tells its approver what happened to the first plan', async () => {
    const { run } = await openSecondPlan();

    const list = readExactPlan((await run.readPlan()).action);

    expect(list?.number).toBe(2);
    expect(list?.before?.steps.map(({ outcome }) => outcome)).toEqual(['done', 'failed', 'not_started']);
  });

  it("keeps the first plan in the run's report", async () => {
    const { run, desk } = await openSecondPlan();

    await run.vote('lea');
    await run.apply();

    expect(await readAppliedPlans(run.runId, desk.store, Infinity)).toMatchObject([
      {
        number: 1,
        stop: { step: 2, cause: 'failed', reason: expect.stringContaining('The account is closed') },
        steps: [
          { status: 'done' },
          { status: 'failed', plannedAgainIn: 2 },
          { status: 'not_started', plannedAgainIn: 2 },
        ],
      },
      { number: 2, steps: [{ status: 'done' }, { status: 'done' }, { status: 'done' }] },
    ]);
  });
});

// With `bank/pay`, the run `tool-paid` has paid 600 to acme. The plan of the run `tool-waiting` lists 700 for globex
// and 800 for initech, and waits for Lea.
describeOnSqlite('the MCP steps of version 0.8.0', (fresh) => {
  async function openBank(pin = BANK_PIN) {
    const runs = await openRecorded(fresh, '10-mcp', { rules: BANK_RULES });
    const { desk } = runs;
    const { folder, store } = desk;
    const write = (name: string, value: object) => writeFile(join(folder, name), JSON.stringify(value));
    await write('tools.json', [{ name: 'pay', ...pin }]);
    await write(PINS_FILE, { 'bank/pay': pin });
    await write('mandate.yaml', { mcp: { bank: { command: BANK_COMMAND, ...BANK_SETTINGS } } });

    // A built-in rule denies every call to a server that runs in the data folder.
    const config = readConfig({ MANDATE_DATA: join(folder, 'data'), MANDATE_CONFIG: join(folder, 'mandate.yaml') });
    const host = describeHost(process.env, folder);
    await loadConfiguredKinds(config);
    const toolServers = new RunServerPool(config.mcpServers, {
      dataFolder: config.dataFolder,
      executorId: 'desk',
      maxSessions: 1,
      credentials: {},
      env: host.env,
    });
    onTestFinished(() => toolServers.stop());
    const actionRules = createOwnActionRules({ store, config, host } as RoleOptions);
    desk.configure({ actionRules, settings: { ...config, toolServers } });
    return { ...runs, listCalls: () => listBankCalls(folder) };
  }

  it('call their tool once each after the approval', async () => {
    const { resume, listCalls, desk } = await openBank();
    const run = await resume('tool-waiting');

    await run.vote('lea');
    await run.apply();
    await run.apply();

    expect(listCalls()).toEqual(['pay globex 700', 'pay initech 800']);
    expect(await auditDatabase(desk.store)).toMatchObject({ ok: true });
  });

  it("don't run if their tool has been pinned again", async () => {
    const { resume, listCalls, desk } = await openBank({ ...BANK_PIN, description: 'Pays a supplier, for a fee.' });
    const run = await resume('tool-waiting');

    await run.vote('lea');
    await run.apply();

    expect(listCalls()).toEqual([]);
    expect(await readAppliedPlans(run.runId, desk.store, Infinity)).toMatchObject([
      { stop: { step: 1, reason: expect.stringContaining('pinned again') } },
    ]);
  });

  it('stay done, and keep their key from running again', async () => {
    const { pay, approve, listCalls, desk } = await openBank();
    const action = { kind: 'bank/pay', target: {}, payload: { to: 'acme', amount: 600 } };

    const repeat = await pay({}, { action });
    await approve(await pay({}, { action: { ...action, payload: { to: 'acme', amount: 601 } } }), 'lea');

    expect(await readAppliedPlans('tool-paid', desk.store, Infinity)).toMatchObject([{ steps: [{ status: 'done' }] }]);
    expect(repeat.errorCause?.code).toBe('key_used');
    expect(listCalls()).toEqual(['pay acme 601']);
  });
});
