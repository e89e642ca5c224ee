import { NativeConnection } from '@temporalio/worker';
import { expect, it, onTestFinished } from 'vitest';
import { readConfig } from '../../src/config/config.ts';
import { createMailWorkers } from '../../src/worker/roles/mail.ts';
import { createConfiguredChannels } from '../../src/worker/channels.ts';
import { isMailReaderRunning } from '../../src/worker/mail-presence.ts';
import { anInboxItem } from '../support/inbox-items.ts';
import { aNotification, sendOver } from '../support/notifications.ts';
import { AUTHSERV_ID, MAIL_SECRET } from '../support/mail-world.ts';
import { startMandate } from '../support/mandate.ts';
import { startSmtpInbox } from '../support/smtp-inbox.ts';
import { until } from '../support/until.ts';

it('offers a reply only if this process or another one reads the mailbox', async () => {
  const [mandate, inbox] = await Promise.all([startMandate({ roles: [] }), startSmtpInbox()]);
  onTestFinished(async () => void (await Promise.all([mandate.stop(), inbox.close()])));
  const { store, client, address, namespace, folder } = mandate;
  const time = new Date().toISOString();
  await store.principals.add({ id: 'ana', kind: 'person', groups: [], email: 'ana@example.org' }, { by: 'root', time });
  const common = { MANDATE_DATA: folder, MANDATE_MAIL_SECRET: MAIL_SECRET };
  const outgoing = { ...common, MANDATE_SMTP_URL: inbox.url, MANDATE_MAIL_FROM: 'approvals@mandate.example' };
  // The reader keeps trying, so this test needs no real mailbox.
  const incoming = {
    ...common,
    MANDATE_IMAP_URL: `imaps://a:b@${new URL(inbox.url).host}/INBOX`,
    MANDATE_MAIL_AUTHSERV_ID: AUTHSERV_ID,
  };
  const send = async (id: string, env: Record<string, string>): Promise<string | undefined> => {
    const { byName, codes } = await createConfiguredChannels(readConfig(env), store, client);
    const notification = aNotification({ id, class: 'approval_required', details: { ...anInboxItem() } as never });
    await sendOver(
      byName.get('mail')!,
      { notification, channel: 'mail', to: 'ana', time },
      { store, codes: codes!, page: 'https://mandate.example' },
    );
    return inbox.messages.at(-1)?.parsed.text;
  };

  const unread = await send('unread', outgoing);
  expect(unread).not.toMatch(/APPROVE|REJECT|reply|Code:/);
  expect(unread).toContain('https://mandate.example/requests/q1');
  expect(await send('here', { ...outgoing, ...incoming })).toMatch(/^APPROVE$/m);

  const connection = await NativeConnection.connect({ address });
  const [reader] = await createMailWorkers({ connection, namespace, config: readConfig(incoming) });
  const running = reader!.run();
  onTestFinished(async () => {
    reader!.shutdown();
    await running;
    await connection.close();
  });
  await until('the reader', () => isMailReaderRunning(client));
  expect(await send('elsewhere', outgoing)).toMatch(/^APPROVE$/m);
});
