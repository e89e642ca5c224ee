import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { eventText } from '../../../src/cli/run/event-text.ts';
import { applyEvent, UNSTARTED_RUN } from '../../../src/cli/run/live-run.ts';
import { summaryText } from '../../../src/cli/run/report-text.ts';
import { runText } from '../../../src/cli/run/run-text.ts';
import { read, ReadWorld, RULES } from '../../integrations/mcp/runs/read-world.ts';
import { PageWorld } from '../../support/page-world.ts';
import { readUnfoldedText } from '../../support/unfolded-text.ts';
import { tool } from '../../workflows/workflow-agent/model.ts';
import { ANA, type Run } from '../../workflows/workflow-agent/world.ts';
import { withVersion } from '../../support/with-version.ts';

const PLAN = { agent: true, exact: true, replan: true, recheck: true, approval: ANA } as const;
const DIFFERENCE = 'the account has been frozen';

const world = new ReadWorld();
let page: PageWorld;
beforeAll(async () => {
  await world.openBank();
  page = new PageWorld(world.mandate.store, { operators: [{ id: 'olga' }] });
  await page.people('ana', 'col');
});
afterAll(() => world.close());

const pay = (to: string, amount = 1) =>
  tool('propose', { action: { kind: 'bank/pay', target: {}, payload: { to, amount } } });
const readHtml = async (address: string, person = 'ana') => (await page.get(address, await page.signIn(person))).text();
const readPage = async (address: string) => readUnfoldedText(await readHtml(address));

/** A read that a rule now denies counts as changed. */
async function approvePlan(to: string, { hasChanged = true } = {}) {
  const run = await world.startReading({ stage: { plan: PLAN } });
  (await (await run.next()).step(read({ to }), pay(to))).finish();
  const planId = await run.request();
  const rule = `  - { tool: bank/balance, when: has(input.to) && input.to == '${to}', because: ${DIFFERENCE} }\n`;
  if (hasChanged)
    await writeFile(path.join(world.folder, 'mandate.rules.yaml'), withVersion(RULES.replace('ask:', `${rule}ask:`)));
  await run.decide('approve');
  return { run, planId, pages: [`/requests/${planId}`, `/runs/${run.id}`] };
}

async function follow({ id }: Run): Promise<string> {
  let live = UNSTARTED_RUN;
  const lines = [];
  for await (const event of world.client.follow(id)) lines.push(eventText(event, (live = applyEvent(live, event))));
  return lines.join('\n');
}

describe('how a recheck ended', () => {
  it('is that nothing had changed, next to what the agent read', async () => {
    const { run, pages } = await approvePlan('acme', { hasChanged: false });
    (await run.next()).finish();
    await run.result();

    for (const address of pages) {
      expect(await readPage(address)).toMatch(/Nothing in .* had changed/);
      expect(await readHtml(address)).toContain('balance acme 0 done');
      expect(await readHtml(address, 'col')).not.toContain('balance acme 0 done');
    }
    expect(await follow(run)).toMatch(/Repeating.*Nothing in/s);
  });

  it('is that the agent kept the plan, in its own words', async () => {
    const { run, planId, pages } = await approvePlan('bolt');
    (await (await run.next()).step(tool('send', { type: 'keep_plan', reason: 'The payment is still due.' }))).finish();
    (await run.next()).finish();
    await run.result();

    for (const address of pages)
      expect(await readPage(address)).toMatch(/The agent kept the plan.*The agent says.*The payment is still due/s);
    expect(await readHtml(`/requests/${planId}`)).toContain(DIFFERENCE);
    expect(await readHtml(`/requests/${planId}`, 'col')).not.toContain(DIFFERENCE);
  });

  it('is that the plan was withdrawn, and never that it stopped at a step', async () => {
    const { run, planId, pages } = await approvePlan('cord');
    (await run.next()).finish('I am not sure.');
    const nextId = await run.request(planId);
    expect(await readHtml(`/requests/${nextId}`)).toMatch(new RegExp(`${DIFFERENCE}.*<h2>Steps`, 's'));
    expect(await readHtml(`/requests/${nextId}`)).not.toContain('Unchanged');
    expect(await readHtml(`/requests/${nextId}`, 'col')).not.toContain(DIFFERENCE);
    await world.client.operate(run.id, { order: 'cancel', by: 'olga', reason: 'over' });
    await world.client.result(run.id);

    const texts = [
      ...(await Promise.all(pages.map(readPage))),
      await readHtml(`/ledger?run=${run.id}`),
      runText(await world.client.show(run.id)),
      await follow(run),
    ];
    for (const text of texts) {
      expect(text).toMatch(/withdrawn before it started/i);
      expect(text).not.toMatch(/stopped at step/i);
    }
    expect(texts[0]).not.toMatch(/action approved|Result Approved/);
    expect(await readHtml(`/requests/${planId}`)).toContain(`<a href="/requests/${nextId}">See the next plan`);
    expect(await readPage('/inbox?tab=decided')).toContain('Withdrawn before it started · approved by ana');
  });

  it('is open while the agent decides, and no longer once the plan has ended without that', async () => {
    const { run, pages } = await approvePlan('gale');
    const readAll = async () => [...(await Promise.all(pages.map(readPage))), runText(await world.client.show(run.id))];
    await run.next();
    for (const text of await readAll()) expect(text).toMatch(/rechecking.*only runs if the agent keeps it/is);

    await world.client.operate(run.id, { order: 'cancel', by: 'olga', reason: 'over' });
    await world.client.result(run.id);
    for (const text of await readAll()) {
      expect(text).toMatch(/stopped at step 1/i);
      expect(text).not.toContain('only runs if');
    }
  });

  it.each([
    ['no warning if the next plan only changes the amount', 'dell', 'dell', 'completed'],
    ['a warning if the next plan pays somebody else', 'eden', 'fern', 'completed with a warning'],
  ])('leaves %s', async (_, first, next, status) => {
    const { run, planId } = await approvePlan(first);
    (await (await run.next()).step(pay(next, 2))).finish();
    await run.request(planId);
    await run.decide('approve');
    (await (await run.next()).step(tool('send', { type: 'keep_plan', reason: 'It allows for that.' }))).finish();
    (await run.next()).finish();

    const end = summaryText(await world.client.result(run.id));
    expect(end).toContain(`${status} after`);
    expect(end.includes('Not done')).toBe(first !== next);
  });
});
