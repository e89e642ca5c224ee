import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { openStore, type Store } from '../../../src/store/open.ts';
import { startNtfy, type Ntfy } from '../../support/ntfy.ts';
import { openCli, type Cli } from '../support/mandate-cli.ts';

describe.skipIf(inject('ntfy') === '')('mandate people phone', () => {
  let ntfy: Ntfy;
  let cli: Cli;
  let store: Store;
  beforeAll(async () => {
    ntfy = await startNtfy();
    cli = await openCli({ MANDATE_NTFY_URL: ntfy.url, MANDATE_NTFY_TOKEN: ntfy.token });
    store = await openStore({ file: join(cli.folder, 'mandate.db') });
    await store.migrate();
    const changer = { by: 'root', time: new Date().toISOString() };
    for (const id of ['ada', 'ben', 'left'])
      await store.principals.add({ id, kind: 'person', groups: [], email: null }, changer);
    await store.principals.update('left', { active: false }, changer);
    await store.principals.add({ id: 'packer', kind: 'agent', groups: [], email: null }, changer);
  });
  afterAll(async () => {
    await store.close();
    await cli.remove();
    await ntfy.remove();
  });

  it('links a phone, sends a test message to it, and unlinks it', async () => {
    const linked = await cli.json(['people', 'phone', 'ada']);

    const { topic = '' } = linked as { readonly topic?: string };
    const host = new URL(ntfy.url).host;
    const link = `ntfy://${host}/${topic}?secure=false`;
    // With their own server, no other person could press the buttons.
    expect(linked).toEqual({ outcome: 'linked', id: 'ada', server: ntfy.url, topic, link, irreversible: true });
    expect(await ntfy.messages(topic)).toMatchObject([
      { message: expect.stringContaining('requests for ada') as string },
    ]);
    expect(await store.addresses.getActive('ntfy', 'ada')).toMatchObject({ person: 'ada' });

    expect(await cli.json(['people', 'phone', 'ada', '--remove'])).toEqual({ outcome: 'unlinked', id: 'ada' });
    expect(await store.addresses.getActive('ntfy', 'ada')).toBeUndefined();
  });

  it('prints a QR code, and the topic for phones that cannot open it', async () => {
    const { stdout } = await cli.run(['people', 'phone', 'ada']);

    expect(stdout).toMatch(/█▀▀▀▀▀█/);
    expect(stdout).toMatch(/iPhone: tap \+ in the ntfy app and enter the topic mdt-[a-z0-9]{16} and the server http/);
  });

  it('links nothing when the server cannot be reached', async () => {
    const { stderr, exitCode } = await cli.run(['people', 'phone', 'ben'], { env: { MANDATE_NTFY_TOKEN: 'tk_wrong' } });

    expect(exitCode).toBe(1);
    expect(stderr).toContain('The test message could not be sent: 127.0.0.1 answered 401');
    expect(await store.addresses.getActive('ntfy', 'ben')).toBeUndefined();
  });

  it.each([
    ['an unknown person', 'eve', 'Person or agent "eve" not found'],
    ['an agent', 'packer', '"packer" is an agent. Only people can have phones.'],
    ['a deactivated person', 'left', 'Person "left" is deactivated and cannot have a phone.'],
  ])('refuses %s', async (_what, id, message) => {
    expect((await cli.run(['people', 'phone', id])).stderr).toContain(message);
  });
});
