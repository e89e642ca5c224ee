import { chmodSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createMandate } from '../../src/client.ts';
import { withDev } from '../support/dev-session.ts';
import { openMigratedStore } from '../support/migrated-sqlite.ts';
import { until } from '../support/until.ts';
import { openCli, type Cli } from './support/mandate-cli.ts';
import type { Ended } from './support/running.ts';

// Only commands in a process of their own use the script.
let cli: Cli;
beforeAll(async () => {
  cli = await openCli();
  await (await openMigratedStore(join(cli.folder, 'mandate.db'))).close();
});
afterAll(() => cli.remove());

describe('the code cache', () => {
  async function listInbox(cache: string): Promise<void> {
    const ended = await cli.start(['inbox', '--json'], { MANDATE_CACHE: join(cli.folder, cache) }).ended();
    expect(ended).toEqual({ exitCode: 0, stdout: '[]', stderr: '' });
  }

  async function createCache(cache: string): Promise<string> {
    await listInbox(cache);
    const folder = join(cli.folder, cache, 'commands');
    return join(folder, readdirSync(folder).join());
  }

  it('is private, and written once', async () => {
    const file = await createCache('once');
    const { ino, mode } = statSync(file);

    await listInbox('once');

    expect(mode & 0o777).toBe(0o600);
    expect(statSync(join(file, '..')).mode & 0o777).toBe(0o700);
    expect(statSync(file).ino).toBe(ino);
  });

  it.each<[string, (file: string) => void]>([
    ['damaged', (file) => writeFileSync(file, readFileSync(file).fill(7, 1_000))],
    ['empty', (file) => writeFileSync(file, '')],
    ['writable for others', (file) => chmodSync(file, 0o666)],
  ])('is replaced if it is %s', async (name, spoil) => {
    const file = await createCache(name);
    spoil(file);
    const { ino } = statSync(file);

    await listInbox(name);

    expect(statSync(file).ino).not.toBe(ino);
  });

  it('is not needed', async () => {
    const env = { MANDATE_CACHE: join(cli.folder, 'mandate.db', 'below-a-file') };

    expect(await cli.start(['inbox', '--json'], env).ended()).toEqual({ exitCode: 0, stdout: '[]', stderr: '' });
  });
});

it('decides with a running server, with traces turned on, and without a server', async () => {
  const run = (args: readonly string[], env = {}): Promise<Ended> => cli.start([...args, '--json'], env).ended();
  const decide = async (args: readonly string[], env = {}): Promise<unknown> => {
    const { exitCode, stdout, stderr } = await run([...args, '--as', 'ana', '--reason', 'seen'], env);
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
    return (JSON.parse(stdout) as { status: string }).status;
  };

  const last = await withDev(cli, {}, async ({ address, client }) => {
    const ask = async (order: string): Promise<string> => {
      const action = { kind: 'refund', target: { order }, payload: {} };
      const request = { title: order, requester: 'shop', approvers: [{ id: 'ana' }], action };
      return (await createMandate(client()).ask(request)).requestId;
    };
    const ids = [await ask('1'), await ask('2'), await ask('3')] as const;
    await until('the requests', async () => (await cli.json<unknown[]>(['inbox'])).length === ids.length);

    expect(JSON.parse((await run(['inbox'], { TEMPORAL_ADDRESS: address })).stdout)).toHaveLength(ids.length);
    expect(await run(['runs'])).toMatchObject({ exitCode: 0, stdout: '[]' });
    expect(await run(['approve', 'absent'])).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('UnknownRequest'),
    });
    expect(await decide(['approve', ids[0]])).toBe('approved');
    // Temporal's port accepts no traces, and lost traces fail nothing.
    expect(await decide(['reject', ids[1]], { OTEL_EXPORTER_OTLP_ENDPOINT: `http://${address}` })).toBe('rejected');
    return ids[2];
  });

  expect(await decide(['approve', last])).toBe('approved');
});
