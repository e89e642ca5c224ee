import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createTcpServer, type AddressInfo, type Server as NetServer } from 'node:net';
import { SMTPServer } from 'smtp-server';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { checkImapLogin, checkSmtpLogin } from '../../src/cli/setup/doctor-mail.ts';
import type { MailSettings } from '../../src/config/mail.ts';
import { createMailer } from '../../src/notifications/mailer.ts';
import { testMailboxConnection } from '../../src/mailbox/mailbox.ts';

const USER = 'approvals@example.org';

/** Requests to the provider, and its answer. */
let asked: URLSearchParams[];
let answer: { readonly status: number; readonly body: object };
let provider: NetServer;
beforeEach(async () => {
  asked = [];
  // As Microsoft documents it: with another refresh token each time.
  answer = {
    status: 200,
    body: { token_type: 'Bearer', expires_in: 3599, access_token: 'access-1', refresh_token: 'refresh-2' },
  };
  provider = createServer((request, response) => {
    const reply = async (): Promise<void> => {
      asked.push(new URLSearchParams(Buffer.concat((await request.toArray()) as Buffer[]).toString()));
      response.writeHead(answer.status, { 'content-type': 'application/json' }).end(JSON.stringify(answer.body));
    };
    void reply();
  });
  await listen(provider);
});
afterEach(() => void provider.close());

const oauth = (): Parameters<typeof createMailer>[0]['oauth'] => ({
  tokenUrl: `http://127.0.0.1:${portOf(provider)}/token`,
  clientId: 'mandate',
  refreshToken: 'refresh-1',
  clientSecret: 's3cret',
});

it('sends mail with an access token, and fetches it once while it is valid', async () => {
  const tokens: (string | undefined)[] = [];
  const server = new SMTPServer({
    authMethods: ['XOAUTH2'],
    allowInsecureAuth: true,
    disabledCommands: ['STARTTLS'],
    onAuth: ({ accessToken, username }, _session, done) => {
      tokens.push(accessToken);
      done(null, { user: username });
    },
    onData: (stream, _session, done) => void stream.resume().on('end', done),
  });
  const listening = server.listen(0, '127.0.0.1');
  await once(listening, 'listening');
  const smtpUrl = `smtp://${encodeURIComponent(USER)}@127.0.0.1:${portOf(listening)}`;
  const mailer = createMailer({ smtpUrl, from: USER, oauth: oauth() });

  await mailer.verifyConnection();
  await mailer.verifyConnection();
  server.close();

  expect(tokens).toEqual(['access-1', 'access-1']);
  expect(asked.map((each) => Object.fromEntries(each))).toEqual([
    { grant_type: 'refresh_token', client_id: 'mandate', refresh_token: 'refresh-1', client_secret: 's3cret' },
  ]);
});

it('opens the mailbox with an access token', async () => {
  const { server, logins } = await startImapServer();

  await testMailboxConnection({
    url: `imap://${encodeURIComponent(USER)}@127.0.0.1:${portOf(server)}/INBOX`,
    oauth: oauth(),
  });
  server.close();

  expect(logins).toEqual([`user=${USER}\u0001auth=Bearer access-1\u0001\u0001`]);
});

it('names the provider and the setting when the refresh token has expired', async () => {
  answer = { status: 400, body: { error: 'invalid_grant', error_description: 'AADSTS700082: expired' } };

  await expect(testMailboxConnection({ url: 'imap://a@127.0.0.1:1/INBOX', oauth: oauth() })).rejects.toThrow(
    /refused access to the mailbox \(invalid_grant\)\. Renew the refresh token in MANDATE_MAIL_OAUTH/,
  );
});

const settings = (given: Partial<MailSettings>): MailSettings => ({
  smtpUrl: undefined,
  from: undefined,
  imapUrl: undefined,
  secret: 'secret',
  authservId: 'mx.microsoft.com',
  oauth: oauth(),
  ...given,
});

it("warns in doctor about Microsoft's internal email and refresh tokens, and not with other providers", async () => {
  const { server } = await startImapServer();
  const imapUrl = `imap://a@127.0.0.1:${portOf(server)}/INBOX`;

  const microsoft = await checkImapLogin(settings({ imapUrl }));
  const google = await checkImapLogin(settings({ imapUrl, authservId: 'mx.google.com' }));
  server.close();

  expect(microsoft).toMatchObject({ status: 'warn', detail: expect.stringMatching(/own organization.*90 days/) });
  expect(google.status).toBe('ok');
});

it("warns in doctor about Microsoft's refresh token for outgoing mail", async () => {
  const server = new SMTPServer({
    authMethods: ['XOAUTH2'],
    allowInsecureAuth: true,
    disabledCommands: ['STARTTLS'],
    onAuth: ({ username }, _session, done) => done(null, { user: username }),
  });
  await listen(server.server);

  const outcome = await checkSmtpLogin(
    settings({ smtpUrl: `smtp://a@127.0.0.1:${portOf(server.server)}`, from: USER }),
  );
  server.close();

  expect(outcome).toMatchObject({ status: 'warn', todo: expect.stringContaining('replace the refresh token') });
});

it('points to the client secret when the provider refuses the client', async () => {
  answer = { status: 401, body: { error: 'invalid_client' } };

  expect(await checkImapLogin(settings({ imapUrl: `imap://a@127.0.0.1:${portOf(provider)}/INBOX` }))).toMatchObject({
    detail: expect.stringContaining('Check the client ID'),
    todo: expect.stringContaining('MANDATE_MAIL_OAUTH'),
  });
});

/** As much of an IMAP server as a login and an empty mailbox take. */
async function startImapServer(): Promise<{ readonly server: NetServer; readonly logins: string[] }> {
  const logins: string[] = [];
  const server = createTcpServer((socket) => {
    socket.write('* OK [CAPABILITY IMAP4rev1 AUTH=XOAUTH2 SASL-IR] ready\r\n');
    socket.on('data', (data) => {
      for (const line of data.toString().split('\r\n').filter(Boolean)) {
        const [tag = '', command = '', ...words] = line.split(' ');
        if (command === 'AUTHENTICATE') logins.push(Buffer.from(words[1] ?? '', 'base64').toString());
        if (command === 'CAPABILITY') socket.write('* CAPABILITY IMAP4rev1 AUTH=XOAUTH2 SASL-IR\r\n');
        if (command === 'LIST') socket.write('* LIST (\\HasNoChildren) "/" INBOX\r\n');
        if (command === 'EXAMINE') socket.write('* 0 EXISTS\r\n* OK [UIDVALIDITY 1] ok\r\n* OK [UIDNEXT 1] ok\r\n');
        socket.write(`${tag} OK done\r\n`);
        if (command === 'LOGOUT') socket.end();
      }
    });
  });
  await listen(server);
  return { server, logins };
}

async function listen(server: NetServer): Promise<void> {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
}

function portOf(server: { address(): ReturnType<NetServer['address']> }): number {
  return (server.address() as AddressInfo).port;
}
