import { expect, it } from 'vitest';
import { Clock } from '../../../src/server/frame/clock.ts';
import { readTimelineEvents } from '../../../src/server/record/timeline-event.ts';
import type { AllowedCalls, RecordedCall } from '../../../src/store/agent/agent-sessions.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { openOn } from '../../support/requests.ts';

const at = (second: number): string => `2026-01-31T12:00:${String(second).padStart(2, '0')}.000Z`;

const allowed = (sessionId: string, second: number, count = 1): AllowedCalls => ({
  sessionId,
  folder: '/shop',
  startedAt: at(second),
  lastCallAt: at(second),
  allowed: count,
});

const aCall = (changes: Partial<RecordedCall> = {}): RecordedCall => ({
  sessionId: 'claude/s1',
  folder: '/shop',
  id: 'call-1',
  result: 'denied',
  time: at(5),
  call: 'git push --force',
  rule: 'rewrite-shared-branch',
  because: 'others build on this branch',
  ...changes,
});

describeOnEachDatabase('sessions of coding agents', (fresh) => {
  it('are listed page by page, newest first', async () => {
    const { agentSessions } = await openFresh(fresh);
    await agentSessions.addAllowedCallCounts([allowed('claude/a', 1), allowed('codex/b', 3), allowed('claude/c', 3)]);

    const first = await agentSessions.list({ limit: 2 });
    const second = await agentSessions.list({ limit: 2, after: first.at(-1) });

    expect(first.map(({ sessionId }) => sessionId)).toEqual(['codex/b', 'claude/c']);
    expect(second).toEqual([
      {
        ...allowed('claude/a', 1),
        client: 'claude',
        denied: 0,
        asked: 0,
        approved: 0,
      },
    ]);
  });

  it('list a question in the terminal once, with its answer', async () => {
    const store = await openFresh(fresh);
    const { agentSessions, timelines } = store;
    const asked = aCall({ result: 'asked', askedIn: 'terminal' });
    const answer = { ...asked, time: at(9), hasRun: false };
    await agentSessions.recordCalls([
      asked,
      answer,
      { ...answer, hasRun: true },
      { ...asked, id: 'call-2', time: at(20) },
    ]);

    const lists = [
      await timelines.listOfSession({ sessionId: 'claude/s1', stage: undefined, limit: 10 }),
      await timelines.listOfAgent({ agent: 'claude', period: { from: at(0), to: at(59) }, limit: 10 }),
    ];
    for (const items of lists)
      expect(await readTimelineEvents(items, store, new Clock(0, 'UTC'))).toMatchObject([
        { result: 'Asked in the terminal', kind: 'idle', href: undefined },
        { result: 'Asked in the terminal, did not run', kind: 'rejected' },
      ]);
    expect(await agentSessions.get('claude/s1')).toMatchObject({ asked: 2, approved: 0, denied: 0 });
  });

  it('count calls by result, with each recorded call once', async () => {
    const { agentSessions, ledger } = await openFresh(fresh);
    await agentSessions.recordCall(aCall());
    await agentSessions.recordCall(aCall());
    await agentSessions.recordCall(aCall({ id: 'r1', result: 'asked', requestId: 'r1', time: at(9) }));
    await agentSessions.addAllowedCallCounts([allowed('claude/s1', 7, 40)]);
    await agentSessions.addAllowedCallCounts([allowed('claude/s1', 8, 2)]);

    expect(await agentSessions.get('claude/s1')).toMatchObject({
      startedAt: at(5),
      lastCallAt: at(9),
      allowed: 42,
      denied: 1,
      asked: 1,
      approved: 0,
    });
    const entries = await ledger.listEntries({ run: 'session/claude/s1' });
    expect(entries.map(({ type, body }) => [type, body['request']])).toEqual([
      ['call.denied', undefined],
      ['call.asked', 'r1'],
    ]);
  });

  it('end, and are reopened by their next call', async () => {
    const { agentSessions } = await openFresh(fresh);
    await agentSessions.addAllowedCallCounts([allowed('claude/s1', 1)]);
    await agentSessions.markEnded('claude/s1', at(5));
    await agentSessions.addAllowedCallCounts([allowed('claude/s1', 4)]);
    expect(await agentSessions.get('claude/s1')).toMatchObject({ allowed: 2, endedAt: at(5) });
    await agentSessions.addAllowedCallCounts([allowed('claude/s1', 6)]);

    expect((await agentSessions.get('claude/s1'))?.endedAt).toBeUndefined();
  });

  it('hear once of the decision about each request that they wait for', async () => {
    const store = await openFresh(fresh);
    const { agentSessions } = store;
    const [decided, open] = [await openOn(store), await openOn(store)];
    for (const { requestId } of [decided, open, decided])
      await agentSessions.saveRequestToReportLater('claude/s1', requestId);
    expect(await agentSessions.getStatus('claude/s1')).toEqual({ decided: [], isWaiting: true });
    await decided.decide({ verdict: 'approve', by: 'ana' });

    expect(await agentSessions.getStatus('claude/s1')).toEqual({
      decided: [decided.requestId],
      isWaiting: true,
    });
    expect(await agentSessions.getStatus('claude/s2')).toEqual({ decided: [], isWaiting: false });
    const news = await Promise.all(
      [1, 2].map(() => agentSessions.takeRequestsToReport('claude/s1', [decided.requestId])),
    );
    expect(news.flat()).toEqual([decided.requestId]);
  });

  it.each(['claude', 'claude/s1'])('are stopped while %s is revoked', async (agent) => {
    const { agentSessions, trust } = await openFresh(fresh);
    const order = { agent, by: 'olga', reason: 'it went astray', time: at(1) };
    await trust.setRevoked({ ...order, order: 'revoke', orderId: '1' });

    const stop = { what: agent, by: 'olga', reason: 'it went astray' };
    expect(await agentSessions.getStatus('claude/s1')).toEqual({ stop, decided: [], isWaiting: false });
    expect((await agentSessions.getStatus('codex/s1')).stop).toBeUndefined();
    await trust.setRevoked({ ...order, order: 'reinstate', orderId: '2' });
    expect((await agentSessions.getStatus('claude/s1')).stop).toBeUndefined();
  });
});
