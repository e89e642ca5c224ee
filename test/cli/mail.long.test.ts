import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { startClosingServer, type ClosingServer } from '../support/closing-server.ts';
import { startMailWorld, type MailWorld } from '../support/mail-world.ts';
import { until } from '../support/until.ts';
import { openCli, type Cli } from './support/mandate-cli.ts';

interface Finding {
  readonly check: string;
  readonly status: string;
  readonly detail: string;
}

describe.skipIf(inject('dovecotTrouble') !== '')('mail, from the command line', () => {
  let silent: ClosingServer;
  let world: MailWorld;
  let cli: Cli;
  beforeAll(async () => {
    silent = await startClosingServer();
    world = await startMailWorld();
    cli = await openCli({
      TEMPORAL_ADDRESS: inject('temporalAddress'),
      TEMPORAL_NAMESPACE: 'cli-mail',
      MANDATE_TRUST_NAMESPACE: 'yes',
      ...world.env,
    });
  });
  afterAll(async () => {
    await cli.remove();
    await world.close();
    await silent.close();
  });

  it('is read by a separate process without database and other credentials', async () => {
    // No database answers there, and none is asked.
    const reader = cli.start(['worker', '--roles', 'mail'], {
      DATABASE_URL: `postgres://nobody@${silent.address}/none`,
      MANDATE_DRAFT_KEYS: 'not a key',
    });
    await reader.sees(
      /DATABASE_URL, MANDATE_DRAFT_KEYS, MANDATE_SMTP_URL, which a worker with --roles mail doesn't need/,
    );
    await reader.sees(/Worker ready: running mail in namespace/);

    await world.send({ as: 'ana@example.org', text: 'APPROVE' });
    await until('the mail to be seen', async () => (await world.dovecot.unseen()) === 0);
    reader.kill('SIGTERM');

    expect(await reader.ended()).toMatchObject({ exitCode: 0 });
  });

  it('is not read without configuration', async () => {
    const none = { MANDATE_IMAP_URL: '', MANDATE_MAIL_AUTHSERV_ID: '' };
    const alone = await cli.run(['worker', '--roles', 'mail'], { env: none });
    const half = await cli.run(['worker', '--roles', 'mail'], {
      env: { ...none, MANDATE_IMAP_URL: world.dovecot.url },
    });
    const noSecret = await cli.run(['worker', '--roles', 'worker'], { env: { MANDATE_MAIL_SECRET: '' } });

    expect(alone).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('The mail role has no mailbox to read') as string,
    });
    expect(half.stderr).toContain('Incoming email is only partly configured; missing: MANDATE_MAIL_AUTHSERV_ID.');
    expect(noSecret.stderr).toContain('Outgoing email is only partly configured; missing: MANDATE_MAIL_SECRET.');
  });

  it('is checked by doctor, without showing passwords', async () => {
    const good = await cli.json<Finding[]>(['doctor']);
    const wrong = new URL(world.dovecot.url);
    wrong.password = 'hunter2';
    const { stdout } = await cli.run(['doctor'], {
      env: { MANDATE_IMAP_URL: wrong.href, MANDATE_SMTP_URL: `smtp://user:hunter2@${silent.address}` },
    });

    const mail = good.filter(({ check }) => check.startsWith('mail'));
    expect(mail).toEqual([
      {
        check: 'mail out',
        status: 'ok',
        detail: expect.stringContaining('approvals@mandate.example through 127.0.0.1'),
      },
      {
        check: 'mail in',
        status: 'ok',
        detail: expect.stringContaining('trusts mx.mandate.example to authenticate senders'),
      },
    ]);
    expect(stdout).toMatch(/outgoing email.*can't log in/);
    expect(stdout).toMatch(/incoming email.*(cannot be opened|cannot open)/);
    expect(stdout).not.toContain('hunter2');
  });
});
