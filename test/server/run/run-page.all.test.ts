import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { wordRunEnd } from '../../../src/activities/notification/run-end-wording.ts';
import { eventText } from '../../../src/cli/run/event-text.ts';
import { applyEvent, UNSTARTED_RUN } from '../../../src/cli/run/live-run.ts';
import { reportText, summaryText } from '../../../src/cli/run/report-text.ts';
import { runText } from '../../../src/cli/run/run-text.ts';
import { runTreeLines } from '../../../src/cli/run/tree.ts';
import { PageWorld } from '../../support/page-world.ts';
import { aRunRequest } from '../../support/pipelines.ts';
import { readUnfoldedText } from '../../support/unfolded-text.ts';
import { until } from '../../support/until.ts';
import { Offboarding, revoke } from '../../workflows/plan/offboarding.ts';
import { tool } from '../../workflows/workflow-agent/model.ts';
import { ANA, Run } from '../../workflows/workflow-agent/world.ts';

const CANCEL = { order: 'cancel', by: 'gus', reason: 'the wrong Jonas' } as const;

const world = new Offboarding();
let page: PageWorld;
const cookies = new Map<string, string>();
beforeAll(async () => {
  await world.open();
  await world.startWorker();
  page = new PageWorld(world.mandate.store, { mandate: world.client, operators: [{ id: 'gus' }] });
  await page.people('ana', 'gus');
  for (const person of ['ana', 'gus']) cookies.set(person, await page.signIn(person));
});
afterAll(() => world.close());

const readHtml = async (path: string, person = 'gus') => (await page.get(path, cookies.get(person))).text();
const readPage = async (path: string, person?: string) => readUnfoldedText(await readHtml(path, person));

async function cancelAtPlan(): Promise<Run> {
  const { run } = await world.plan([revoke('Slack')]);
  await world.client.operate(run.id, CANCEL);
  await run.result();
  return run;
}

/** Returns what `mandate run` prints and shows while it follows a run to its end. */
async function follow({ id }: Run): Promise<string> {
  let live = UNSTARTED_RUN;
  const lines = [];
  for await (const event of world.client.follow(id)) {
    live = applyEvent(live, event);
    lines.push(eventText(event, live), ...runTreeLines(live, Date.now(), 20));
  }
  return [...lines, summaryText(await world.client.result(id))].join('\n');
}

describe('a cancelled run', () => {
  it('says who cancelled it and why', async () => {
    const { id } = await cancelAtPlan();

    const views = [
      ...(await Promise.all(
        [`/runs/${id}`, `/runs?q=${id}`, `/runs/${id}/report`].map((path) => readPage(path, 'ana')),
      )),
      runText(await world.client.show(id)),
      reportText(await world.client.report(id)),
    ];
    for (const view of views) expect(view).toContain('Cancelled by gus: the wrong Jonas');
  });

  it("doesn't call its stage failed", async () => {
    const { id } = await cancelAtPlan();
    const report = await world.client.report(id);

    const paths = [`/runs/${id}/report`, `/runs/${id}/stages/work`];
    const views = [...(await Promise.all(paths.map((path) => readPage(path)))), reportText(report)];
    for (const view of [...views, JSON.stringify(wordRunEnd(report))]) expect(view).not.toMatch(/failed/i);
    expect(await readHtml(`/runs/${id}`)).toMatch(/stage-status is-idle">Cancelled/);
    expect(report.stages).toMatchObject([{ status: 'failed', endCause: 'cancelled' }]);
    expect((await world.mandate.store.roster.get('oncall', Date.now())).activity.stages.failed).toBe(0);
  });

  it('links to its continuation, and no longer offers to run again', async () => {
    const { id } = await cancelAtPlan();
    expect(await readPage(`/runs/${id}`)).toContain('Run again');

    await world.client.start({ of: id, from: 'work', requester: 'gus' }, { runId: `after-${id}` });
    await new Run(world, `after-${id}`).next();

    expect(await readHtml(`/runs/${id}`)).toContain(`<a href="/runs/after-${id}">a later run</a>`);
    expect(await readPage(`/runs/${id}`)).not.toContain('Run again');
    expect(await readHtml(`/runs/after-${id}`)).toContain(`<a href="/runs/${id}">an earlier run</a>`);
    const shown = runText(await world.client.show(id));
    expect(shown).toMatch(new RegExp(`continued as +after-${id}`));
    expect(shown).not.toContain('mandate run --of');
  });
});

it('calls a rejected gate, its container and the gate beside it what they are', async () => {
  const gate = (name: string) => ({ kind: 'gate' as const, name, approval: { title: name, ...ANA } });
  const both = { kind: 'parallel' as const, name: 'checks', branches: [[gate('legal')], [gate('finance')]] };
  await world.client.start(aRunRequest([both]), { runId: 'two-gates' });
  const open = await until('both requests', async () => {
    const items = await world.client.inbox({ run: 'two-gates' });
    return items.length === 2 && items;
  });
  const { requestId } = open.find(({ stage }) => stage === 'finance')!;
  await world.client.decide(requestId, { by: 'ana', verdict: 'reject', reason: 'too dear' });
  await world.client.result('two-gates');

  const shown = runText(await world.client.show('two-gates'));
  expect(shown).toMatch(/checks +parallel +rejected.*legal +gate +cancelled.*finance +gate +rejected/s);
  expect(await readPage('/runs/two-gates')).toContain('Rejected in the “finance” stage');
  expect(await readPage('/runs/two-gates/report')).toMatch(/checks parallel Rejected.*legal gate Cancelled/);
});

it('has no button for the log of a workflow agent, which keeps none here', async () => {
  const { run } = await world.plan([revoke('Broken')]);
  await run.decide('approve');
  (await run.next()).finish();
  await run.result();

  const shown = await readPage(`/runs/${run.id}`);
  expect(shown).toMatch(/Failed.*Run again/);
  expect(shown).not.toContain('Open log');
  expect(await readPage('/agents')).toMatch(/Jobs.* [1-9] failed/);
});

it('has no link to the run of an action that was dispatched without one', async () => {
  const action = { kind: 'revoke_access', target: { employee: 'Jonas', system: 'Unreachable' }, payload: {} };
  const [alone, asked] = [randomUUID(), randomUUID()];
  const request = { draftId: alone, run: 'nightly', stage: 'sync', agent: 'cron', requester: 'priya', action };
  await world.client.dispatch({ ...request, approval: 'none' });
  await until('an unknown outcome', async () => (await world.client.unknowns()).some(({ run }) => run === 'nightly'));
  await world.client.dispatch({
    ...request,
    draftId: asked,
    approval: ANA,
    action: { ...action, payload: { reason: 'again' } },
  });
  await until('a request', async () => (await world.client.inbox({ run: 'nightly' })).length > 0);

  for (const path of [
    `/requests/${alone}`,
    `/requests/${asked}`,
    '/unknown',
    '/agents/cron',
    '/agents/cron/actions.csv',
  ]) {
    const html = await readHtml(path);
    expect(html).toMatch(/Revoke|revoke_access/);
    expect(html).not.toContain('/runs/nightly');
  }
});

describe('a plan whose items have unknown outcomes', () => {
  async function setAside(): Promise<Run> {
    const busy = (employee: string) =>
      tool('revoke_access', { target: { employee, system: 'Busy' }, payload: {}, plan_item: employee });
    const plan = { agent: true, exact: true, item: 'person', approval: ANA } as const;
    const { run } = await world.plan([busy('Jonas'), busy('Mira')], { stage: { plan } });
    await run.decide('approve');
    await until('both outcomes', async () => (await world.client.show(run.id)).waits?.length === 2);
    return run;
  }

  it('names each of them on the page and in the terminal, and counts them in the list', async () => {
    const { id } = await setAside();

    const [notices] = /<div class="notices".*?<\/section>/s.exec(await readHtml(`/runs/${id}`)) ?? [''];
    expect(readUnfoldedText(notices)).toMatch(/“Revoke Jonas's.*an operator.*“Revoke Mira's.*an operator/);
    expect(runText(await world.client.show(id)).match(/mandate reconcile/g)).toHaveLength(2);
    expect(await readPage(`/runs?q=${id}`)).toContain('2 actions are waiting for an operator');
  });

  it("starts the failure of a reconciled step with the service's words", async () => {
    const run = await setAside();
    const { draftId } = await run.action('needs_reconciliation');

    await world.client.reconcile(draftId, { outcome: 'did_not_happen', by: 'gus', reason: 'no reason given' });

    const { error } = await world.client.draft(draftId);
    expect(error).toBe('Too many changes today. gus found that the action did not happen.');
  });
});

it('shows no stage, kind or phase for a job with one agent, except under the technical details', async () => {
  const technical = /\b(?:[Ss]tages?|[Pp]hases?|[Pp]ipeline|[Kk]ind|PLAN|EXECUTE|work:|revoke_access)/;
  const readViews = async ({ id }: Run): Promise<string[]> => [
    ...(await Promise.all(
      ['ana', 'gus'].flatMap((who) => [readPage(`/runs/${id}`, who), readPage(`/runs?q=${id}`, who)]),
    )),
    runText(await world.client.show(id)),
  ];
  const run = await world.start();
  const prompt = await run.next();
  const views = await readViews(run);
  expect(await readHtml(`/runs/${run.id}`)).toMatch(/Technical details.*aria-label="Phases"/s);

  (await prompt.step(revoke('Slack'), revoke('Broken'), revoke('Jira'))).finish();
  await run.request();
  views.push(...(await readViews(run)));
  await run.decide('approve');
  (await run.next()).finish('Slack is done.');
  views.push(await follow(run), ...(await readViews(run)));

  for (const view of views) expect(view).not.toMatch(technical);
});
