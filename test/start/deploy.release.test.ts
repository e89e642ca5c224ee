// Follows docs/operations/deploy.md with one server, so each test continues where the previous one ended.
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { Connection } from '@temporalio/client';
import { NativeConnection, Worker } from '@temporalio/worker';
import { chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it, onTestFinished } from 'vitest';
import { findFreePorts } from '../../src/dev/temporal-server.ts';
import { reportNotRun } from '../support/not-run.ts';
import { DESK } from '../support/page-browser.ts';
import { startProductionServer, type ProductionServer } from '../support/production-server.ts';
import { AGENTS_PATH } from '../support/recorded/workflow-agents.ts';
import { databaseUrl, dropDatabase, onPostgresql, TEST_DATABASE_URL } from '../support/reused-databases.ts';
import { until, within } from '../support/until.ts';
import { quoteGuide } from './support/deploy-guide.ts';
import { NGINX, startNginx, type Nginx } from './support/nginx.ts';
import { createRefundAgent, type RefundAgent } from './support/refund-agent.ts';
import { createServiceAccount, type ServiceAccount } from './support/service-account.ts';
import type { Service } from './support/service.ts';

const SIGN_IN_LINK = /https:\S+\/sign-in#\S+/;
const ACTIVITY_QUEUE = 2;
// The first run compiles Temporal.
const SETUP_MS = 2_400_000;

if (NGINX === undefined) reportNotRun('the tests of the deployment guide, which need nginx: .ci/install nginx');

let account: ServiceAccount;
let nginx: Nginx;
let page: Page;
let startCommand: string;
let server: Service;
let agent: RefundAgent;

const inHome = (name: string): string => path.join(account.home, name);

describe.skipIf(NGINX === undefined || inject('chromium') === '')('a team server behind nginx', () => {
  beforeAll(async () => {
    account = await createServiceAccount();
    const [publicPort = 0, port] = await findFreePorts(2);
    nginx = await startNginx(account.home, publicPort, `127.0.0.1:${port}`);
    startCommand = `mandate start --url ${nginx.url} --operator ada --listen 127.0.0.1:${port}`;
    const browser = await chromium.launch({ executablePath: inject('headlessShell'), args: ['--no-sandbox'] });
    page = await browser.newPage({ ...DESK, ignoreHTTPSErrors: true });
    page.setDefaultTimeout(60_000);
    return () => browser.close();
  }, SETUP_MS);
  afterAll(async () => {
    await nginx?.stop();
    await account?.remove();
  });

  it('gets from an empty folder to one approved payment, although it is killed while the request waits', async () => {
    server = await account.start(startCommand);
    expect((await stat(inHome('data/mandate.db'))).uid).not.toBe(0);
    expect(server.log).toMatch(SIGN_IN_LINK);
    await page.goto(SIGN_IN_LINK.exec(server.log)?.[0] ?? '');
    await page.getByRole('button', { name: 'Sign in' }).click();
    account.env['MANDATE_TOKEN'] = await page.getByLabel('Your personal token').inputValue();

    await writeFile(inHome('mandate.rules.yaml'), quoteGuide('# mandate.rules.yaml'));
    const printed = await account.run(quoteGuide('mandate keys create'));
    const variables = Object.fromEntries(Array.from(printed.matchAll(/(MANDATE_\w+)=(\S+)/g), (each) => each.slice(1)));
    expect(variables).toMatchObject({ MANDATE_URL: nginx.url });
    agent = createRefundAgent(account.home, { ...variables, NODE_EXTRA_CA_CERTS: nginx.certificate });

    // Once the stream is open, only an event that passes nginx can make the request appear.
    await Promise.all([page.waitForResponse('**/events'), page.goto(`${nginx.url}/inbox`)]);
    const refund = agent.refund('A-1', 249);
    await page.getByRole('link', { name: /A-1/ }).waitFor();

    await server.stop('SIGKILL');
    server = await account.start(startCommand);
    expect(server.log).not.toMatch(SIGN_IN_LINK);
    expect(agent.listPaid()).toEqual([]);

    await approveInBrowser(/A-1/);
    expect(await within('the refund', refund)).toEqual({ paid: 249 });
    expect(await agent.refund('A-1', 249)).toEqual({ paid: 249 });
    expect(agent.listPaid()).toEqual(['A-1 249']);
  });

  describe.skipIf(!inject('postgresqlTemplate'))('after the move to PostgreSQL and an external Temporal', () => {
    const database = `mandate_test_${randomBytes(6).toString('hex')}`;
    let temporal: ProductionServer;
    let ledger: string;
    let people: unknown;

    beforeAll(async () => {
      temporal = await startProductionServer();
      await onPostgresql(TEST_DATABASE_URL, `create database ${database} template template0`);
      await writeFile(inHome('data/mandate.yaml'), 'workflows: [{ name: closeItem, taskQueue: ops }]');
      await account.run('mandate people invite ben');
      people = await account.json('mandate people list');
      ledger = await account.run('mandate ledger export');

      await server.stop();
      await account.run('mandate backup ~/move');
      account.env['DATABASE_URL'] = databaseUrl(database);
      account.env['TEMPORAL_ADDRESS'] = temporal.address;
      account.env['TEMPORAL_NAMESPACE'] = temporal.namespace;
      await account.run('mandate restore ~/move');
      server = await account.start(startCommand);
      await account.run(quoteGuide('mandate restored --accept'));
      await account.run('rm data/mandate.db* data/temporal.db*');
    });
    afterAll(async () => {
      await server?.stop('SIGKILL');
      await temporal?.stop();
      await dropDatabase(database);
    });

    it('continues the same ledger', async () => {
      expect(ledger).toContain('A-1');
      expect((await account.run('mandate ledger export')).slice(0, ledger.length)).toBe(ledger);
      expect(await account.json('mandate ledger verify')).toMatchObject({ ok: true });
    });

    it('keeps its people and their tokens, and prints no new link', async () => {
      expect(await account.json('mandate people list')).toEqual(people);
      expect(await readInboxStatus(account.env['MANDATE_TOKEN'])).toBe(200);
      expect(server.log).not.toMatch(SIGN_IN_LINK);
    });

    it('answers a duplicate of the earlier call without paying again', async () => {
      expect(await agent.refund('A-1', 249, { waitSeconds: 1 })).toEqual({ paid: 249 });
      expect(agent.listPaid()).toEqual(['A-1 249']);
    });

    it('applies the same rules to the same agent key', async () => {
      expect(await within('the allowed refund', agent.refund('A-2', 100))).toEqual({ paid: 100 });
      const refund = agent.refund('A-3', 101);
      await until('the request', async () => (await account.run('mandate inbox --json')).includes('A-3'));
      await page.goto(`${nginx.url}/inbox`);
      await approveInBrowser(/A-3/);
      expect(await within('the approved refund', refund)).toEqual({ paid: 101 });
    });

    it("completes a workflow agent's run without an agents worker", async () => {
      const connection = await NativeConnection.connect({ address: temporal.address });
      onTestFinished(() => connection.close());
      const worker = await Worker.create({ connection, taskQueue: 'ops', workflowsPath: AGENTS_PATH });

      await startRun('by-workflow', { workflow: 'closeItem' });
      expect(await worker.runUntil(waitForReport('by-workflow'))).toMatchObject({
        status: 'completed',
        effects: [{ status: 'completed' }],
      });
    });

    it("leaves a command agent's program to a separate agents worker, which only runs it in isolation", async () => {
      const starts = inHome('starts.txt');
      const script = `echo started >> ${starts}; echo '{"type":"done"}'`;
      await startRun('by-command', { adapter: 'command', command: ['sh', '-c', script] });

      const connection = await Connection.connect({ address: temporal.address });
      onTestFinished(() => connection.close());
      const query = {
        namespace: temporal.namespace,
        taskQueue: { name: 'mandate-agents' },
        taskQueueType: ACTIVITY_QUEUE,
        reportStats: true,
      };
      const { pollers } = await until('a task that waits for an agents worker', async () => {
        const queue = await connection.workflowService.describeTaskQueue(query);
        return Number(queue.stats?.approximateBacklogCount) > 0 && queue;
      });
      expect(pollers).toEqual([]);
      expect(existsSync(starts)).toBe(false);

      const worker = await account.start('mandate worker --roles agents', /Worker ready: running agents/);
      onTestFinished(() => worker.stop());
      expect(await waitForReport('by-command')).toMatchObject({
        status: 'failed',
        stages: [{ error: expect.stringContaining("could read the server's keys") }],
      });
      expect(existsSync(starts)).toBe(false);

      await startRun('in-sandbox', { adapter: 'command', command: ['echo', '{"type":"done"}'], sandbox: true });
      expect(await waitForReport('in-sandbox')).toMatchObject({ status: 'completed' });
    });

    it('lets an operator without a token recover their access', async () => {
      const { token } = await account.json<{ token: string }>(
        'env -u MANDATE_TOKEN mandate tokens create ada --recover',
      );
      expect(await readInboxStatus(token)).toBe(200);
    });

    it.each([
      { missing: ['DATABASE_URL'] },
      { missing: ['TEMPORAL_ADDRESS', 'TEMPORAL_NAMESPACE'] },
      { missing: ['DATABASE_URL', 'TEMPORAL_ADDRESS', 'TEMPORAL_NAMESPACE'] },
    ])('refuses to start again without $missing', async ({ missing }) => {
      await server.stop();
      const start = account.start(`env -u ${missing.join(' -u ')} ${startCommand}`);
      await expect(start).rejects.toThrow(new RegExp(`exited with [12]:.*${missing[0]}`, 's'));
      expect(await account.run('ls data')).not.toMatch(/(mandate|temporal)\.db/);
    });
  });
});

async function approveInBrowser(title: RegExp): Promise<void> {
  await page.getByRole('link', { name: title }).click();
  await page.waitForURL('**/requests/**');
  await page.getByRole('button', { name: /^Approve/ }).click();
  await page.getByText('You approved').waitFor();
}

async function readInboxStatus(token: string | undefined): Promise<number> {
  const proof = await account.run(`MANDATE_TOKEN=${token} mandate prove access`);
  const headers = { Authorization: `Bearer ${proof}`, Cookie: '' };
  return (await page.request.get(`${nginx.url}/api/requests`, { headers })).status();
}

async function startRun(id: string, how: object): Promise<void> {
  const stage = {
    kind: 'agent',
    name: 'close',
    agent: { id, objective: 'Close the item.', ...how },
    actions: [{ kind: 'ledger_done', approval: 'none' }],
  };
  await writeFile(inHome(`${id}.json`), JSON.stringify({ name: id, items: ['planned'], stages: [stage] }));
  await account.run(`mandate run ${id}.json --detach --run-id ${id}`);
}

async function waitForReport(id: string): Promise<unknown> {
  return JSON.parse(await within(`the end of ${id}`, account.run(`mandate run --resume ${id} --json | tail -n 1`)));
}
