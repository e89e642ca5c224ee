import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { openCli, type Cli } from '../../cli/support/mandate-cli.ts';
import { expectEqualsReloaded } from '../../support/live-page.ts';
import { DESK, startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { findPageFaults } from '../../support/page-faults.ts';
import { until } from '../../support/until.ts';
import { Offboarding, REPLAN, revoke } from '../../workflows/plan/offboarding.ts';
import { Run } from '../../workflows/workflow-agent/world.ts';

const GUS = { by: 'gus', reason: 'the wrong Jonas' };
const EVERYTHING = { scope: 'everything' } as const;
const AGENT = { scope: 'agent', agent: 'oncall' } as const;
const PATIENTLY = { timeout: 90_000, interval: 250 };
const TABS = ['running', 'waiting', 'failed'] as const;

interface Expected {
  readonly run: string;
  /** The tab that lists the run, apart from All. */
  readonly tab?: (typeof TABS)[number];
  /** The label of the plan that is open, once it has been decided. */
  readonly plan?: string;
  /** Whether the page of a plan that is still waiting warns that its steps wouldn't start. */
  readonly warnsOfHold?: boolean;
  readonly buttons: readonly string[];
}

const OPEN = ['Pause', 'End run…'];

describe.skipIf(inject('chromium') === '')('a run in a browser and a terminal', () => {
  const world = new Offboarding();
  let site: PageInBrowser;
  let cli: Cli;
  let tabs: Record<'overview' | 'list' | 'run' | 'plan', Page>;
  let run: Run;
  let planId: string | undefined;

  beforeAll(async () => {
    await world.open({ config: { operators: [{ id: 'gus' }] } });
    await world.startWorker();
    site = await startPageInBrowser(['ana', 'fay', 'gus'], { running: world.mandate });
    await site.restart({ operators: [{ id: 'gus' }] });
    cli = await openCli({ TEMPORAL_ADDRESS: world.mandate.address, TEMPORAL_NAMESPACE: world.mandate.namespace });
  });
  afterAll(async () => {
    await site.stop();
    await cli.remove();
    await world.close();
  });

  async function startRun(): Promise<void> {
    run = await world.start(REPLAN);
    await until('the run', () => world.mandate.store.runs.has(run.id));
  }

  async function openTabs(): Promise<void> {
    const overview = await site.signIn('gus', DESK, '/overview');
    const open = async (path: string): Promise<Page> => {
      const page = await overview.context().newPage();
      page.setDefaultTimeout(PATIENTLY.timeout);
      await page.goto(site.url + path);
      return page;
    };
    tabs = { overview, list: await open('/runs'), run: await open(`/runs/${run.id}`), plan: await open('/agents') };
  }

  /** Lets the agent plan to revoke these accesses, and opens the plan's page. */
  async function plan(...systems: string[]): Promise<void> {
    (await (await run.next()).step(...systems.map((system) => revoke(system)))).finish();
    planId = await run.request(planId);
    await tabs.plan.goto(`${site.url}/requests/${planId}`);
  }

  async function runAgain(): Promise<void> {
    await tabs.run.getByRole('button', { name: 'Run again' }).click();
    await tabs.run
      .getByRole('link', { name: 'an earlier run' })
      .and(tabs.run.locator(`[href$="${run.id}"]`))
      .waitFor();
    run = new Run(world, tabs.run.url().split('/').at(-1) ?? '');
  }

  const readTexts = (page: Page, selector: string): Promise<string[]> => page.locator(selector).allInnerTexts();

  async function listRuns(path: string): Promise<string[]> {
    const html = await (await tabs.list.request.get(site.url + path)).text();
    return Array.from(html.matchAll(/<p class="row-title"><a href="\/runs\/([^"]+)"/g), ([, id = '']) => id);
  }

  /** Reads the tabs that are already open, without reloading them. */
  async function readEverywhere() {
    const link = `a[href="/runs/${run.id}"]`;
    const row = tabs.list.locator('.runs .row').filter({ has: tabs.list.locator(link) });
    const listed = await Promise.all(TABS.map((tab) => listRuns(`/runs?tab=${tab}`)));
    return {
      overview: await readTexts(tabs.overview, '.agent-now b'),
      list: await row.locator('.badge, svg[aria-label]').evaluateAll(readLabels),
      tab: TABS.filter((_tab, index) => listed[index]?.includes(run.id)),
      page: await readTexts(tabs.run, '.byline .badge'),
      buttons: await readTexts(tabs.run, 'main :is(.head, .failure-buttons) :is(button, .button):visible'),
      plan: await readTexts(tabs.plan, '.plan-state .verdict'),
      warnsOfHold: (await tabs.plan.locator(`.warnings :is(a[href="/stop"], ${link})`).count()) > 0,
    };
  }

  async function expectEverywhere({ run: label, tab, plan, warnsOfHold = false, buttons }: Expected): Promise<void> {
    const isOpen = tab === 'running' || tab === 'waiting';
    await expect.poll(readEverywhere, PATIENTLY).toEqual({
      // The overview lists the agents of open runs.
      overview: isOpen ? [label === 'Running' ? 'Working' : label] : [],
      list: [label],
      tab: tab === undefined ? [] : [tab],
      page: [label],
      buttons,
      plan: plan === undefined ? [] : [plan],
      warnsOfHold,
    });
    const { stdout } = await cli.run(['show', run.id]);
    expect(/^status +(.*)$/m.exec(stdout)?.[1]).toBe(label.toLowerCase());
    expect(`${stdout} ${await tabs.run.locator('main').innerText()}`).not.toMatch(
      /\b(?:[Ss]tage|[Pp]hase|PLAN|EXECUTE)/,
    );
    await expectEqualsReloaded(tabs.overview, tabs.list, tabs.run, tabs.plan);
    await expectCountsToMatchRows();
  }

  async function expectCountsToMatchRows(): Promise<void> {
    const links = [
      ...(await tabs.list.locator('nav[aria-label="Runs"] a').all()),
      ...(await tabs.overview.locator('.metric small a[href^="/runs?"]').all()),
    ];
    expect(links).not.toEqual([]);
    for (const link of links) {
      const [text, path] = [await link.innerText(), await link.getAttribute('href')];
      expect(await listRuns(path ?? '')).toHaveLength(Number(/\d+/.exec(text)?.[0]));
    }
  }

  it('reads the same everywhere, in every state', { timeout: 1_200_000 }, async () => {
    const { client } = world;
    await startRun();
    await openTabs();
    await expectEverywhere({ run: 'Running', tab: 'running', buttons: OPEN });

    await plan('Slack');
    await expectEverywhere({ run: 'Needs a decision', tab: 'waiting', buttons: OPEN });

    await tabs.run.getByRole('button', { name: 'Pause' }).click();
    await expectEverywhere({ run: 'Paused', tab: 'waiting', warnsOfHold: true, buttons: ['Resume', 'End run…'] });
    await client.resume({ scope: 'run', run: run.id }, GUS);

    await client.pause(EVERYTHING, GUS);
    await expectEverywhere({ run: 'Stopped', tab: 'waiting', warnsOfHold: true, buttons: OPEN });

    await client.resume(EVERYTHING, GUS);
    await expectEverywhere({ run: 'Needs a decision', tab: 'waiting', warnsOfHold: true, buttons: OPEN });
    await run.decide('approve');
    await expectEverywhere({ run: 'Stopped', tab: 'waiting', plan: 'On hold', buttons: OPEN });
    expect(await run.effects()).toEqual([]);

    await client.resume(EVERYTHING, GUS);
    await expectEverywhere({ run: 'Partly stopped', tab: 'waiting', plan: 'Done', buttons: OPEN });
    expect(await run.effects()).toEqual(["Revoke Jonas's access to Slack"]);

    await client.resume(EVERYTHING, GUS);
    await expectEverywhere({ run: 'Running', tab: 'running', plan: 'Done', buttons: OPEN });

    await plan('Unreachable', 'Jira');
    await client.pause(AGENT, GUS);
    await run.decide('approve');
    await expectEverywhere({ run: 'Waiting', tab: 'waiting', plan: 'On hold', buttons: OPEN });

    await client.resume(AGENT, GUS);
    const { draftId } = await run.action('needs_reconciliation');
    await expectEverywhere({ run: 'Needs an operator', tab: 'waiting', plan: 'Needs an operator', buttons: OPEN });

    await client.reconcile(draftId, { outcome: 'happened', ...GUS });
    await expectEverywhere({ run: 'Running', tab: 'running', plan: 'Done', buttons: OPEN });

    await plan('Payroll');
    await client.operate(run.id, { order: 'redirect', objective: 'Leave Payroll alone.', ...GUS });
    await expectEverywhere({ run: 'Running', tab: 'running', plan: 'Withdrawn', buttons: OPEN });

    await plan('Zoom');
    await client.operate(run.id, { order: 'cancel', ...GUS });
    await expectEverywhere({ run: 'Cancelled', plan: 'Withdrawn', buttons: ['Report', 'Run again'] });
    expect(await findPageFaults(tabs.run)).toEqual([]);

    await runAgain();
    await plan('Figma');
    await run.decide('reject');
    await expectEverywhere({ run: 'Rejected', plan: 'Rejected', buttons: ['Report', 'Run again'] });

    await runAgain();
    await plan('Broken');
    await run.decide('approve');
    (await run.next()).finish();
    await expectEverywhere({ run: 'Failed', tab: 'failed', plan: 'Stopped', buttons: ['Report', 'Run again'] });
    expect(await readTexts(tabs.overview, '.metric small a[href^="/runs?"]')).toEqual(['1 failed']);

    await startRun();
    await tabs.run.goto(`${site.url}/runs/${run.id}`);
    await plan('Notion');
    await run.decide('approve');
    (await run.next()).finish();
    await expectEverywhere({ run: 'Completed', plan: 'Done', buttons: ['Report'] });
  });
});

/** A row has a badge, or for the ordinary states only an icon with a label. */
function readLabels(elements: { getAttribute(name: string): string | null; textContent: string | null }[]): string[] {
  return elements.map((element) => element.getAttribute('aria-label') ?? element.textContent ?? '');
}
