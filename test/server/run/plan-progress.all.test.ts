import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { eventText } from '../../../src/cli/run/event-text.ts';
import { applyEvent, UNSTARTED_RUN } from '../../../src/cli/run/live-run.ts';
import { reportText, summaryText } from '../../../src/cli/run/report-text.ts';
import { runText } from '../../../src/cli/run/run-text.ts';
import { runTreeLines } from '../../../src/cli/run/tree.ts';
import { PageWorld } from '../../support/page-world.ts';
import { readUnfoldedText } from '../../support/unfolded-text.ts';
import { until } from '../../support/until.ts';
import { fourteenActions, Offboarding, payExpenses, revoke } from '../../workflows/plan/offboarding.ts';
import { tool } from '../../workflows/workflow-agent/model.ts';
import type { Run } from '../../workflows/workflow-agent/world.ts';

const BY_FAY = { approval: { approvers: [{ id: 'fay' }], editable: ['reason'] } };

const world = new Offboarding();
let page: PageWorld;
let cookie: string;
beforeAll(async () => {
  await world.open();
  await world.startWorker();
  page = new PageWorld(world.mandate.store);
  await page.people('ana', 'fay');
  cookie = await page.signIn('ana');
});
afterAll(() => world.close());

const readPage = async ({ id }: Run, path = '') =>
  readUnfoldedText(await (await page.get(`/runs/${id}${path}`, cookie)).text());
const readSteps = async ({ id }: Run) => (await world.client.show(id)).plans?.[0]?.steps ?? [];
const readStatuses = async (run: Run) => (await readSteps(run)).map(({ status }) => status);

async function finish(run: Run) {
  (await run.next()).finish();
  return world.client.result(run.id);
}

/** Returns every line and tree that the follower shows. */
async function follow({ id }: Run): Promise<string> {
  let live = UNSTARTED_RUN;
  const lines = [];
  for await (const event of world.client.follow(id)) {
    live = applyEvent(live, event);
    lines.push(eventText(event, live), ...runTreeLines(live, Date.now(), 20));
  }
  return lines.join('\n');
}

describe.concurrent('the progress of an exact plan', () => {
  it('lists each step once, and reports who approved its action', async () => {
    const { run, planId } = await world.plan([revoke('Slack'), revoke('Payroll'), payExpenses('C-1', 2_000)]);
    await run.decide('approve', { edits: { skip: [2] } });
    await run.request(planId);

    const text = await readPage(run);
    expect(text).toContain(
      "1 of 2 done, 1 skipped, needs a decision 1. Revoke Jonas's access to Slack Done Result Ticket: HD-4711 2. Revoke Jonas's access to Payroll Skipped by an approver",
    );
    for (const shown of [text, runText(await world.client.show(run.id))]) {
      expect(shown.match(/Slack/g)).toHaveLength(1);
      expect(shown).toMatch(/waiting for a decision from .*fay/i);
    }
    await run.decide('approve', { by: 'fay' });
    const report = await finish(run);

    expect(report.effects.map(({ step, approvedIn, approvedBy }) => [step, approvedIn, approvedBy])).toEqual([
      [1, planId, ['ana']],
      [3, undefined, ['fay']],
    ]);
    expect(JSON.stringify(report)).not.toContain('DE02');
    expect(summaryText(report).match(/Slack|Payroll/g)).toEqual(['Payroll']);
    for (const shown of [reportText(report), await readPage(run, '/report')])
      expect(shown).toMatch(/Slack.*ana, as step 1 of the plan.*Payroll +1 +Skipped/s);
    expect(await follow(run)).toMatch(
      /skipped.*step 2 of 3[^]*step 1 of 3, .*Slack: running[^]*Slack: completed\n +Ticket: HD-4711/,
    );
  });

  it('says where and why it stopped, and which steps the agent made up for', async () => {
    const { run } = await world.plan([revoke('Broken'), revoke('Jira'), revoke('Zoom')]);
    await run.decide('approve');
    const retried = (await run.next()).step(revoke('Jira'));
    await run.decide('approve');
    (await retried).finish();
    await run.result();

    expect(await readStatuses(run)).toEqual(['failed', 'done', 'not_started']);
    const text = await readPage(run);
    expect(text).toMatch(/The plan stopped at step 1\. Not done .*Broken Failed: The system is read-only/);
    expect(text).not.toContain('Warning');
    expect(text.match(/Jira.{28}/g)).toEqual(['Jira Done after the plan stopped']);
    expect(await follow(run)).toContain('The plan stopped at step 1');
  });

  it('tells an edited step and a rejected one from what was planned', async () => {
    const plan = { agent: true as const, exact: true, approval: { approvers: [{ id: 'ana' }, { id: 'fay' }] } };
    const { run } = await world.plan([revoke('Slack', 'left'), revoke('Jira')], { ...BY_FAY, stage: { plan } });
    await run.decide('approve');
    await run.decide('approve', { by: 'fay', edits: { reason: 'retired' } });
    await run.decide('reject', { by: 'fay' });

    expect((await finish(run)).effects.map(({ approvedBy }) => approvedBy)).toEqual([['fay'], undefined]);
    expect(await readPage(run)).toMatch(/Jira Rejected by fay.*Slack Done, with an approver's edits/);
  });

  it('shows an unknown outcome as neither done nor failed', async () => {
    const { run } = await world.plan([revoke('Unreachable'), revoke('Jira')]);
    await run.decide('approve');
    await run.action('needs_reconciliation');

    expect(await readStatuses(run)).toEqual(['unknown', 'not_started']);
  });

  it('waits for a pause, and for nothing once the run is cancelled', async () => {
    const { run, planId } = await world.plan([revoke('Slack'), revoke('Jira')], BY_FAY);
    await run.decide('approve');
    await run.request(planId);
    await world.client.operate(run.id, { order: 'pause', by: 'gus', reason: 'wait' });
    await run.decide('approve', { by: 'fay' });
    await until('the pause', async () => (await readSteps(run))[0]?.waitsFor === 'a pause to end');
    await world.client.operate(run.id, { order: 'cancel', by: 'gus', reason: 'he stays' });
    await run.result();

    expect(await readStatuses(run)).toEqual(['not_run', 'not_started']);
    expect(await readPage(run)).toContain('0 of 2 done, stopped at step 1');
  });
});

describe.concurrent("the warnings of an exact plan's run", () => {
  const invalid = () =>
    tool('revoke_access', { target: { employee: 'Jonas', system: 'Jira' }, payload: { reason: 1 } });

  it.each([
    ['corrected', 'Jira', [], []],
    ['corrected and unticked', 'Jira', [1], []],
    ['left out by the agent', 'Zoom', [], ['action_not_run']],
  ])('after a refused step was %s', async (_, system, skip, codes) => {
    const { run } = await world.plan([invalid(), revoke(system)]);
    await run.decide('approve', skip.length === 0 ? {} : { edits: { skip } });

    expect((await finish(run)).warnings?.map(({ code }) => code)).toEqual(codes);
    expect(await run.entries('proposal.refused')).toHaveLength(1);
  });

  it("don't count an unticked step that the agent proposes again", async () => {
    const { run } = await world.plan([revoke('Jira')]);
    await run.decide('approve', { edits: { skip: [1] } });
    (await (await run.next()).step(revoke('Jira'))).finish();

    expect(await run.result()).toMatchObject({ status: 'completed', warnings: [] });
  });
});

it('reads the store as often for fourteen steps as for two', async () => {
  const reads = [];
  for (const calls of [[revoke('Slack'), revoke('Jira')], fourteenActions()]) {
    const { run } = await world.plan(calls);
    await run.decide('approve');
    await finish(run);
    // The workers use the original, so only the page's reads count. A sign-in is renewed from time to time.
    const onRead = vi.fn<(part: object, name: string) => unknown>((part, name) => Reflect.get(part, name));
    const parts = Object.entries(world.mandate.store).map(([name, part]) => [
      name,
      typeof part === 'object' && name !== 'sessions' && name !== 'tokens' ? new Proxy(part, { get: onRead }) : part,
    ]);
    expect((await new PageWorld(Object.fromEntries(parts)).get(`/runs/${run.id}`, cookie)).status).toBe(200);
    reads.push(onRead.mock.calls.map(([, name]) => name).sort());
  }

  expect(reads[1]).toEqual(reads[0]);
});

it('keeps only the outcomes and approvers of a pruned run', async () => {
  const { run } = await world.plan([revoke('Slack'), revoke('Payroll')]);
  await run.decide('approve', { edits: { skip: [2] } });
  await finish(run);
  const { pruning } = world.mandate.store;
  const due = [
    { from: '', before: '9999' },
    { isDryRun: false, nowMs: Date.now() },
  ] as const;
  await pruning.pruneRequests(...due);
  await pruning.pruneRuns(...due);

  const { plans, effects } = await world.client.report(run.id);
  expect(plans).toBeUndefined();
  expect(effects[0]?.title).toBeUndefined();
  expect(effects[0]?.approvedBy).toEqual(['ana']);
  expect(await readPage(run)).toContain("Retention has removed this run's details");
  expect(await readPage(run)).not.toContain('Payroll');
});
