import { mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { createWebhookChannel } from '../../src/notifications/webhook-channel.ts';
import { NotificationClass } from '../../src/contract/notification.ts';
import { ReplyRefusal } from '../../src/contract/reply.ts';
import { findFreePorts } from '../../src/dev/temporal-server.ts';
import { aNotification, sendOver } from '../support/notifications.ts';
import { until } from '../support/until.ts';
import { firstCells, tablesOf } from './tables.ts';

const page = await readFile(new URL('../../docs/guides/notifications.md', import.meta.url), 'utf8');
const tables = tablesOf(await readFile(new URL('../../docs/reference/notifications.md', import.meta.url), 'utf8'));
const SECRET = `whsec_${'a'.repeat(32)}`;

it('the page about notifications lists every class', () => {
  expect(firstCells(tables.get('Classes'))).toEqual(NotificationClass.options);
});

it('lists every reason for which an answer by mail is refused', () => {
  expect(firstCells(tables.get('Refused replies')).sort()).toEqual(ReplyRefusal.options.toSorted());
});

it('sets up an ntfy server that keeps its messages and tells phones apart behind a proxy', () => {
  const settings = [...page.matchAll(/```yaml\n([^`]*)```/g)].map(([, text = '']) => parse(text) as unknown);

  expect(settings).toContainEqual(expect.objectContaining({ 'cache-file': expect.any(String), 'behind-proxy': true }));
});

it('its receiver accepts signed deliveries, each once', async () => {
  const folder = await mkdtemp(path.join(tmpdir(), 'mandate-receiver-'));
  const modules = fileURLToPath(new URL('../../node_modules', import.meta.url));
  await symlink(modules, path.join(folder, 'node_modules'), 'junction');
  const program = path.join(folder, 'receiver.mjs');
  await writeFile(program, /```js\n([^`]+)```/.exec(page)?.[1] ?? '');
  const [port] = await findFreePorts(1);
  const receiver = execa(process.execPath, [program], {
    reject: false,
    env: { MANDATE_NOTIFY_SECRET: SECRET, PORT: String(port) },
  });
  const raised = aNotification();
  const deliver = (secret: string): Promise<string | undefined> =>
    sendOver(createWebhookChannel({ name: 'ops', url: `http://127.0.0.1:${port}/` }, secret), {
      notification: raised,
      channel: 'ops',
      time: new Date().toISOString(),
    });
  try {
    const forged = await until('the receiver to answer', () =>
      deliver(`whsec_${'b'.repeat(32)}`).catch((error: Error) => error.message.includes('answered') && error.message),
    );
    expect(forged).toBe('Channel ops answered 401.');

    await deliver(SECRET);
    await deliver(SECRET);

    receiver.kill();
    expect((await receiver).stdout).toBe(`mandate.effect_unknown ${raised.message}`);
  } finally {
    receiver.kill();
    await receiver;
    await rm(folder, { recursive: true });
  }
});
