import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { LedgerEntry } from '../../../src/contract/ledger.ts';
import { toShownEntry } from '../../../src/policy/ledger-content.ts';
import { Hardening, Limits } from '../../../src/contract/dispatch/limits.ts';
import { migrate } from '../../../src/store/database/migrate.ts';
import { openStore } from '../../../src/store/open.ts';
import { openLimiters } from '../../support/limiters.ts';
import { openCli, type Cli } from '../support/mandate-cli.ts';

const NO_LIMITS = { cooldown: null, hourlyCap: null, breaker: null, thermal: null };

let cli: Cli;
beforeEach(async () => {
  cli = await openCli();
  const { database, ask, settle } = await openLimiters(
    { file: join(cli.folder, 'mandate.db') },
    { limits: Limits.parse({ hourlyCap: 3, breaker: { threshold: 1 } }) },
  );
  await migrate(database);
  // Tests of limits count from a time long past; here it is now that matters.
  const atMs = Date.now() - Date.parse('2026-03-01T09:00:00.000Z');
  await ask({ tool: 'webhook', lease: 'a', atMs });
  await settle({ lease: 'a', outcome: 'failure', atMs });
  await database.close();
  await writeFile(
    join(cli.folder, 'mandate.yaml'),
    'alerts: [log]\nhardening:\n  hourlyCap: 3\n  breaker: { threshold: 1 }\n',
  );
});
afterEach(() => cli.remove());

describe('mandate limits', () => {
  it('shows the state of each limit', async () => {
    const env = configured();
    const [shown, chosen, people] = await Promise.all([
      cli.json<Shown>(['limits', 'show'], env),
      cli.json<Shown>(['limits', '--tool', 'webhook'], env),
      cli.run(['limits'], { env }),
    ]);

    expect(chosen).toEqual({
      configured: true,
      layers: [
        { scope: 'all', layer: 'cooldown', tool: 'webhook', state: 'waiting', retryInSeconds: expect.any(Number) },
        { scope: 'all', layer: 'hourly_cap', tool: null, state: 'ready', retryInSeconds: 0, used: 1, of: 3 },
        {
          scope: 'all',
          layer: 'breaker',
          tool: 'webhook',
          state: 'open',
          retryInSeconds: expect.any(Number),
          consecutiveFailures: 1,
        },
        { scope: 'all', layer: 'thermal', tool: null, state: 'ready', retryInSeconds: 0, used: 1, of: 10 },
      ],
    });
    expect(shown.layers.filter(({ tool }) => tool === 'ledger_done').map(({ state }) => state)).toEqual([
      'ready',
      'closed',
    ]);
    expect(people.stdout).toMatch(/^all +breaker +webhook +open +(\d min( \d+ s)?|\d+ s) +failures: 1$/m);
    expect(people.stdout).toMatch(/^all +hourly_cap +all +ready +1 of 3 actions$/m);
    expect(people.stderr).toBe('');
  });

  it.each([
    ['limits', { hourlyCap: 7 }, true, 7],
    ['only limits for each agent', { ...NO_LIMITS, perAgent: {} }, true, undefined],
    ['no limits', undefined, false, undefined],
  ])('shows that the server has %s, whatever file this shell names', async (_, limits, isConfigured, hourlyCap) => {
    const store = await openStore({ file: join(cli.folder, 'mandate.db') });
    const hardening = limits && Hardening.parse(limits);
    await store.accessSettings.save({ trustNamespace: true, operators: undefined, auditors: undefined, hardening });
    await store.close();

    for (const env of [{}, configured()]) {
      const shown = await cli.json<Shown>(['limits'], env);
      expect(shown.configured).toBe(isConfigured);
      expect(shown.layers.find(({ layer }) => layer === 'hourly_cap')?.of).toBe(hourlyCap);
    }
  });

  it('reports missing limits and shows pauses', async () => {
    await cli.run(['limits', 'pause', '--as', 'ada', '--reason', 'wrong campaign']);
    const people = await cli.run(['limits']);
    const shown = await cli.json<Shown>(['limits']);

    expect(people.stdout).toMatch(/^all +pause +all +paused +until resumed +by ada .* ago: wrong campaign$/m);
    expect(people.stderr).toContain('No limits are configured');
    expect(shown.configured).toBe(false);
    expect(shown.layers.map(({ layer, state }) => [layer, state])).toEqual([
      ['pause', 'paused'],
      ['cooldown', 'off'],
      ['hourly_cap', 'off'],
      ['breaker', 'off'],
      ['thermal', 'off'],
    ]);
  });

  it('pauses and resumes only the chosen actions', async () => {
    const pause = ['limits', 'pause', '--tool', 'webhook', '--reason', 'it is down'];
    const first = await cli.json([...pause, '--as', 'ada']);
    const second = await cli.json([...pause, '--as', 'gus']);
    const general = await cli.json(['limits', 'resume', '--as', 'ada']);
    const agents = await cli.json(['limits', 'resume', '--tool', 'webhook', '--agent', 'packer']);
    const resumed = await cli.run(['limits', 'resume', '--tool', 'webhook', '--as', 'gus']);

    const standing = { by: 'ada', reason: 'it is down', since: expect.any(String) };
    expect(first).toEqual({ outcome: 'paused', tool: 'webhook', agent: null, ...standing });
    expect(second).toEqual({ outcome: 'already_paused', tool: 'webhook', agent: null, ...standing });
    expect(general).toEqual({ outcome: 'not_paused', tool: null, agent: null });
    expect(agents).toEqual({ outcome: 'not_paused', tool: 'webhook', agent: 'packer' });
    expect(resumed.stdout).toMatch(/^Resumed webhook; paused by ada since .*: it is down\.$/);
    expect(resumed.exitCode).toBe(0);
  });

  it("doesn't narrow a name to tools, because the server may know a kind with that name", async () => {
    expect(await cli.json(['pause', '--tool', 'refund'])).toMatchObject({ tool: 'refund' });
    expect(await cli.json(['resume', '--tool', 'refund'])).toMatchObject({ outcome: 'accepted' });
  });

  it('pauses an agent with its programs, and quotes its id for a shell', async () => {
    const paused = await cli.run(['limits', 'pause', '--agent', 'team $HOME', '--as', 'ada']);
    const listed = await cli.json(['paused']);

    expect(paused.stdout).toBe("Paused agent team $HOME. Resume with: mandate resume --agent 'team $HOME'");
    expect(JSON.stringify(listed)).toContain('"scope":"agent","agent":"team $HOME"');
  });

  it('resets a kind, or everything except pauses', async () => {
    const env = configured();
    const tool = await cli.json(['limits', 'reset', '--tool', 'webhook'], env);
    const afterTool = await cli.json<Shown>(['limits', '--tool', 'webhook'], env);
    const all = await cli.run(['limits', 'reset'], { env });
    const afterAll = await cli.json<Shown>(['limits', '--tool', 'webhook'], env);

    expect(tool).toEqual({ outcome: 'reset', tool: 'webhook', agent: null });
    expect(afterTool.layers.map(({ state, used }) => [state, used])).toEqual([
      ['ready', undefined],
      ['ready', 1],
      ['closed', undefined],
      ['ready', 1],
    ]);
    expect(all.stdout).toBe('Reset the limits of all actions.');
    expect(afterAll.layers.map(({ used }) => used)).toEqual([undefined, 0, undefined, 0]);
  });

  it('records only changes', async () => {
    await cli.run(['limits', 'pause', '--tool', 'webhook', '--agent', 'packer', '--as', 'ada', '--reason', 'why not']);
    await cli.run(['limits', 'pause', '--tool', 'webhook', '--agent', 'packer', '--as', 'gus']);
    await cli.run(['limits', 'resume', '--tool', 'webhook', '--agent', 'packer', '--as', 'gus']);
    await cli.run(['limits', 'resume', '--as', 'gus']);
    await cli.run(['limits', 'reset', '--as', 'ada']);

    const { stdout } = await cli.run(['ledger', 'export', '--run', 'limits']);
    const entries = stdout.split('\n').map((line) => toShownEntry(JSON.parse(line) as LedgerEntry));

    expect(entries.map(({ type, agent, body }) => ({ type, agent, body }))).toEqual([
      { type: 'limits.paused', agent: 'packer', body: { by: 'ada', reason: 'why not', tool: 'webhook' } },
      { type: 'limits.resumed', agent: 'packer', body: { by: 'gus', reason: 'no reason given', tool: 'webhook' } },
      { type: 'limits.reset', agent: null, body: { by: 'ada', reason: 'no reason given' } },
    ]);
  });

  it('refuses an unknown kind and lists the known ones', async () => {
    const { exitCode, stderr, stdout } = await cli.run(['limits', 'pause', '--tool', 'webhok', '--json']);

    expect({ exitCode, stdout }).toEqual({ exitCode: 2, stdout: '' });
    expect(JSON.parse(stderr)).toMatchObject({
      error: { type: 'Usage', field: 'tool', given: 'webhok', allowed: expect.arrayContaining(['webhook']) },
    });
  });

  it('refuses an invalid configuration', async () => {
    await writeFile(join(cli.folder, 'mandate.yaml'), 'hardening:\n  hourlyCap: 3\n');

    const { exitCode, stderr } = await cli.run(['limits'], { env: configured() });

    expect(exitCode).toBe(2);
    expect(stderr).toMatch(/mandate\.yaml:1:1: hardening: /);
  });
});

interface Shown {
  readonly configured: boolean;
  readonly layers: readonly {
    readonly layer: string;
    readonly tool: string | null;
    readonly state: string;
    readonly used?: number;
    readonly of?: number;
  }[];
}

function configured(): Record<string, string> {
  return { MANDATE_CONFIG: join(cli.folder, 'mandate.yaml') };
}
