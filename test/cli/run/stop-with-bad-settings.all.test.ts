import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createPersonalToken } from '../../../src/activities/approval/decision-proof.ts';
import { createMandate } from '../../../src/client.ts';
import { openStore } from '../../../src/store/open.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { until } from '../../support/until.ts';
import { openCli, type Cli } from '../support/mandate-cli.ts';

const BY = { by: 'root', time: new Date().toISOString() };
const TOKENS = { olga: createPersonalToken(), ana: createPersonalToken(), ben: createPersonalToken() };
const WITHOUT_FILE = { MANDATE_CONFIG: '' };

let mandate: Mandate;
let cli: Cli;
let configFile: string;
beforeAll(async () => {
  cli = await openCli();
  configFile = join(cli.folder, 'mandate.yaml');
  writeFileSync(configFile, 'operators: [{ id: olga }]');
  const env = { MANDATE_TRUST_NAMESPACE: 'no', MANDATE_CONFIG: configFile };
  mandate = await startMandate({ roles: ['worker'], env });
  const expiresAt = new Date(Date.now() + 3_600_000).toISOString();
  for (const [principal, { id, publicKey }] of Object.entries(TOKENS)) {
    await mandate.store.principals.add({ id: principal, kind: 'person', groups: [], email: null }, BY);
    await mandate.store.tokens.issueToActivePerson({ id, principal, label: '', publicKey, expiresAt }, BY);
  }
  const client = createMandate(mandate.client, { token: TOKENS.olga.token });
  for (const runId of ['to-cancel', 'to-revoke']) {
    await client.start(aRunRequest([aGate()]), { runId });
    await until('the run', () => mandate.store.runs.has(runId));
  }
  await client.schedules.set(aRunRequest([aGate()]), { name: 'yearly', cron: '@yearly' });
  await run('keys create bot');
  writeFileSync(configFile, 'operatrs: [{ id: olga }]');
});
afterAll(async () => {
  await cli.remove();
  await mandate.stop();
});

function run(command: string, changes: Record<string, string> = {}): ReturnType<Cli['run']> {
  const env = {
    TEMPORAL_ADDRESS: mandate.address,
    TEMPORAL_NAMESPACE: mandate.namespace,
    MANDATE_DATA: mandate.folder,
    MANDATE_CONFIG: configFile,
    MANDATE_TOKEN: TOKENS.olga.token,
    ...changes,
  };
  return cli.run(command.replace('TOKEN', TOKENS.ben.id.slice(0, 8)).split(' '), { env });
}

it.each([
  ['without a token', ''],
  ['of someone who is not an operator', TOKENS.ana.token],
])('refuses a stop %s', async (_, token) => {
  expect(await run('stop-all', { MANDATE_TOKEN: token, MANDATE_TRUST_NAMESPACE: 'yes' })).toMatchObject({
    exitCode: 3,
  });
  expect(await mandate.store.globalStops.getGlobalStop()).toBeUndefined();
});

it.each([
  ['refund', 'refund'],
  ['webhooks', 'webhooks'],
  ['mcp__shop__send', 'tool:shop/send'],
])('pauses %s without knowing the kinds, and resumes it after the repair', async (name, tool) => {
  await run(`pause --tool ${name}`);
  expect(await mandate.store.pauses.list()).toMatchObject([{ scope: 'tool', tool }]);

  await run(`resume --tool ${name}`, WITHOUT_FILE);
  expect(await mandate.store.pauses.list()).toEqual([]);
});

it.each([
  'pause to-cancel',
  'cancel to-cancel',
  'revoke to-revoke',
  'pause --agent packer',
  'limits pause --tool webhook',
  'executor stop',
  'agents revoke packer --reason incident',
  'keys revoke bot',
  'tokens revoke TOKEN',
  'people disable ben',
  'schedule pause yearly',
  'schedule delete yearly',
  'dev --stop',
])('runs "%s" with one warning, and names the installation', async (command) => {
  const { exitCode, stderr } = await run(command);

  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: expect.stringContaining(mandate.folder) });
  expect(stderr.match(/operatrs/g)).toHaveLength(1);
});

it.each(['take-back missing', 'standing withdraw missing --reason over'])(
  'answers "%s" as it does with valid settings',
  async (command) => {
    const usual = await run(command, WITHOUT_FILE);

    expect(await run(command)).toEqual({ ...usual, stderr: expect.stringContaining(usual.stderr) });
  },
);

it('stops everything despite an invalid file and an unknown variable', async () => {
  const { stdout, stderr } = await run('stop-all --json', { MANDATE_COLOUR: 'blue' });

  expect(await mandate.store.globalStops.getGlobalStop()).toMatchObject({ by: 'olga' });
  expect(JSON.parse(stdout)).toMatchObject({ outcome: 'accepted' });
  expect(stderr).toMatch(/MANDATE_COLOUR.*operatrs/s);
});

it.each([
  'start-again',
  'resume --agent packer',
  'limits reset',
  'executor start',
  'agents reinstate packer --reason over',
  'people enable ben',
  'schedule resume yearly',
])('still refuses "%s"', async (command) => {
  expect((await run(command)).stderr).toMatch(/^mandate: .*operatrs/);
});

async function openStoppedInstallation() {
  const local = await openCli({ MANDATE_CONFIG: configFile });
  const store = await openStore({ file: join(local.folder, 'mandate.db') });
  onTestFinished(() => store.close().then(() => local.remove()));
  await store.migrate();
  return { local, store };
}

it('refuses a stop if only the invalid file says who the operators are', async () => {
  const { local, store } = await openStoppedInstallation();

  expect((await local.run(['stop-all'])).stderr).toContain("Can't check that you're an operator");
  expect(await store.globalStops.getGlobalStop()).toBeUndefined();
});

it('never starts workers without their configuration', async () => {
  const { local, store } = await openStoppedInstallation();
  const operators = [{ id: 'olga' }];
  await store.accessSettings.save({ trustNamespace: true, operators });
  writeFileSync(join(local.folder, 'temporal.db'), '');

  expect((await local.run(['cancel', 'to-cancel', '--as', 'olga'])).stderr).toContain(
    "can't start with invalid settings",
  );
  expect(await store.accessSettings.get()).toMatchObject({ operators });
  expect(existsSync(join(local.folder, 'draft-key.json'))).toBe(false);
});
