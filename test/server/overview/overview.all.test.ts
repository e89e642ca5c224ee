import { afterEach, describe, expect, it, vi } from 'vitest';
import { addUsage } from '../../../src/policy/agent/budget.ts';
import { Clock } from '../../../src/server/frame/clock.ts';
import { splitPeriod } from '../../../src/server/overview/buckets.ts';
import { migrate } from '../../../src/store/database/migrate.ts';
import { MIGRATIONS } from '../../../src/store/database/migrations.ts';
import { openDatabase, type Store } from '../../../src/store/open.ts';
import { anAgentCall } from '../../support/agent-call-request.ts';
import { openedAgent } from '../../support/agent-record.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { executeAction } from '../../support/executed-action.ts';
import { PageWorld } from '../../support/page-world.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { openOn } from '../../support/requests.ts';
import { RunOnStore } from '../../support/run-on-store.ts';

const NOW = '2021-03-10T12:00:00.000Z';
const SESSION = { sessionId: 'claude/one', folder: '/srv/shop' };

afterEach(() => void vi.useRealTimers());

function setTime(time: string | number): void {
  vi.useFakeTimers({ now: new Date(time), toFake: ['Date'] });
}

function textOf(html: string): string {
  return html.replaceAll(/<[^>]*>/g, ' ').replaceAll(/\s+/g, ' ');
}

async function openOverview(store: Store) {
  const page = new PageWorld(store);
  await page.people('ana', 'eve');
  const read = async (query = '', { zone = 'UTC', person = 'ana' } = {}): Promise<string> =>
    textOf(await (await page.get(`/overview${query}`, `${await page.signIn(person)}; zone=${zone}`)).text());
  return { page, read };
}

/** Records a day of work on 9 March, whose calls at 18:20 UTC belong to 10 March in Kathmandu. */
async function recordWork(store: Store): Promise<void> {
  const time = '2021-03-09T18:20:00.000Z';
  const call = { ...SESSION, time, call: 'npm publish', rule: 'publish', because: 'it becomes public' };
  for (const result of ['allowed', 'asked', 'asked', 'approved', 'denied'] as const)
    await store.agentSessions.recordCall({ ...call, id: result, result });
  await store.agentSessions.addAllowedCallCounts([{ ...SESSION, startedAt: time, lastCallAt: time, allowed: 1_200 }]);
  const startMs = Date.parse('2021-03-09T10:00:00Z');
  for (const seconds of [20, 120, 900]) {
    setTime(startMs);
    const request = await openOn(store, anAgentCall());
    setTime(startMs + seconds * 1_000);
    await request.decide({ by: 'ana', verdict: 'approve' });
  }
  await new RunOnStore(store, 'run-1').open(aRunRequest([aGate()]));
  await store.agents.getOrCreate('agent/run-1/work', { run: 'run-1', agent: 'worker-1' }, () => openedAgent());
  for (const verdict of ['allow', 'deny', 'ask']) {
    await store.agents.update('agent/run-1/work', (changing) => {
      addUsage(changing, { usd: 0.25, tokens: 1_000 });
      changing.addFact('agent.event', { event: 'call', verdict });
    });
  }
  setTime(NOW);
}

describeOnEachDatabase('the overview', (fresh) => {
  it('says what to type before an agent has worked', async () => {
    const { read } = await openOverview(await openFresh(fresh));

    expect(await read()).toMatch(/govern\(tool\).*mandate keys create/);
  });

  it("sums calls, decisions, cost and runs by the viewer's days", async () => {
    const store = await openFresh(fresh);
    await recordWork(store);
    const { read } = await openOverview(store);

    const inUtc = await read();

    expect(inUtc).toMatch(/Calls allowed 1,202 .* Time to a decision 2 min Median of 3 decisions/);
    expect(inUtc).toContain('9 Mar 1,202 1 2 2 min $0.75 1 10 Mar 0 0 0 None Unknown 0');
    expect(await read('', { zone: 'Asia/Kathmandu' })).toContain('9 Mar 1 0 1 2 min $0.75 1 10 Mar 1,201 1 1 None');
    expect(await read('?period=24h')).toContain('Calls allowed 1,201 1 in the period before');
    expect(await read('?period=constructor')).toMatch(/is unknown.*Calls allowed 1,202/);
  });

  it("counts runs' actions by their outcome's day, and has no chart of what never happened", async () => {
    const store = await openFresh(fresh);
    const proposed = '2021-03-01T10:00:00.000Z';
    const failure = { error: 'Locked.', errorCause: { code: 'other' } } as const;
    for (const outcome of [{ receipt: {} }, { receipt: {} }, failure, 'unknown'] as const)
      await executeAction(store, {}, { proposed, executed: '2021-03-09T10:00:00.000Z', outcome });
    await executeAction(store, {}, { proposed, executed: proposed, outcome: { receipt: {} } });
    const call = { kind: 'tool_call', target: { tool: 'pay' }, payload: {} };
    await executeAction(store, { action: call }, { proposed, executed: NOW, outcome: { receipt: {} } });
    await executeAction(store, {}, { proposed });
    setTime(NOW);
    const { read } = await openOverview(store);

    const text = await read();

    expect(text).toContain('Actions of runs 4 1 in the period before 2 done, 1 failed, 1 without an outcome yet');
    expect(text).toContain('8 Mar 0 9 Mar 4 10 Mar 0');
    expect(text).not.toMatch(/Calls|Time to a decision|Cost of runs/);
  });

  it('keeps the chart of something that only happened long ago', async () => {
    const store = await openFresh(fresh);
    await recordWork(store);
    setTime('2021-09-01T12:00:00.000Z');
    const { read } = await openOverview(store);

    expect(await read()).toMatch(/Calls allowed 0 .*Calls denied 0 .*Time to a decision None/);
  });

  it('is joined by an empty list of runs that suggests a job', async () => {
    const { page } = await openOverview(await openFresh(fresh));

    const text = textOf(await (await page.get('/runs', await page.signIn('ana'))).text());

    expect(text).toContain('Start a job mandate run FILE');
    expect(text).not.toContain('mandate do');
  });

  it('shows reported tokens, and no cost that nobody reported', async () => {
    const store = await openFresh(fresh);
    await recordWork(store);
    const { read } = await openOverview(store);
    expect(await read('?period=24h')).toMatch(/Cost of runs Unknown .*No agent reported its usage/);

    await store.agents.update('agent/run-1/work', (changing) => addUsage(changing, { tokens: 2_400 }));

    expect(await read('?period=24h')).toMatch(/Cost of runs Unknown .*2\.4K tokens reported, without prices/);
  });

  it('has the same figures for a record from before its tables', async () => {
    const [current, old] = [await fresh(), await fresh({ isEmpty: true })];
    const store = await current.open();
    await store.migrate();
    await recordWork(store);
    const [source, target] = await Promise.all([openDatabase(current.location), openDatabase(old.location)]);
    try {
      await migrate(target, Object.fromEntries(Object.entries(MIGRATIONS).filter(([name]) => name < '0031')));
      for (const table of ['ledger', 'requests', 'runs', 'agents', 'agent_sessions'] as const) {
        const rows: object[] = await source.read((db) => db.selectFrom(table).selectAll().execute());
        // The database generates the first column, and later migrations add the others.
        const values = rows.map((row) => ({
          ...row,
          askingAbout: undefined,
          askedAt: undefined,
          hasFailedAction: undefined,
          hasFailed: undefined,
          continues: undefined,
          searchText: undefined,
          ...(table === 'runs' && { requester: undefined }),
          isDry: undefined,
          usage: undefined,
          // These had other names then.
          ...('callId' in row && { callId: undefined, lastCall: row.callId }),
          ...('changeId' in row && { changeId: undefined, lastChange: row.changeId }),
        }));
        await target.write((tx) => tx.insertInto(table).values(values).execute());
      }
    } finally {
      await Promise.all([source.close(), target.close()]);
    }
    const upgraded = await old.open();

    await upgraded.migrate();

    const days = splitPeriod(2, new Clock(Date.now(), 'Asia/Kathmandu')).current;
    expect(await upgraded.overview.readFigures(days)).toEqual(await store.overview.readFigures(days));
    expect(await upgraded.overview.listHabits({ minCount: 3, limit: 5 })).toMatchObject([{ count: 3 }]);
  });

  it('lists what waits and who works, and is all right until an alarm', async () => {
    const store = await openFresh(fresh);
    const { page, read } = await openOverview(store);
    await page.ask({ title: 'Send the figures' });
    const time = new Date().toISOString();
    await store.agentSessions.addAllowedCallCounts([{ ...SESSION, startedAt: time, lastCallAt: time, allowed: 1 }]);

    expect(await read()).toMatch(
      /running normally.*Waiting for you 1 .*Send the figures.*Agents at work 1 .*Claude Code/,
    );
    expect(await read('', { person: 'eve' })).toContain('Waiting for others 1');
    await executeAction(store, {}, { proposed: time, executed: time, outcome: 'unknown' });
    await executeAction(store, {}, { proposed: time });

    const alarmed = await read();
    expect(alarmed).toMatch(/No executor is running.*1 action may or may not/);
    expect(alarmed).not.toContain('running normally');
  });
});

describe('the parts of a period', () => {
  it('follow a change of the clocks', () => {
    const { current } = splitPeriod(7, new Clock(Date.parse('2021-03-29T22:30:00Z'), 'Europe/Berlin'));

    expect(current.map(({ label }) => label).at(-1)).toBe('30 Mar');
    expect(current[4]).toEqual({ from: '2021-03-27T23:00:00.000Z', to: '2021-03-28T22:00:00.000Z', label: '28 Mar' });
  });

  it("begin at the viewer's full hours", () => {
    const { current, previous } = splitPeriod(1, new Clock(Date.parse('2021-03-10T12:05:00Z'), 'Asia/Kolkata'));

    expect(current).toHaveLength(24);
    expect(current.at(-1)).toEqual({
      from: '2021-03-10T11:30:00.000Z',
      to: '2021-03-10T12:30:00.000Z',
      label: '17:00',
    });
    expect(previous).toEqual({ from: '2021-03-08T12:30:00.000Z', to: '2021-03-09T12:15:00.000Z' });
  });
});
