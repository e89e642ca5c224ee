import { describe, expect, it } from 'vitest';
import { Limits, type LimitAlert } from '../../src/contract/dispatch/limits.ts';
import { toPauseTarget } from '../../src/policy/pause.ts';
import { verifyLedger } from '../../src/policy/verify-ledger.ts';
import { MIGRATIONS } from '../../src/store/database/migrations.ts';
import type { ClaimTerms } from '../../src/store/dispatch/claims.ts';
import type { LimiterChoice } from '../../src/store/dispatch/limiters.ts';
import type { Store, StoreLocation } from '../../src/store/open.ts';
import { claimDraft, settleDraft } from '../support/claims.ts';
import { describeOnEachDatabase, type Fresh } from '../support/databases.ts';
import { openLimiters } from '../support/limiters.ts';
import { aMandate, grantIn } from '../support/mandates.ts';
import { startChildren } from './children/start.ts';
import { aClaim, NO_TERMS } from './facts.ts';

const OFF = { cooldown: null, hourlyCap: null, breaker: null, thermal: null } as const;

describeOnEachDatabase('several processes at once', (fresh) => {
  it('bring the schema up to date once', async () => {
    const { location } = await fresh({ isEmpty: true });

    const applied = await race('migrate.ts', [{ location }, { location }, { location }]);

    expect(applied.flat()).toEqual(Object.keys(MIGRATIONS));
  });

  it('append to one gapless chain', async () => {
    const { store, location } = await opened(fresh);

    await race(
      'append-facts.ts',
      ['a', 'b', 'c', 'd'].map((writer) => ({ location, writer, count: 50 })),
    );

    expect(await verifyLedger(store.ledger.streamEntries())).toMatchObject({ ok: true, entries: 200, runs: 5 });
    expect((await store.ledger.listEntries({ run: 'shared' })).at(-1)).toMatchObject({ sequence: 100 });
  });

  it('claim each draft in exactly one of them', async () => {
    const { store, location } = await opened(fresh);
    const drafts = Array.from({ length: 40 }, (_, at) => `draft-${at}`);

    const won = await race(
      'claim-drafts.ts',
      ['a', 'b', 'c', 'd'].map((worker) => ({ location, worker, drafts })),
    );

    expect(new Set(won.flat())).toEqual(new Set(drafts));
    expect(won.flat()).toHaveLength(drafts.length);
    const recorded = (await store.ledger.listEntries()).map((entry) => entry.body['draftId']);
    expect(new Set(recorded)).toEqual(new Set(drafts));
    expect(await verifyLedger(store.ledger.streamEntries())).toMatchObject({ ok: true, entries: 40 });
  });

  it('spend exactly as many uses of a mandate as it has', async () => {
    const { store, location } = await opened(fresh);
    const uses = 10;
    const { id } = await grantIn(store, aMandate({ expiresAt: '2026-02-28T12:00:00.000Z', maxUses: uses }));
    const tasks = ['a', 'b', 'c'].map((worker) => {
      const drafts = Array.from({ length: uses }, (_, at) => `${worker}-${at}`);
      return { location, worker, mandate: id, drafts };
    });

    const won = (await race('claim-drafts.ts', tasks)).flat();

    expect(won).toHaveLength(uses);
    expect(new Set(won).size).toBe(uses);
    expect(await store.standingApprovals.get(id)).toMatchObject({ uses });
    expect(await store.ledger.listEntries({ type: 'effect.claimed' })).toHaveLength(uses);
    expect(await verifyLedger(store.ledger.streamEntries())).toMatchObject({ ok: true });
  });

  describe('with 50 callers each', () => {
    it('respect the hourly cap, in total and for each agent', async () => {
      const given = { limits: { ...OFF, hourlyCap: 9 }, perAgent: { ...OFF, hourlyCap: 6 } };

      const told = await askAtOnce((await opened(fresh)).location, given);

      const granted = told.filter(({ kind }) => kind === 'granted');
      expect(granted).toHaveLength(9);
      for (const agent of ['packer', 'sender']) {
        expect(granted.filter((call) => call.agent === agent).length).toBeLessThanOrEqual(6);
      }
      expect(told.filter(({ kind }) => kind === 'debounced')).toHaveLength(191);
    });

    it('respect the thermal cut-out, and trip it once', async () => {
      const thermal = { max: 12, windowSeconds: 900, pauseSeconds: 300 };
      const given = { limits: { ...OFF, thermal }, outcome: 'success' };

      const told = await askAtOnce((await opened(fresh)).location, given);

      expect(told.filter(({ kind }) => kind === 'granted')).toHaveLength(12);
      expect(told.filter(({ kind }) => kind === 'deferred_thermal')).toHaveLength(188);
      expect(told.flatMap(({ alerts }) => alerts)).toEqual(['thermal_tripped']);
    });

    it('get one probe through a breaker that is half open, for each tool', async () => {
      const limits = { ...OFF, breaker: { threshold: 1, recoverySeconds: 60 } };
      const { location } = await opened(fresh);
      const { database, ask, settle } = await openLimiters(location, { limits: Limits.parse(limits) });
      for (const tool of ['post', 'mail']) {
        await ask({ tool, lease: tool, atMs: 0 });
        await settle({ lease: tool, outcome: 'failure', atMs: 0 });
      }
      await database.close();

      const told = await askAtOnce(location, { limits, atMs: 60_000 });

      const probes = told.filter(({ kind }) => kind === 'granted').map(({ tool }) => tool);
      expect(probes.sort()).toEqual(['mail', 'post']);
      expect(told.filter(({ kind }) => kind === 'circuit_open')).toHaveLength(198);
    });
  });
});

const WHY = { by: 'ada', reason: 'wrong campaign', now: '2026-01-31T12:00:00.000Z' };
const PAUSE = { by: 'ada', reason: 'wrong campaign', time: WHY.now };
const LIMITS = Limits.parse({ cooldown: null, hourlyCap: 10_000, thermal: null });
const ROUNDS = 6;

describeOnEachDatabase('the pause of an operator', (fresh) => {
  it.each<[string, LimiterChoice, ClaimTerms]>([
    ['of everything, where nothing is limited', {}, NO_TERMS],
    ['of a tool, where nothing is limited', { tool: 'webhook' }, NO_TERMS],
    ['of everything, where calls are limited', {}, { ...NO_TERMS, limits: LIMITS }],
    ['of everything, where only agents are limited', {}, { ...NO_TERMS, perAgent: LIMITS }],
    ['of an agent, where only all calls are limited', { agent: 'agent-1' }, { ...NO_TERMS, limits: LIMITS }],
  ])('%s, is not lost to the claims and resets that flow meanwhile', async (_what, choice, terms) => {
    const database = await fresh();
    const [store, operator] = [await database.open(), await database.open()];
    await store.migrate();

    const kept: string[] = [];
    for (let round = 0; round < ROUNDS; round += 1) {
      const claims = Array.from({ length: 6 }, (_, at) => claimAndSettle(store, terms, `${round}/${at}`));
      await Promise.race(claims);
      await Promise.all([
        operator.pauses.pause(toPauseTarget(choice), PAUSE),
        store.limits.resetLimits(WHY),
        ...claims,
      ]);
      const after = await claimDraft(store, aClaim({ draftId: `${round}/after` }), terms);
      kept.push(after !== 'changed' && !after.claimed && after.why === 'stopped' ? after.stop.kind : 'lost');
      await operator.pauses.resume(toPauseTarget(choice), PAUSE);
    }

    expect(kept).toEqual(Array.from({ length: ROUNDS }, () => 'paused'));
  });
});

/** Some claims, one after the other. */
async function claimAndSettle(store: Store, terms: ClaimTerms, name: string): Promise<void> {
  for (let at = 0; at < 4; at += 1) {
    const draftId = `${name}/${at}`;
    const answer = await claimDraft(store, aClaim({ draftId }), terms);
    if (answer === 'changed' || !answer.claimed) return;
    await settleDraft(store, { draftId, outcome: 'completed', receipt: {}, by: 'attempt', time: WHY.now }, terms);
  }
}

async function opened(fresh: Fresh): Promise<{ readonly store: Store; readonly location: StoreLocation }> {
  const database = await fresh();
  const store = await database.open();
  await store.migrate();
  return { store, location: database.location };
}

/** Runs each task in its own process, all at once. */
async function race<T>(program: string, tasks: readonly object[]): Promise<T[]> {
  const children = await startChildren(program, tasks);
  return (await Promise.all(children.map((child) => child.go()))) as T[];
}

interface Told {
  readonly tool: string;
  readonly agent: string;
  readonly kind: string;
  readonly alerts: readonly LimitAlert[];
}

/** What 200 callers in four processes are told, who all ask for a call. */
async function askAtOnce(location: StoreLocation, task: object): Promise<Told[]> {
  const tasks = ['a', 'b', 'c', 'd'].map((name) => ({ location, name, atMs: 0, calls: 50, ...task }));
  return (await race<Told[]>('ask-limits.ts', tasks)).flat();
}
