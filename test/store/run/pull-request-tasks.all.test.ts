import { expect, it } from 'vitest';
import { agentWorkflowId } from '../../../src/contract/ids.ts';
import type { AgentStatus } from '../../../src/contract/agent/agent.ts';
import type { PullRequestFeedback } from '../../../src/contract/run/pipeline.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { anAgentInput, openedAgent } from '../../support/agent-record.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { RunOnStore } from '../../support/run-on-store.ts';

const URL = 'https://github.com/acme/my_shop/pull/12';
const files = [{ name: 'comments.txt', title: '1 open comment', text: 'Use cents.' }];
const agent = { id: 'claude', adapter: 'claude', objective: 'Answer.' } as const;

describeOnEachDatabase('the tasks of a pull request', (fresh) => {
  async function createTasks() {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    const open = (id: string, feedback: PullRequestFeedback = { url: URL, files }): Promise<void> =>
      new RunOnStore(store, id).open(aRunRequest([anAgentStage([], { agent, repository: { feedback } })]));

    /** Runs a task that is given the comment `ID@1`, to its end. */
    async function run(
      runId: string,
      status: AgentStatus,
      more: Partial<PullRequestFeedback> = { comments: [`${runId}@1`] },
    ): Promise<void> {
      const feedback = { url: URL, files, ...more };
      await open(runId, feedback);
      const id = agentWorkflowId(runId, 'work');
      const spec = { ...anAgentInput({ agent, repository: { feedback } }), runId };
      await store.agents.getOrCreate(id, { run: runId, agent: agent.id }, () => openedAgent(spec));
      await store.agents.update(id, (changing) => void (changing.agent = { ...changing.agent, status }));
      await database.execute(`update runs set ended_at = '2020-01-01T00:00:00.000Z' where id = '${runId}'`);
    }
    return { database, store, open, run, read: () => store.runs.readPullRequestTasks(URL) };
  }

  it('have seen the comments of delivered tasks only', async () => {
    const { run, read, database } = await createTasks();
    await run('completed', 'COMPLETED');
    await run('failed', 'FAILED');
    await run('cancelled', 'REVOKED');
    await run('pushed', 'REVOKED');
    await run('other', 'COMPLETED', { url: URL.replace('_', '-'), comments: ['other@1'] });
    for (const [runId, outcome] of [
      ['pushed', 'completed'],
      ['failed', 'verify_failed'],
    ])
      await database.execute(`insert into effect_claims (draft_id, digest, kind, run, agent, worker, claimed_at, due_at, draft, signature, outcome)
        values ('${runId}', '', 'git_push', '${runId}', 'claude', '', '', '', '{}', '', '${outcome}')`);

    expect(await read()).toEqual({ seen: ['completed@1', 'pushed@1'] });
  });

  it('are refused in a race with another one, and while that is open', async () => {
    const { open, read } = await createTasks();
    const ids = ['a', 'b', 'c', 'd'];
    // Without open connections, the first run would be saved before the others have connected.
    await Promise.all(ids.map(read));

    const results = await Promise.allSettled(ids.map((id) => open(id)));

    const [winner, ...others] = ids.filter((_, index) => results[index]?.status === 'fulfilled');
    expect(await read()).toEqual({ openRun: winner, seen: [] });
    expect(others).toEqual([]);
    await expect(open('later')).rejects.toMatchObject({
      type: 'InvalidInput',
      message: expect.stringMatching(/^Another task for \S+ is still open\. Wait until it has ended\.$/),
    });
    await open(winner ?? '');
    await open('another', { url: `${URL}3`, files });
  });

  it('do not block each other through an address with a template', async () => {
    const { open } = await createTasks();
    await open('a', { url: `${URL}{{run.id}}`, files });

    await expect(open('b', { url: `${URL}{{run.id}}`, files })).resolves.toBeUndefined();
  });

  it('have seen nothing if they are of version 0.3.0, and say so until another is delivered', async () => {
    const { run, read, database } = await createTasks();
    await run('old', 'COMPLETED', {});
    await database.execute("update agents set started_at = '2020-01-01T00:00:00.000Z'");
    expect(await read()).toEqual({ seen: [], isUnrecorded: true });

    await run('new', 'COMPLETED');
    expect(await read()).toEqual({ seen: ['new@1'] });
  });

  it('keep the ids of their comments when retention removes the texts', async () => {
    const { run, read, store } = await createTasks();
    await run('old', 'COMPLETED');

    const period = { from: '', before: '2021-01-01T00:00:00.000Z' };
    expect(await store.pruning.pruneRuns(period, { isDryRun: false, nowMs: Date.now() })).toBe(1);

    expect(await read()).toEqual({ seen: ['old@1'] });
    expect(JSON.stringify(await store.agents.get(agentWorkflowId('old', 'work')))).not.toContain('Use cents');
  });
});
