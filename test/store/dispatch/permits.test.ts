import { afterEach, expect, it } from 'vitest';
import { Limits, type LimitAlert } from '../../../src/contract/dispatch/limits.ts';
import { migrate } from '../../../src/store/database/migrate.ts';
import type { StoreLocation } from '../../../src/store/open.ts';
import { pauseProvider, type LimitTerms } from '../../../src/store/dispatch/permits.ts';
import { describeOnEachDatabase, type Fresh } from '../../support/databases.ts';
import { isoOf, openLimiters, type TestLimiters } from '../../support/limiters.ts';

const ORDER = { by: 'ada', reason: 'no reason given', now: isoOf(0) };
const PAUSE = { by: 'ada', reason: 'no reason given', time: isoOf(0) };
const OFF = { cooldown: null, hourlyCap: null, breaker: null, thermal: null } as const;

describeOnEachDatabase('limits', (fresh) => {
  afterEach(async () => {
    for (const { database } of open.splice(0)) await database.close();
  });

  it('reserve a call for everybody and for its agent, or for neither', async () => {
    const limiters = await opened(fresh, { limits: { ...OFF, hourlyCap: 3 }, perAgent: { ...OFF, hourlyCap: 1 } });
    const { ask } = limiters;

    const answers = [
      await ask({ tool: 'post', lease: 'a', agent: 'packer', atMs: 0 }),
      await ask({ tool: 'post', lease: 'b', agent: 'packer', atMs: 1_000 }),
      await ask({ tool: 'post', lease: 'c', agent: 'sender', atMs: 2_000 }),
      await ask({ tool: 'post', lease: 'd', agent: 'reader', atMs: 3_000 }),
      await ask({ tool: 'post', lease: 'e', agent: 'writer', atMs: 4_000 }),
    ].map(({ answer }) => answer);

    expect(answers).toEqual([
      { kind: 'granted' },
      { kind: 'debounced', retryInSeconds: 3_599 },
      { kind: 'granted' },
      { kind: 'granted' },
      { kind: 'debounced', retryInSeconds: 3_596 },
    ]);
    expect(await usedOf(limiters, 'packer')).toEqual({ all: 3, 'agent/packer': 1 });
    expect(await usedOf(limiters, 'writer')).toEqual({ all: 3, 'agent/writer': 0 });
  });

  it('count the first settlement of a lease in every scope, and no other', async () => {
    const breaker = { threshold: 2, recoverySeconds: 60 };
    const { ask, settle } = await opened(fresh, { limits: { ...OFF, breaker }, perAgent: { ...OFF, breaker } });
    await ask({ tool: 'post', lease: 'a', atMs: 0 });
    await ask({ tool: 'post', lease: 'b', agent: 'sender', atMs: 0 });

    const alerts: (readonly LimitAlert[])[] = [];
    for (const lease of ['a', 'a', 'stranger', 'b']) alerts.push(await settle({ lease, outcome: 'failure', atMs: 1 }));

    expect(alerts).toEqual([[], [], [], ['breaker_opened']]);
    expect((await ask({ tool: 'post', lease: 'c', atMs: 2 })).answer).toMatchObject({ kind: 'circuit_open' });
  });

  it('respect pauses even without configured limits', async () => {
    const { ask, pauses } = await opened(fresh, {});
    await pauses.pause({ scope: 'tool', tool: 'post' }, PAUSE);
    await pauses.pause({ scope: 'tool', tool: 'mail', agent: 'packer' }, PAUSE);

    const paused = await Promise.all([
      ask({ tool: 'post', lease: 'a', agent: 'sender', atMs: 1 }),
      ask({ tool: 'mail', lease: 'b', agent: 'sender', atMs: 1 }),
      ask({ tool: 'mail', lease: 'c', agent: 'packer', atMs: 1 }),
    ]);
    await pauses.resume({ scope: 'tool', tool: 'post' }, PAUSE);
    const resumed = await ask({ tool: 'post', lease: 'd', atMs: 2 });

    expect(paused.map(({ answer }) => answer.kind)).toEqual(['frozen', 'granted', 'frozen']);
    expect(resumed.answer).toEqual({ kind: 'granted' });
  });

  it('respect the pause of a provider with any limits', async () => {
    const limiters = await opened(fresh, {});
    const { database, ask, operate } = limiters;
    const hold = (untilMs: number) =>
      database.write((tx) => pauseProvider(tx, { tool: 'post', until: isoOf(untilMs), reason: 'Retry-After' }));
    await hold(90_000);
    await hold(30_000);

    const held = await ask({ tool: 'post', lease: 'a', atMs: 500 });
    const other = await ask({ tool: 'mail', lease: 'b', atMs: 500 });
    const shown = await operate.listActiveLimits({ ...NOTHING, tools: ['post'], now: isoOf(60_000) });
    const later = await ask({ tool: 'post', lease: 'c', atMs: 90_000 });
    await hold(200_000);
    await operate.resetLimits({ ...ORDER, tool: 'post' });
    const freed = await ask({ tool: 'post', lease: 'd', atMs: 100_000 });

    expect([held, other, later, freed].map(({ answer }) => answer)).toEqual([
      { kind: 'debounced', retryInSeconds: 90 },
      { kind: 'granted' },
      { kind: 'granted' },
      { kind: 'granted' },
    ]);
    expect(shown[0]).toEqual({
      scope: 'all',
      layer: 'hold',
      tool: 'post',
      state: 'waiting',
      retryInSeconds: 30,
      reason: 'Retry-After',
    });
  });

  it('leave alone the one provider of several that asked for it', async () => {
    const { database, ask, operate } = await opened(fresh, {});
    const hold = (provider?: string) =>
      database.write((tx) =>
        pauseProvider(tx, { tool: 'post', provider, until: isoOf(90_000), reason: 'Retry-After' }),
      );
    const kindsOf = async (prefix: string) => {
      const told: string[] = [];
      for (const provider of ['https://a.example', 'https://b.example', undefined]) {
        const to = provider === undefined ? {} : { provider };
        told.push((await ask({ tool: 'post', lease: `${prefix} ${provider}`, atMs: 0, ...to })).answer.kind);
      }
      return told;
    };

    await hold('https://a.example');
    const one = await kindsOf('one');
    await hold();
    const two = await kindsOf('two');
    const shown = await operate.listActiveLimits({ ...NOTHING, tools: ['post', 'mail'], now: isoOf(0) });
    await operate.resetLimits({ ...ORDER, tool: 'pos_' });
    const still = await kindsOf('still');
    await operate.resetLimits({ ...ORDER, tool: 'post' });

    expect(one).toEqual(['debounced', 'granted', 'granted']);
    expect(two).toEqual(['debounced', 'granted', 'debounced']);
    expect(still).toEqual(['debounced', 'granted', 'debounced']);
    expect(await kindsOf('free')).toEqual(['granted', 'granted', 'granted']);
    expect(shown.filter(({ layer }) => layer === 'hold').map(({ tool, provider }) => [tool, provider])).toEqual([
      ['post', undefined],
      ['post', 'https://a.example'],
    ]);
  });

  it('are reset for everybody and all agents at once, or for one agent', async () => {
    const cooldown = { seconds: 300 };
    const limiters = await opened(fresh, { perAgent: { ...OFF, cooldown } });
    const { ask, operate } = limiters;
    for (const agent of ['packer', 'sender']) await ask({ tool: 'post', lease: agent, agent, atMs: 0 });

    await operate.resetLimits({ ...ORDER, agent: 'packer' });
    const one = await ask({ tool: 'post', lease: 'a', agent: 'packer', atMs: 1 });
    const other = await ask({ tool: 'post', lease: 'b', agent: 'sender', atMs: 1 });
    await operate.resetLimits({ ...ORDER, tool: 'post' });
    const all = await ask({ tool: 'post', lease: 'c', agent: 'sender', atMs: 2 });

    expect([one, other, all].map(({ answer }) => answer.kind)).toEqual(['granted', 'debounced', 'granted']);
  });

  it('show of agents only what keeps calls waiting', async () => {
    const limits = { ...OFF, cooldown: { seconds: 300 }, hourlyCap: 4 };
    const limiters = await opened(fresh, { limits, perAgent: limits });
    await limiters.ask({ tool: 'post', lease: 'a', agent: 'packer', atMs: 0 });

    const shown = await limiters.operate.listActiveLimits({
      ...limiters.terms,
      tools: ['mail', 'post'],
      now: isoOf(1_000),
    });

    expect(shown.map(({ scope, layer, tool, state }) => [scope, layer, tool, state])).toEqual([
      ['all', 'cooldown', 'mail', 'ready'],
      ['all', 'cooldown', 'post', 'waiting'],
      ['all', 'hourly_cap', null, 'ready'],
      ['all', 'breaker', null, 'off'],
      ['all', 'thermal', null, 'off'],
      ['agent/packer', 'cooldown', 'post', 'waiting'],
    ]);
  });
});

const NOTHING: LimitTerms = { limits: undefined, perAgent: undefined };

interface Given {
  readonly limits?: unknown;
  readonly perAgent?: unknown;
}

interface OpenedLimiters extends TestLimiters {
  readonly location: StoreLocation;
  readonly terms: LimitTerms;
}

const open: TestLimiters[] = [];

async function opened(fresh: Fresh, given: Given): Promise<OpenedLimiters> {
  const { location } = await fresh();
  const terms = { limits: limitsOf(given.limits), perAgent: limitsOf(given.perAgent) };
  const limiters = await openLimiters(location, terms);
  open.push(limiters);
  await migrate(limiters.database);
  return { ...limiters, location, terms };
}

function limitsOf(given: unknown): Limits | undefined {
  return given === undefined ? undefined : Limits.parse(given);
}

/** Returns how many calls of the hour each limiter counts. */
async function usedOf({ operate, terms }: OpenedLimiters, agent: string): Promise<unknown> {
  const shown = await operate.listActiveLimits({ ...terms, tools: [], agent, now: isoOf(5_000) });
  return Object.fromEntries(
    shown.filter(({ layer }) => layer === 'hourly_cap').map(({ scope, used }) => [scope, used]),
  );
}
