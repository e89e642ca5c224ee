import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { Client, Connection } from '@temporalio/client';
import { execa } from 'execa';
import { expect, inject, it, onTestFinished } from 'vitest';
import { findFreePorts } from '../../src/dev/temporal-server.ts';
import { openCli } from '../cli/support/mandate-cli.ts';
import { aRequest } from '../support/ask.ts';
import { startClosingServer } from '../support/closing-server.ts';
import { describeOnPostgresql } from '../support/databases.ts';
import { aDispatch, becomes, dispatchApproved } from '../support/dispatches.ts';
import { findPrometheus, startPrometheus } from '../support/prometheus.ts';
import { startReceiver } from '../support/receiver.ts';
import { until } from '../support/until.ts';

const fileOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
const ALERTS = fileOf('../../deploy/alerts.yaml');
const NAMESPACE = 'monitoring';

it('fires each alert at its time, by promtool', async () => {
  const { exitCode, all } = await execa(await findPrometheus('promtool'), ['test', 'rules', fileOf('alerts.yaml')], {
    reject: false,
    all: true,
  });

  const names = async (file: string, pattern: RegExp) => new Set((await readFile(file, 'utf8')).match(pattern));
  const alerts = await names(ALERTS, /(?<=alert: )\w+/g);
  expect({ exitCode, all }).toMatchObject({ exitCode: 0 });
  expect(await names(fileOf('alerts.yaml'), /(?<=- alertname: )\w+/g)).toEqual(alerts);
  expect(await names(fileOf('../../docs/operations/monitoring.md'), /(?<=`)Mandate[A-Z]\w+/g)).toEqual(alerts);
});

describeOnPostgresql('a process for each role', (fresh) => {
  it('is read by Prometheus, with every metric of the alerts, the dashboard and the manual', async () => {
    const { location } = await fresh();
    const [receiver, mailbox] = [await startReceiver(), await startClosingServer()];
    const address = inject('temporalAddress');
    const cli = await openCli({
      TEMPORAL_ADDRESS: address,
      TEMPORAL_NAMESPACE: NAMESPACE,
      DATABASE_URL: 'url' in location ? location.url : '',
      MANDATE_TRUST_NAMESPACE: 'yes',
    });
    const settings = {
      worker: {},
      executor: { ...receiver.env, MANDATE_DRAFT_KEYS: `test:${'ab'.repeat(32)}` },
      agents: {},
      mail: {
        MANDATE_IMAP_URL: `imap://mandate:secret@${mailbox.address}`,
        MANDATE_MAIL_AUTHSERV_ID: 'mx.example.org',
        MANDATE_MAIL_SECRET: 'ab'.repeat(32),
      },
      page: {},
    };
    const addresses = (await findFreePorts(10)).map((port) => `127.0.0.1:${port}`);
    const processes = Object.entries(settings).map(([role, env], index) => {
      const [metrics = '', health = ''] = addresses.slice(index * 2);
      const args = role === 'page' ? ['serve', '--listen', health] : ['worker', '--roles', role];
      const running = cli.start(args, { ...env, MANDATE_METRICS: metrics, MANDATE_HEALTH: health });
      return { role, metrics, health, running };
    });
    const prometheus = await startPrometheus(
      processes.map(({ metrics }) => metrics),
      ALERTS,
    );
    const connection = await Connection.connect({ address });
    onTestFinished(async () => {
      for (const { running } of processes) running.kill('SIGKILL');
      await Promise.all([prometheus.stop(), connection.close(), receiver.close(), mailbox.close(), cli.remove()]);
    });
    const shows = (query: string) => until(query, async () => (await prometheus.query(query)).length > 0);
    const client = new Client({ connection, namespace: NAMESPACE });

    for (const { role, health, running } of processes) {
      if (role !== 'page') await running.sees(/Worker ready: running/);
      await shows(`mandate_ready{role="${role}"} == 1`);
      await until(`${role} to be ready`, async () => (await cli.run(['health', health])).exitCode === 0);
      expect((await fetch(`http://${health}/live`)).status).toBe(200);
    }
    await becomes(await dispatchApproved(client, aDispatch(`${receiver.url}/ok`)), 'completed');
    await becomes(await dispatchApproved(client, aDispatch(`${receiver.url}/cut`)), 'needs_reconciliation');
    const args = [aRequest({ priority: 'P0' })];
    await client.workflow.start('approval', { taskQueue: 'mandate', workflowId: `approval/${'a'.repeat(24)}`, args });
    await shows('mandate_effects_total{kind="webhook",result="completed"} == 1');
    await shows('mandate_effect_seconds_bucket{kind="webhook",le="+Inf"} == 1');
    await shows('mandate_effects_unknown == 1');
    await shows('mandate_approvals_unused == 0');
    await shows('mandate_requests_open{priority="P0"} == 1');
    await shows('mandate_http_requests_total{route="/ready",status="200"}');

    const dashboard = await readFile(fileOf('../../deploy/dashboard.json'), 'utf8');
    const texts = [
      dashboard,
      await readFile(ALERTS, 'utf8'),
      await readFile(fileOf('../../docs/operations/monitoring.md'), 'utf8'),
    ];
    for (const name of new Set(texts.join().match(/\b(?:mandate|temporal)_[a-z_]+/g)))
      await shows(`{__name__=~"${name}(_count)?"}`);
    const { panels } = JSON.parse(dashboard) as { panels: { targets: { expr: string }[] }[] };
    for (const { expr } of panels.flatMap(({ targets }) => targets))
      await prometheus.query(expr.replaceAll('$__rate_interval', '1m'));

    const [worker, executor, , , page] = processes;
    for (const setting of ['MANDATE_METRICS', 'MANDATE_HEALTH']) {
      const second = await cli.run(['worker', '--roles', 'agents'], { env: { [setting]: worker?.metrics ?? '' } });
      expect(second.exitCode).not.toBe(0);
      expect(second.stderr).toContain(`${setting}=${worker?.metrics} cannot be used: the port is already in use`);
    }

    expect(await cli.run(['serve', '--listen', page?.health ?? ''])).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('the port is already in use'),
    });

    for (const each of [executor, page]) {
      each?.running.kill('SIGTERM');
      expect(await each?.running.ended()).toMatchObject({ exitCode: 0 });
    }
    await shows('ALERTS{alertname="MandateProcessDown"}');
    await shows('mandate_executors_alive == 0');
    expect(await cli.run(['health', executor?.health ?? ''])).toMatchObject({ exitCode: 1 });
  });
});
