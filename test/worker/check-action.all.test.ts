import type { Client } from '@temporalio/client';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { digestOf } from '../../src/contract/canonical.ts';
import { createActionChecker, createLocalChecker } from '../../src/worker/check-action.ts';
import { describeOnSqlite, openFresh } from '../support/databases.ts';
import { openDesk, type Desk } from '../support/desk.ts';

const action = { kind: 'ledger_done', target: { item: 'licences' }, payload: {} };
const [createdAt, expiresAt] = ['2020-01-01T00:00:00.000Z', '2020-01-02T00:00:00.000Z'];
const draft = {
  id: 'd1',
  ...action,
  agent: 'a',
  run: 'r',
  createdAt,
  expiresAt,
  digest: digestOf(action),
  keyId: 'unsigned',
};

describeOnSqlite('the check of an action before people are asked', (fresh) => {
  it('is left out without an executor, and never counts all requests for that', async () => {
    const store = await openFresh(fresh);
    const status = vi.spyOn(store.executors, 'readStatus');

    // It has no approvers to ask.
    const check = createActionChecker({} as Client, store);

    expect(await check(draft)).toEqual({ unchecked: 'no executor is running' });
    expect(status).not.toHaveBeenCalled();
  });
});

describe('the check in a process that is an executor', () => {
  let desk: Desk;
  beforeAll(async () => {
    desk = await openDesk();
  });
  afterEach(() => {
    vi.useRealTimers();
    vi.restoreAllMocks();
  });
  afterAll(() => desk.close());

  it('gives up after five seconds, even if the kind ignores its signal', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    vi.spyOn(desk.store.items, 'getItem').mockReturnValue(new Promise(() => undefined));

    const checked = createLocalChecker(desk.deps)(draft);
    await vi.advanceTimersByTimeAsync(5_000);

    expect(await checked).toEqual({ unchecked: 'the check took longer than 5 seconds' });
  });

  it('reports an error without its credentials, so that people are asked anyway', async () => {
    const token = `ghp_${'a1B2'.repeat(9)}`;
    vi.spyOn(desk.store.items, 'getItem').mockRejectedValue(new Error(`Refused ${token}`));

    const checked = await createLocalChecker(desk.deps)(draft);

    expect(checked).toEqual({ unchecked: expect.stringContaining('Refused') });
    expect(checked.unchecked).not.toContain(token);
  });
});
