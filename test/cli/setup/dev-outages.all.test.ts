import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, readdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client, Connection } from '@temporalio/client';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';
import type { Diagnosis } from '../../../src/cli/setup/diagnosis.ts';
import { createMandate } from '../../../src/client.ts';
import { until } from '../../support/until.ts';
import { built, temporalSettings } from '../support/built.ts';
import { openCli, type Cli, type Running } from '../support/mandate-cli.ts';
import { startProcess } from '../support/running.ts';

const other = createServer((socket) => socket.end());
// Another program listens here.
let address: string;
let cli: Cli;
let dev: Running | undefined;
beforeAll(async () => {
  await once(other.listen(0, '127.0.0.1'), 'listening');
  address = `127.0.0.1:${(other.address() as AddressInfo).port}`;
});
afterAll(() => void other.close());
beforeEach(async () => void (cli = await openCli()));
afterEach(async () => {
  dev?.kill('SIGTERM');
  await dev?.ended();
  await cli.remove();
});

function signalTemporal(signal: NodeJS.Signals): void {
  const line = execFileSync('ps', ['-A', '-ww', '-o', 'pid=,args='], { encoding: 'utf8' })
    .split('\n')
    .find((each) => each.includes(join(cli.folder, 'temporal.db')) && !each.includes('/bin/sh'));
  process.kill(Number.parseInt(line ?? '', 10), signal);
}

/** Opens a request that belongs to no run and no agent. */
async function ask({ output }: Running): Promise<string> {
  const connection = await Connection.connect({ address: (JSON.parse(output.stdout) as { address: string }).address });
  try {
    const action = { kind: 'refund', target: {}, payload: {} };
    const request = { title: 'Refund', requester: 'shop', approvers: [{ id: 'ana' }], action };
    const { requestId } = await createMandate(new Client({ connection })).ask(request);
    await until('the request', async () => (await cli.json<unknown[]>(['inbox'])).length > 0);
    return requestId;
  } finally {
    await connection.close();
  }
}

/** Copies the program with the dependencies of an installation, which lacks Temporal's interceptors. */
async function installWithoutInterceptors(): Promise<string> {
  const [from, to] = [dirname(dirname(await built())), join(cli.folder, 'package')];
  for (const name of ['bin', 'dist', 'package.json']) cpSync(join(from, name), join(to, name), { recursive: true });
  for (const folder of ['node_modules', 'node_modules/@temporalio']) {
    mkdirSync(join(to, folder));
    for (const name of readdirSync(join(from, folder)))
      if (name !== '@temporalio' && name !== 'interceptors-opentelemetry')
        symlinkSync(join(from, folder, name), join(to, folder, name));
  }
  return join(to, 'bin', 'mandate.js');
}

it('restarts its Temporal server, and exits if the server no longer starts', async () => {
  dev = cli.start(['dev', '--json']);
  await dev.sees(/Ready\./);
  const requestId = await ask(dev);

  signalTemporal('SIGSTOP');
  const { exitCode, stdout } = await cli.run(['status', '--json']);
  expect([exitCode, JSON.parse(stdout)]).toMatchObject([1, { outages: [{ check: 'temporal' }] }]);

  signalTemporal('SIGKILL');
  await dev.sees(/The Temporal server is running again/);
  expect(await cli.json(['approve', requestId, '--as', 'ana'])).toMatchObject({ status: 'approved' });

  const file = join(cli.folder, 'temporal.db');
  renameSync(file, `${file}.moved`);
  mkdirSync(file);
  signalTemporal('SIGKILL');
  expect(await dev.ended()).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('exited during startup') });
});

it('stays beyond its idle time while a request waits', async () => {
  dev = cli.start(['dev', '--json']);
  await dev.sees(/Ready\./);
  const requestId = await ask(dev);
  dev.kill('SIGTERM');
  await dev.ended();

  dev = cli.start(['dev', '--idle-timeout', '1s']);
  await dev.sees(/Ready\./);
  // No condition shows that something did not happen.
  await sleep(3_000);
  expect(dev.output.stderr).not.toContain('Waiting for running actions');

  await cli.run(['reject', requestId, '--as', 'ana', '--reason', 'no']);
  expect(await dev.ended()).toMatchObject({ exitCode: 0 });
});

it("starts with another program's telemetry variables, and warns of them", async () => {
  const program = await installWithoutInterceptors();
  writeFileSync(join(cli.folder, 'mandate.yaml'), 'alerts: [log]\nhardening: { hourlyCap: 5 }');
  const env = {
    PATH: process.env['PATH'],
    HOME: cli.folder,
    MANDATE_DATA: cli.folder,
    ...temporalSettings(),
    OTEL_EXPORTER_OTLP_ENDPOINT: `http://${address}`,
    OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json',
    OTEL_TRACES_EXPORTER: 'console',
    MANDATE_CONFIG: join(cli.folder, 'mandate.yaml'),
  };
  dev = startProcess(program, ['dev'], env, cli.folder);
  await dev.sees(/Ready\.|^mandate: /m);
  expect(dev.output.stderr).toMatch(/^Tracing is off:.*npm install @temporalio\/interceptors[^]*Ready\./);
  // This shell has no MANDATE_CONFIG.
  expect((await cli.run(['limits'])).stdout).toMatch(/hourly_cap .* 0 of 5 actions/);

  const { stdout } = await startProcess(program, ['doctor', '--json'], env, cli.folder).ended();
  const findings = JSON.parse(stdout) as Diagnosis[];
  expect(findings.find(({ check }) => check === 'traces')).toMatchObject({ status: 'warn' });
  expect(findings.find(({ check }) => check === 'server')).toMatchObject({ status: 'ok' });
});

it('shows a failed start in the background, until a start succeeds', async () => {
  const checkStart = async (): Promise<Diagnosis | undefined> =>
    (await cli.json<Diagnosis[]>(['doctor'])).find(({ check }) => check === 'start');
  const cause = expect.stringContaining('MANDATE_HEALTH');

  const failed = await cli.run(['dev', '--detach'], { env: { MANDATE_HEALTH: address } });
  expect(failed).toMatchObject({ exitCode: 1, stderr: cause });
  expect(await checkStart()).toMatchObject({ status: 'fail', detail: cause });
  expect(await cli.run(['status'])).toMatchObject({ exitCode: 1, stdout: cause });

  expect(await cli.run(['dev', '--idle-timeout', '1s'])).toMatchObject({ exitCode: 0 });
  expect(await checkStart()).toBeUndefined();
  expect(await cli.run(['status'])).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('not running') });
});
