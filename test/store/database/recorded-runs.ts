import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { onTestFinished, vi } from 'vitest';
import { readConfig } from '../../../src/config/config.ts';
import { loadConfiguredKinds, loadConfiguredReads } from '../../../src/config/kinds.ts';
import { PINS_FILE } from '../../../src/contract/dispatch/mcp-server.ts';
import { RunServerPool } from '../../../src/integrations/mcp/runs/servers.ts';
import { describeHost } from '../../../src/worker/host.ts';
import { createOwnActionRules } from '../../../src/worker/roles/action-rules.ts';
import type { RoleOptions } from '../../../src/worker/roles/role-options.ts';
import { openPaymentRuns } from '../../activities/plan/payment-run.ts';
import { BANK_COMMAND, listBankCalls } from '../../integrations/mcp/runs/bank.ts';
import type { describeOnSqlite } from '../../support/databases.ts';
import {
  BALANCE_PIN,
  BANK_PIN,
  BANK_RULES,
  BANK_SETTINGS,
  JOB_PIN,
  JOB_RULES,
  JOB_SETTINGS,
  READING_BANK_SETTINGS,
} from './recorded-bank.ts';

type Fresh = Parameters<Parameters<typeof describeOnSqlite>[1]>[0];

const RECORDED_AT = {
  '9-plan': '2027-01-02T18:21:43Z',
  '10-replan': '2027-01-04T09:24:07Z',
  '10-mcp': '2027-01-04T09:24:23Z',
  '11-halfway': '2027-01-08T21:08:35Z',
  '11-runs': '2027-01-04T22:28:56Z',
  '12-job': '2027-01-09T14:51:40Z',
};

const BANKS = {
  '10-mcp': { pin: BANK_PIN, settings: BANK_SETTINGS, rules: BANK_RULES },
  '11-runs': { pin: BANK_PIN, settings: READING_BANK_SETTINGS, rules: BANK_RULES },
  '12-job': { pin: JOB_PIN, settings: JOB_SETTINGS, rules: JOB_RULES },
};

export async function openRecorded(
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

/** Also starts the bank that the recorded steps call. */
export async function openRecordedBank(fresh: Fresh, format: keyof typeof BANKS, pin: object = BANKS[format].pin) {
  const { settings, rules } = BANKS[format];
  const runs = await openRecorded(fresh, format, { rules });
  const { desk } = runs;
  const { folder, store } = desk;
  const write = (name: string, value: object) => writeFile(join(folder, name), JSON.stringify(value));
  await write('tools.json', [
    { name: 'pay', ...pin },
    { name: 'balance', ...BALANCE_PIN },
  ]);
  await write(PINS_FILE, { 'bank/pay': pin, 'bank/balance': BALANCE_PIN });
  await write('mandate.yaml', { mcp: { bank: { command: BANK_COMMAND, ...settings } } });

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
  const readDeps = {
    store,
    actionRules,
    servers: toolServers,
    readTools: await loadConfiguredReads(config.mcpServers),
  };
  return { ...runs, readDeps, listCalls: () => listBankCalls(folder) };
}
