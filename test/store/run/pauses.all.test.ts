import { expect, it } from 'vitest';
import type { CallsTarget } from '../../../src/policy/pause.ts';
import { MIGRATIONS } from '../../../src/store/database/migrations.ts';
import { openPostgresql } from '../../../src/store/database/postgresql.ts';
import { openSqlite } from '../../../src/store/database/sqlite.ts';
import { claimDraft } from '../../support/claims.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { aClaim, NO_TERMS } from '../facts.ts';

const ORDER = { by: 'ada', reason: 'a drill', time: '2026-03-01T10:05:00.000Z' };

describeOnEachDatabase('a pause', (fresh) => {
  it.each<[string, CallsTarget, string]>([
    ['all executors', { scope: 'executors' }, 'mandate resume --executors'],
    ['all tools', { scope: 'tool' }, 'mandate limits resume'],
    ['a tool', { scope: 'tool', tool: 'webhook' }, 'mandate resume --tool webhook'],
    ['an agent', { scope: 'agent', agent: 'agent-1' }, 'mandate resume --agent agent-1'],
    [
      'a tool for one agent',
      { scope: 'tool', tool: 'webhook', agent: 'agent-1' },
      'mandate resume --tool webhook --agent agent-1',
    ],
  ])('of %s keeps its effects from beginning, and is listed until it is resumed', async (_what, target, resume) => {
    const store = await openFresh(fresh);

    await store.pauses.pause(target, ORDER);
    const held = await claimDraft(store, aClaim({ draftId: 'held' }), NO_TERMS);
    const listed = await store.pauses.list();
    await store.pauses.resume(target, ORDER);
    const free = await claimDraft(store, aClaim({ draftId: 'free' }), NO_TERMS);

    expect(held).toMatchObject({ claimed: false, why: 'stopped', stop: { kind: 'paused', by: 'ada', resume } });
    expect(listed).toEqual([{ ...target, by: 'ada', reason: 'a drill', since: ORDER.time, resume, goesOn: [] }]);
    expect(free).toMatchObject({ claimed: true });
    expect(await store.pauses.list()).toEqual([]);
  });

  it('does not affect other tools and agents', async () => {
    const store = await openFresh(fresh);
    await store.pauses.pause({ scope: 'tool', tool: 'social_post' }, ORDER);
    await store.pauses.pause({ scope: 'agent', agent: 'another' }, ORDER);
    await store.pauses.pause({ scope: 'tool', tool: 'webhook', agent: 'another' }, ORDER);

    expect(await claimDraft(store, aClaim(), NO_TERMS)).toMatchObject({ claimed: true });
  });

  it('stays when a pause of an overlapping scope is resumed', async () => {
    const store = await openFresh(fresh);
    await store.pauses.pause({ scope: 'tool', tool: 'webhook' }, ORDER);
    await store.pauses.pause({ scope: 'executors' }, ORDER);
    await store.globalStops.stopEverything({ orderId: 'stop', ...ORDER });

    await store.pauses.resume({ scope: 'executors' }, ORDER);
    for (const orderId of ['one', 'two', 'three']) await store.globalStops.resumeNextStep({ orderId, ...ORDER });

    expect(await store.pauses.list()).toMatchObject([{ scope: 'tool', tool: 'webhook' }]);
    expect(await claimDraft(store, aClaim(), NO_TERMS)).toMatchObject({ claimed: false, why: 'stopped' });
  });

  it('keeps its author when it is repeated, and gets the new reason added', async () => {
    const { pauses, globalStops, ledger } = await openFresh(fresh);
    const none = { ...ORDER, reason: 'no reason given' };
    await pauses.pause({ scope: 'executors' }, none);
    await globalStops.stopEverything({ orderId: 'one', ...none });

    const same = await pauses.pause({ scope: 'executors' }, { ...none, by: 'ben' });
    const again = await pauses.pause({ scope: 'executors' }, { ...ORDER, by: 'ben', reason: 'the registry is down' });
    await globalStops.stopEverything({ orderId: 'two', ...ORDER, reason: 'test' });
    await globalStops.stopEverything({ orderId: 'three', ...ORDER, by: 'ben', reason: 'refunds' });

    expect(same).toEqual({ first: false, pause: { by: 'ada', reason: 'no reason given', since: ORDER.time } });
    expect(again).toEqual({
      first: false,
      pause: { by: 'ada', reason: 'ben: the registry is down', since: ORDER.time },
    });
    expect(await globalStops.getGlobalStop()).toMatchObject({ by: 'ada', reason: 'test; ben: refunds' });
    expect((await ledger.listEntries()).map(({ type, body }) => [type, body['by'], body['reason']])).toEqual([
      ['executor.stopped', 'ada', 'no reason given'],
      ['everything.stopped', 'ada', 'no reason given'],
      ['executor.stopped', 'ben', 'the registry is down'],
      ['everything.stopped', 'ada', 'test'],
      ['everything.stopped', 'ben', 'refunds'],
    ]);
  });

  it('from the first released format still applies after the migration', async () => {
    const database = await fresh({ isEmpty: true });
    const { location } = database;
    const { kysely } = 'url' in location ? await openPostgresql(location.url) : await openSqlite(location.file);
    await MIGRATIONS['0001_schema']?.up(kysely);
    const why = (by: string) => ({ by, reason: 'why', since: ORDER.time });
    const tool = { grantedAtMs: 7, breaker: { status: 'closed' } };
    const state = (general: object | null, its: object | null) =>
      JSON.stringify({
        pause: general,
        hourMs: [1],
        effectsMs: [],
        thermalUntilMs: null,
        tools: { webhook: { pause: its, ...tool } },
      });
    for (const [scope, text] of [
      ['all', state(why('ada'), why('ben'))],
      ['agent/a/b', state(why('eva'), why('gus'))],
      ['agent/free', state(null, null)],
    ]) {
      await database.execute(`insert into limiters (scope, state) values ('${scope}', '${text}')`);
    }

    for (const name of Object.keys(MIGRATIONS)) {
      if (name > '0001_schema' && name <= '0005_pauses') await MIGRATIONS[name]?.up(kysely);
    }
    await kysely.destroy();

    const { pauses } = await database.open();
    expect(await pauses.list()).toMatchObject([
      { scope: 'agent', agent: 'a/b', by: 'eva' },
      { scope: 'tool', tool: 'webhook', by: 'ben' },
      { scope: 'tool', tool: 'webhook', agent: 'a/b', by: 'gus' },
      { scope: 'tool', by: 'ada' },
    ]);
    const [left] = await database.query("select state from limiters where scope = 'all'");
    expect(JSON.parse((left as { state: string }).state)).toEqual({
      hourMs: [1],
      effectsMs: [],
      thermalUntilMs: null,
      tools: { webhook: tool },
    });
  });
});
