import { mkdtemp, rm } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { checkPendingRetries, listLinkedPhones, checkSlack } from '../../../src/cli/setup/doctor-channels.ts';
import { readConfig } from '../../../src/config/config.ts';
import { openStore, type Store } from '../../../src/store/open.ts';
import { startFakeSlack, type FakeSlack } from '../../support/fake-slack.ts';
import { aNotice, note } from '../../support/notifications.ts';

const CHANGER = { by: 'gus', time: '2026-01-01T00:00:00.000Z' };

let slack: FakeSlack;
let folder: string;
let store: Store;
beforeAll(async () => {
  slack = await startFakeSlack({ 'ana@example.org': 'UANA' });
  folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-doctor-'));
  store = await openStore({ file: path.join(folder, 'mandate.db') });
  await store.migrate();
  for (const id of ['ana', 'eve'])
    await store.principals.add({ id, kind: 'person', groups: [], email: `${id}@example.org` }, CHANGER);
});
afterAll(async () => {
  await store.close();
  await slack.close();
  await rm(folder, { recursive: true, force: true });
});

const config = (env: Record<string, string> = {}) => readConfig({ MANDATE_DATA: folder, ...env });

it('names the Slack workspace, and the people it finds there', async () => {
  expect(await checkSlack(config(slack.env))).toMatchObject({
    status: 'warn',
    detail: 'workspace Acme; found ana; no account for eve',
  });
  expect(await checkSlack(config())).toMatchObject({ status: 'ok', detail: expect.stringContaining('not configured') });
});

it('says why Slack refuses the token', async () => {
  slack.removeApp();

  expect(await checkSlack(config(slack.env))).toMatchObject({
    status: 'fail',
    detail: 'Slack refused auth.test: account_inactive.',
  });
  slack.addApp();
});

it('lists linked phones', async () => {
  expect((await listLinkedPhones(config())).detail).toContain('no phones are linked');
  const address = 'https://ntfy.example/mdt-1?answers=answers-1';
  await store.addresses.setForActivePerson(
    { channel: 'ntfy', person: 'ana', address, mayDecideIrreversible: false },
    CHANGER,
  );

  expect(await listLinkedPhones(config())).toMatchObject({ status: 'ok', detail: 'ana via ntfy.example' });
});

it('says which channel does not deliver, and why', async () => {
  expect(await checkPendingRetries(config())).toMatchObject({ status: 'ok' });
  const [id = ''] = await note(store, aNotice());
  const { notification } = (await store.notifications.getNotificationWithSimilar(id))!;
  const pending = [{ channel: 'ops', attempts: 1, error: 'Channel ops answered 500.', nextAttemptAt: CHANGER.time }];
  await store.notifications.saveProgress(notification, { over: [], pending, facts: [] });

  expect(await checkPendingRetries(config())).toMatchObject({
    status: 'warn',
    detail: '1 failed delivery will be retried: ops: Channel ops answered 500.',
  });
});
