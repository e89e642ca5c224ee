import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createPhoneAddress, formatPhoneAddress } from '../../src/notifications/phone-address.ts';
import { openCli } from '../cli/support/mandate-cli.ts';
import { CallWorld } from '../support/call-world.ts';
import { startFakeNtfy } from '../support/fake-ntfy.ts';
import { startFakeSlack } from '../support/fake-slack.ts';
import { MAIL_SECRET } from '../support/mail-world.ts';
import { startSmtpInbox } from '../support/smtp-inbox.ts';
import { until } from '../support/until.ts';

export const CHANGER = { by: 'gus', time: '2020-01-01T00:00:00.000Z' };

export type Office = Awaited<ReturnType<typeof startOffice>>;

/** Starts a Mandate that requires proof, with every way to reach an approver. */
export async function startOffice(settings: object = {}) {
  const accounts: Record<string, string> = {};
  const [slack, ntfy, inbox] = await Promise.all([startFakeSlack(accounts), startFakeNtfy(), startSmtpInbox()]);
  const cli = await openCli();
  const config = join(cli.folder, 'mandate.yaml');
  await writeFile(config, JSON.stringify({ approvals: { notify: ['mail', 'slack'] }, ...settings }));
  const env = {
    MANDATE_CONFIG: config,
    ...slack.env,
    MANDATE_NTFY_URL: ntfy.url,
    MANDATE_SMTP_URL: inbox.url,
    // Makes emails offer a reply. The role `mail` never starts, because the tests hand over the replies.
    MANDATE_IMAP_URL: 'imap://mail.invalid',
    MANDATE_MAIL_FROM: 'approvals@mandate.example',
    MANDATE_MAIL_SECRET: MAIL_SECRET,
    MANDATE_TRUST_NAMESPACE: 'no',
  };
  const world = await CallWorld.start({ env, roles: [] });
  const { store, address, namespace, folder } = world.mandate;
  const cliEnv = { TEMPORAL_ADDRESS: address, TEMPORAL_NAMESPACE: namespace, MANDATE_DATA: folder };
  const phone = createPhoneAddress(ntfy.url);

  /** Adds a person whose ID is also their group, their Slack account and their phone's topic. */
  async function addPerson(id: string): Promise<void> {
    const email = `${id}@example.org`;
    accounts[email] = id;
    await store.principals.add({ id, kind: 'person', groups: [id], email }, CHANGER);
    const linked = { channel: 'ntfy', person: id, address: formatPhoneAddress({ ...phone, topic: id }) };
    await store.addresses.setForActivePerson({ ...linked, mayDecideIrreversible: false }, CHANGER);
  }

  // A running worker takes seconds to notice the first phone.
  await addPerson('tom');
  await world.mandate.work(['worker']);
  await until('the connection to Slack', () => slack.connections > 0);

  async function stop(): Promise<void> {
    await world.stop();
    await Promise.all([cli.remove(), slack.close(), ntfy.close(), inbox.close()]);
  }
  return { world, store, cli, cliEnv, slack, ntfy, inbox, addPerson, stop };
}
