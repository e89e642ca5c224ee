import { expect, it, onTestFinished, vi } from 'vitest';
import { getNextAgentStep } from '../../../src/agent-runtime/agent-record.ts';
import { withTaskLock } from '../../../src/activities/agent/task-lock.ts';
import type { AgentWork } from '../../../src/activities/agent/turn/agent-work.ts';
import { anAgentInput, openedAgent } from '../../support/agent-record.ts';
import { describeOnSqlite } from '../../support/databases.ts';
import { until } from '../../support/until.ts';

const ID = 'agent/run-1/work';
const EXPIRE = "update locks set until = '2000-01-01T00:00:00.000Z'";
const WORK: AgentWork = { signal: new AbortController().signal, hasWaited: false, setWaiting: () => undefined };

describeOnSqlite('an agent whose stage names a task', (fresh) => {
  async function opened(lockSeconds: number) {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    const agent = await store.agents.getOrCreate(ID, { run: 'run-1', agent: 'worker-1' }, () =>
      openedAgent(anAgentInput({ task: 'release' })),
    );
    return { database, store, agent, deps: { store, lockSeconds } };
  }

  it('is retried until no other agent has the task, and reports the wait once', async () => {
    const { database, store, agent, deps } = await opened(300);
    await store.locks.acquire({ task: 'release', holder: 'another', seconds: 3_600 });
    const waited: boolean[] = [];
    const setWaiting = (isWaiting: boolean): void => void waited.push(isWaiting);
    const attempt = (hasWaited: boolean): Promise<unknown> =>
      withTaskLock(ID, agent, deps, { ...WORK, hasWaited, setWaiting }, async () => ({ do: 'finish' }));

    await expect(attempt(false)).rejects.toThrow(
      'Agent agent/run-1/work is waiting for the task "release", because another agent is working on it.',
    );
    await expect(attempt(true)).rejects.toMatchObject({ category: 'BENIGN', nextRetryDelay: 2_000 });
    expect(waited).toEqual([true, true]);
    expect((await store.agents.get(ID))?.program?.wait).toEqual({ code: 'task_locked' });
    await database.execute(EXPIRE);
    const next = await attempt(true);

    expect(next).toEqual({ do: 'finish' });
    expect(await store.ledger.listEntries({ run: 'run-1', type: 'agent.waits' })).toEqual([
      expect.objectContaining({ body: { stage: 'work', task: 'release' } }),
    ]);
  });

  it('waits within a turn, because turns cannot be retried', async () => {
    const { store, agent, deps } = await opened(300);
    await store.locks.acquire({ task: 'release', holder: 'another', seconds: 1 });

    const next = await withTaskLock(ID, { ...agent, phase: 'EXECUTE' }, deps, WORK, async () => ({
      do: 'finish',
    }));

    expect(next).toEqual({ do: 'finish' });
    expect((await store.agents.get(ID))?.program?.wait).toBeUndefined();
  });

  it("keeps the task beyond the lock's duration while it works", async () => {
    const { database, store, agent, deps } = await opened(3_000);
    onTestFinished(() => void vi.useRealTimers());
    let holder = '';
    await withTaskLock(ID, agent, deps, WORK, async () => {
      await database.execute(EXPIRE);
      vi.setSystemTime(Date.now() + 3_000_000);
      await until('the renewal', async () => (await database.query("select 1 from locks where until > '2001'"))[0]);
      holder = await store.locks.acquire({ task: 'release', holder: 'another', seconds: 300 });
      return { do: 'finish' };
    });

    expect(holder).toBe(ID);
  });

  it('is stopped and revoked if it loses the task', async () => {
    const { database, store, agent, deps } = await opened(0.5);
    const revoked = await withTaskLock(ID, agent, deps, WORK, async ({ signal }) => {
      await database.execute("update locks set holder = 'another', until = '2999-01-01T00:00:00.000Z'");
      await until('the end of its work', () => signal.aborted);
      throw signal.reason;
    });
    const next = await getNextAgentStep(ID, revoked, store);

    expect(next).toEqual({ do: 'give up' });
    const violations = await store.ledger.listEntries({ run: 'run-1', type: 'violation' });
    expect(violations).toMatchObject([{ body: { type: 'LOCK_EXPIRED', response: 'revoke' } }]);
  });
});
