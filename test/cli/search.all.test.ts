import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { fillTexts } from '../store/search/fill-texts.ts';
import { CallWorld } from '../support/call-world.ts';
import { tokenFor } from '../support/tokens.ts';
import { openCli } from './support/mandate-cli.ts';

const RULES = 'deny: [{ tool: note }]';

let world: CallWorld;
let token: string;
beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES, server: { operators: [{ id: 'olga' }] }, roles: [] });
  await fillTexts(world.mandate.store);
  // The title of the denied call ends before the order.
  await world.call({
    session: 'chat',
    tool: 'note',
    input: { a: 'long '.repeat(200), b: 'long '.repeat(200), order: 'Ü-5' },
  });
  token = await tokenFor(world.mandate.store, 'olga');
});
afterAll(() => world.stop());

describe.each(['the database', 'the API'])('a search in the terminal, over %s', (way) => {
  it('finds the rows of each list', async () => {
    const cli = await openCli(
      way === 'the API' ? { MANDATE_URL: world.url, MANDATE_TOKEN: token } : { MANDATE_DATA: world.mandate.folder },
    );
    const print = async (...args: string[]): Promise<string> => {
      const { exitCode, stdout, stderr } = await cli.run(args);
      expect({ exitCode, stderr }).toMatchObject({ exitCode: 0 });
      return stdout;
    };
    const read = async (...args: string[]): Promise<unknown> => JSON.parse(await print(...args, '--json'));
    const search = ['--search', 'ÖSTERREICH lieferung'];

    expect(await read('inbox', ...search)).toMatchObject([{ requestId: 'o-0' }]);
    expect(await read('runs', ...search, '--pipeline', 'test', '--since', '1d')).toMatchObject([{ runId: 'r-0' }]);
    expect(await read('runs', '--until', '1d')).toEqual([]);
    expect(await print('runs', '--requester', 'nobody')).toContain('No runs match');
    expect(await read('report', '--since', '1d', '--requests', ...search)).toMatchObject({
      requests: [{ requestId: 'o-0' }, { requestId: 'd-0' }],
    });
    expect(await print('ledger', 'search', 'österreich', 'approved')).toMatch(/^entry.*\n\d+ .* ana approved Send\s*$/);
    expect(await read('ledger', 'search', 'ü-5')).toMatchObject([{ type: 'call.denied' }]);
    expect(await read('ledger', 'search', 'e', '--technical', '--limit', '101')).toHaveLength(101);
  });
});
