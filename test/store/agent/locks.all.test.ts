import { expect, it } from 'vitest';
import { anAgentInput, openedAgent } from '../../support/agent-record.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { until } from '../../support/until.ts';

const ID = 'agent/run-1/work';

describeOnEachDatabase('the lock on a task', (fresh) => {
  it('goes to one of several concurrent agents', async () => {
    const database = await fresh();
    const [one, other] = [await database.open(), await database.open()];
    await one.migrate();
    const holders = Array.from({ length: 10 }, (_, index) => `agent/run-${index}/work`);
    const has = await Promise.all(
      holders.map((holder, index) =>
        (index % 2 === 0 ? one : other).locks.acquire({ task: 'release', holder, seconds: 300 }),
      ),
    );

    const [first] = has;
    expect(holders).toContain(first);
    expect(has).toEqual(holders.map(() => first));
  });

  it('is free once the lock of a dead agent expires', async () => {
    const { locks } = await openFresh(fresh);
    const take = (holder: string, seconds: number) => locks.acquire({ task: 'release', holder, seconds });
    const began = performance.now();
    await take('the dead', 0.5);
    const early = await take('the next', 300);
    await until('the task', async () => (await take('the next', 300)) === 'the next');

    expect(early).toBe('the dead');
    expect(performance.now() - began).toBeGreaterThanOrEqual(500);
    expect(await take('the dead', 300)).toBe('the next');
  });

  it('stays with an agent that waits for people, until the agent ends', async () => {
    const { agents, locks } = await openFresh(fresh);
    const spec = anAgentInput({ task: 'release' });
    await agents.getOrCreate(ID, { run: 'run-1', agent: 'worker-1' }, () => openedAgent(spec));
    await locks.acquire({ task: 'release', holder: ID, seconds: 0.1 });
    await locks.keepUntilAgentEnds(ID);
    const later = async () => locks.acquire({ task: 'release', holder: 'another', seconds: 300 });
    const meanwhile = await later();
    await agents.update(ID, (changing) => changing.endUnsuccessfully('The run was cancelled.'));

    expect(meanwhile).toEqual(ID);
    expect(await later()).toBe('another');
  });
});
