import { chownSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { requireServerUser, updateServerFile } from '../../../src/config/server-file.ts';
import { createServerFolder, PUBLIC_URL as url } from './server-folder.ts';

const DATABASE_URL = 'postgres://db.example.org/mandate';

it.each([
  [{}, {}, 'needs the URL'],
  [{ url: 'mandate.example.org' }, {}, '--url "mandate.example.org" is invalid'],
  [{ url: `${url}/mandate` }, {}, 'without a path'],
  [{ url, listen: '8320' }, {}, '--listen 8320 is invalid'],
  [{ url, temporalPort: '0' }, {}, '--temporal-port "0" is invalid'],
  [{ url, temporalPort: '8320' }, {}, "other than the web UI's"],
  [{ url, operator: '' }, {}, '--operator'],
  [{ url }, { PORT: 'http' }, 'PORT "http" is invalid'],
  [{ url }, { MANDATE_TRUST_NAMESPACE: 'yes' }, 'always requires authentication'],
  [{ url }, { DATABASE_URL }, 'needs MANDATE_DRAFT_KEYS'],
])('refuses %j with %j', async (options, env, cause) => {
  const server = createServerFolder();

  await expect(server.plan(options, env)).rejects.toThrow(cause);
});

it.each([
  [{}, {}, { host: '127.0.0.1', port: 8320 }],
  [{}, { PORT: '80' }, { host: '0.0.0.0', port: 80 }],
  [{ listen: '[::1]:81' }, { PORT: '80' }, { host: '::1', port: 81 }],
])('listens with %j and %j on %j', async (options, env, address) => {
  expect(await createServerFolder().plan({ url, ...options }, env)).toMatchObject({ address });
});

it('remembers the URL until another one is given', async () => {
  const server = createServerFolder();
  await server.plan({ url: 'https://Mandate.example.org:443/' });
  expect((await server.plan({})).config.page.url).toBe(url);

  await server.plan({ url: 'https://new.example.org' });
  expect(server.config().page.url).toBe('https://new.example.org');
});

it('takes the URL from the configuration file, and refuses a different --url', async () => {
  const server = createServerFolder();
  server.write('mandate.yaml', `page: { url: ${url} }`);

  expect((await server.plan({})).server.url).toBe(url);
  await expect(server.plan({ url: 'https://new.example.org' })).rejects.toThrow('Remove one of them');
});

it('accepts single sign-on without repeating the URL', async () => {
  const server = createServerFolder();
  server.write('mandate.yaml', 'page: { signIn: { issuer: https://login.example.org, clientId: mandate } }');

  expect((await server.plan()).config.page).toMatchObject({ url, signIn: { clientId: 'mandate' } });
});

it("gives every later command the server's configuration, and requires proofs there", async () => {
  const server = createServerFolder();
  await server.plan({ url }, { MANDATE_CONFIG: server.write('etc/team.yaml', 'operators: [{ id: ada }]') });
  await server.plan({});

  const config = server.config({ MANDATE_CONFIG: server.write('etc/other.yaml') });

  expect(config).toMatchObject({ operators: [{ id: 'ada' }], trustNamespace: false, isLocal: false });
  expect(() => server.config({ MANDATE_TRUST_NAMESPACE: 'yes' })).toThrow('always requires authentication');
});

it.each(['mandate.yaml', 'mandate.yml'])('refuses to ignore %s in the data folder', async (name) => {
  const server = createServerFolder();
  const ignored = server.write(name);

  const planning = server.plan({ url }, { MANDATE_CONFIG: server.write('etc/team.yaml') });

  await expect(planning).rejects.toThrow(`${ignored} would be ignored`);
});

it.each(['mandate.db', 'temporal.db', 'judge/hook.cjs'])(
  'takes over a folder with %s only if told to',
  async (name) => {
    const server = createServerFolder();
    server.write(name);

    await expect(server.plan()).rejects.toMatchObject({ details: { hint: expect.stringContaining('--adopt') } });
    await server.plan({ url, adopt: true });
    await expect(server.plan()).resolves.toBeDefined();
  },
);

it("doesn't leave the embedded Temporal because of a stray variable", async () => {
  const server = createServerFolder();
  await server.plan();
  updateServerFile(server.folder, { temporal: 'embedded' });

  await expect(server.plan({}, { TEMPORAL_ADDRESS: 'temporal:7233' })).rejects.toThrow(
    'would cancel its open requests',
  );
});

it("refuses root in the folder of another user's server", async () => {
  const server = createServerFolder();
  await server.plan();
  if (process.getuid?.() === 0) chownSync(join(server.folder, 'server.json'), 1000, 1000);

  expect(() => requireServerUser(server.folder, 0)).toThrow('runs as another user');
  expect(() => requireServerUser(server.folder, 1000)).not.toThrow();
});

it('never falls back to the old databases after a move', async () => {
  const server = createServerFolder();
  await server.plan();

  updateServerFile(server.folder, { database: 'postgresql', temporal: 'external' });

  await expect(server.plan()).rejects.toThrow('uses DATABASE_URL and TEMPORAL_ADDRESS');
  expect(() => server.config({ DATABASE_URL })).toThrow('uses TEMPORAL_ADDRESS');
  expect(server.config({ DATABASE_URL, TEMPORAL_ADDRESS: 'temporal:7233' }).mode.supportsAgentsRole).toBe(true);
  expect(server.config({ MANDATE_URL: url }).url).toBe(url);
});

it("doesn't take a folder with a damaged server.json for a local one", () => {
  const server = createServerFolder();
  server.write('server.json', '{"url');

  expect(() => server.config()).toThrow('server.json is damaged');
});
