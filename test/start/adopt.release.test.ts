// Temporal never migrates temporal.db, so this shows whether today's pin can still use a file from an earlier one.
import { existsSync } from 'node:fs';
import { copyFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { MIGRATIONS } from '../../src/store/database/migrations.ts';
import { openDatabase } from '../../src/store/open.ts';
import { listMigrations } from '../../src/store/database/migrate.ts';
import { findFreePorts } from '../../src/dev/temporal-server.ts';
import { built } from '../cli/support/built.ts';
import { startProcess } from '../cli/support/running.ts';
import { until } from '../support/until.ts';
import { installRelease } from './support/earlier-release.ts';
import { buildPinnedTemporal } from './support/pinned-temporal.ts';
import { createRefundAgent, REFUND_PROGRAM } from './support/refund-agent.ts';

// The first release with each pin of Temporal. They run live, because a recorded request would expire.
const RELEASES = [{ version: '0.5.0', commit: '0375367667db705e618d627f2af18caff7fd781b' }];

const RULES = 'version: 2\nextends: built-in\nask: [{ tool: refund, approvers: [ada] }]\n';
// The first run compiles Temporal.
const TIMEOUT_MS = 2_400_000;

it.each(RELEASES)(
  'adopts a folder of $version, and pays its waiting request once',
  { timeout: TIMEOUT_MS },
  async ({ commit }) => {
    const releaseFolder = await createFolder();
    const release = await installRelease(commit, releaseFolder);
    // There, the agent imports that release's library. Today's would refuse the old server.
    const oldAgent = path.join(releaseFolder, 'refund.mjs');
    await copyFile(REFUND_PROGRAM, oldAgent);
    const home = await createFolder();
    const old = useProgram(release.mandate, home, { TEMPORAL_CLI_PATH: release.temporal });
    const dev = old.start('dev');
    await dev.sees(/Ready/);
    await writeFile(path.join(home, 'mandate.rules.yaml'), RULES);
    await old.json('people add ada');
    const { token } = await old.json<{ token: string }>('tokens create ada');
    const { key, url: devUrl } = await old.json<{ key: string; url: string }>('keys create support');
    const connectAgent = (url: string, program?: string) =>
      createRefundAgent(home, { MANDATE_URL: url, MANDATE_AGENT_KEY: key }, program);
    expect(await connectAgent(devUrl, oldAgent).refund('A-1', 249, { waitSeconds: 1 })).toMatchObject({
      status: 'waiting',
    });
    const { requestId } = await until('the request', async () => (await old.json<{ requestId: string }[]>('inbox'))[0]);
    dev.kill('SIGTERM');
    await dev.ended();
    const releasedMigrations = await readMigrations(path.join(home, 'data'));

    const current = useProgram(await built(), home, {
      TEMPORAL_CLI_PATH: await buildPinnedTemporal(),
      MANDATE_TOKEN: token,
    });
    const address = `127.0.0.1:${(await findFreePorts(1))[0]}`;
    await current.start(`start --adopt --url http://${address} --listen ${address}`).sees(/Ready/);

    const backup = path.join(home, 'data', 'upgrade-backup', 'data');
    const hasMigrated = releasedMigrations.length < Object.keys(MIGRATIONS).length;
    expect(existsSync(path.join(backup, 'temporal.db'))).toBe(hasMigrated);
    const savedMigrations = existsSync(backup) ? await readMigrations(backup) : [];
    expect(savedMigrations).toEqual(hasMigrated ? releasedMigrations : []);

    const agent = connectAgent(`http://${address}`);
    await current.json(`approve ${requestId}`);
    expect(agent.listPaid()).toEqual([]);
    expect(await agent.refund('A-1', 249)).toEqual({ paid: 249 });
    expect(await agent.refund('A-1', 249)).toEqual({ paid: 249 });
    expect(agent.listPaid()).toEqual(['A-1 249']);
    expect(await current.json('ledger verify')).toMatchObject({ ok: true });
  },
);

async function createFolder(): Promise<string> {
  const folder = await mkdtemp(path.join(tmpdir(), 'mandate-adopt-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  return folder;
}

function useProgram(program: string, home: string, settings: Record<string, string>) {
  const env = { PATH: process.env['PATH'], HOME: home, MANDATE_DATA: path.join(home, 'data'), ...settings };
  const start = (command: string) => {
    const running = startProcess(program, command.split(' '), env, home);
    onTestFinished(async () => {
      running.kill('SIGTERM');
      await running.ended();
    });
    return running;
  };
  const json = async <T>(command: string): Promise<T> => {
    const { exitCode, stdout, stderr } = await start(`${command} --json`).ended();
    if (exitCode !== 0) throw new Error(`mandate ${command} exited with ${exitCode}:\n${stdout}\n${stderr}`);
    return JSON.parse(stdout);
  };
  return { start, json };
}

async function readMigrations(folder: string): Promise<readonly string[]> {
  const database = await openDatabase({ file: path.join(folder, 'mandate.db') });
  try {
    return await database.read(listMigrations);
  } finally {
    await database.close();
  }
}
