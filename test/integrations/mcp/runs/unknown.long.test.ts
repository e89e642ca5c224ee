import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { createRunEventPoller } from '../../../../src/activities/run/event-reader.ts';
import { quoteForShell } from '../../../../src/values/plain-text.ts';
import { openCli, type Cli } from '../../../cli/support/mandate-cli.ts';
import { built } from '../../../cli/support/built.ts';
import { HAS_TERMINAL } from '../../../cli/support/narrow-terminal.ts';
import { DESK, PHONE, startPageInBrowser } from '../../../support/page-browser.ts';
import { findPageFaults } from '../../../support/page-faults.ts';
import { PageWorld } from '../../../support/page-world.ts';
import { readUnfoldedText } from '../../../support/unfolded-text.ts';
import { tool } from '../../../workflows/workflow-agent/model.ts';
import { ANA, World } from '../../../workflows/workflow-agent/world.ts';
import { BANK_COMMAND, pinBank } from './bank.ts';

const SQL =
  'DELETE FROM customers WHERE last_order < now() - interval 2 years AND country IN (SELECT code FROM closed)';
const ERROR = 'violates the foreign key of <orders>';
// Parts of the stored sentence, which is for programs.
const NESTED = /The tool reported an error|Look-up:|cannot look up/;

class Bank extends World {
  protected override readonly kinds = { names: [], module: new URL(import.meta.url) };
}

const world = new Bank();
let cli: Cli;
let env: Record<string, string>;
let step: Awaited<ReturnType<typeof runStep>>;
beforeAll(async () => {
  await world.open({ config: { mcp: { bank: { command: BANK_COMMAND, actions: ['pay'] } } }, roles: [] });
  writeFileSync(path.join(world.folder, 'mandate.rules.yaml'), 'version: 2\nextends: built-in\n');
  pinBank(world.folder);
  await world.mandate.work(['worker', 'executor']);
  await world.startWorker();
  await new PageWorld(world.mandate.store).people('ana', 'eve');
  env = { TEMPORAL_ADDRESS: world.mandate.address, TEMPORAL_NAMESPACE: world.mandate.namespace };
  cli = await openCli(env);
  step = await runStep({ sql: SQL, error: ERROR });
}, 240_000);
afterAll(() => Promise.all([world.close(), cli.remove()]));

async function plan(values: object) {
  const actions = [{ kind: 'bank/pay', approval: 'rules' as const }];
  const run = await world.start({ stage: { actions, plan: { agent: true, exact: true, approval: ANA } } });
  const payload = { to: randomUUID().replaceAll(/[\d-]/g, 'z'), ...values };
  (await (await run.next()).step(tool('propose', { action: { kind: 'bank/pay', target: {}, payload } }))).finish();
  return run;
}

async function runStep(values: object) {
  const run = await plan(values);
  await run.decide('approve');
  const { draftId } = await run.action('needs_reconciliation');
  return { run, id: draftId, action: await world.client.draft(draftId) };
}

async function readPage(url: string, person: string): Promise<string> {
  const page = new PageWorld(world.mandate.store, { operators: [{ id: 'eve' }] });
  return readUnfoldedText(await (await page.get(url, await page.signIn(person))).text());
}

describe("the unknown outcome of a plan's step", () => {
  it.each([
    [{ says: 'Error: no such table' }, 'guessed_error', /^Error: no such table/],
    [{ fault: 'lost' }, 'reported_loss', /^The request to the bank timed out/],
    [{ fault: 'die' }, 'unanswered', /^The MCP server bank /],
  ])('after %j has the code %s, the words and the time', async (values, code, quote) => {
    const before = new Date().toISOString();

    const { errorCause } = (await runStep(values)).action;

    expect(errorCause).toEqual({ code, quote: expect.stringMatching(quote), sentAt: expect.any(String) });
    expect(errorCause!.sentAt! > before).toBe(true);
  });

  it('keeps its sentence for programs, and only adds its code to the ledger', async () => {
    const [entry] = await step.run.entries('effect.unknown');

    expect(step.action.error).toMatch(/^The tool reported an error that doesn't say .*<orders>\. Look-up: /);
    expect(entry).toMatchObject({ error: step.action.error });
    expect(entry?.['errorCause']).toEqual({ code: 'returned_error' });
  });

  it("has its time, the server's words and what to check on each page", async () => {
    for (const url of ['/unknown', `/requests/${step.id}`, `/runs/${step.action.run}`]) {
      const text = await readPage(url, 'ana');

      expect(text).toMatch(/Sent .*\d:\d\d:\d\d.* Its answer violates the foreign key of &lt;orders&gt;\. Check in /);
      expect(text).not.toMatch(NESTED);
      expect(text).not.toContain('returnedError');
    }
  });

  it("is counted on its plan's page", async () => {
    const { planId } = (await world.mandate.store.requests.get(step.id))!.state.draft!.step!;

    expect(await readPage(`/requests/${planId}`, 'ana')).toContain('0 of 1 done, 1 with an unknown outcome');
  });

  it('shows an operator its values first, and advice on settings last', async () => {
    expect(await readPage('/unknown', 'eve')).toMatch(
      /FROM closed\).* Sent .* The action happened For next time: [^.]*returnedError/,
    );
  });

  it('reads the same in a terminal', async () => {
    const explanation = /FROM closed\).*\bsent +\S.*\bits answer +violates the .*\bnext +Check in .*mandate reconcile/s;
    const list = (await cli.run(['inbox', '--unknown'])).stdout;
    const shown = (await cli.run(['show', step.id])).stdout;
    const run = (await cli.run(['show', step.action.run])).stdout;

    expect(list).toMatch(explanation);
    expect(list).toMatch(/mandate reconcile .*\n\n +next time .*returnedError/);
    expect(shown).toMatch(explanation);
    expect(run).toContain(`Its answer: ${ERROR}`);
    expect(list + shown + run).not.toMatch(NESTED);
  });

  it('reaches those who follow the run with its words and its time', async () => {
    const poll = createRunEventPoller({ store: world.mandate.store, isEnding: () => true });

    const { events } = await poll({ runId: step.action.run, after: 0 });

    expect(events.find(({ type }) => type === 'effect.unknown')?.actionCause).toEqual(step.action.errorCause);
  });

  it.skipIf(inject('chromium') === '')('is accessible, alone and beside a similar one', async () => {
    await runStep({ sql: SQL, says: 'Error: no such table' });
    const browser = await startPageInBrowser([], { running: world.mandate });
    try {
      for (const how of [PHONE, DESK]) {
        const page = await browser.signIn('ana', how);
        for (const url of ['/unknown', `/requests/${step.id}`, `/runs/${step.action.run}`, '/overview']) {
          await page.goto(browser.url + url);

          expect(await findPageFaults(page)).toEqual([]);
          expect(await page.evaluate('document.documentElement.scrollWidth - innerWidth')).toBeLessThanOrEqual(0);
        }
      }
    } finally {
      await browser.stop();
    }
  });

  it('is named when an operator resolves it, and is then no longer explained', async () => {
    const { id, action } = await runStep({ error: 'No such account' });

    const { stdout } = await cli.run(['reconcile', id, 'did-not-happen', '--as', 'ana']);

    expect(stdout).toContain(`Recorded that “${action.title}” did not happen.`);
    expect(await readPage(`/requests/${id}`, 'ana')).not.toContain('Check in');
  });
});

it("an action's own request explains its unknown outcome", async () => {
  const run = await world.start({ stage: { actions: [{ kind: 'bank/pay', approval: ANA }] } });
  const action = { kind: 'bank/pay', target: {}, payload: { to: 'jonas', sql: SQL, error: 'No such account' } };
  void (await run.next()).step(tool('propose', { action })).catch(() => undefined);
  await run.decide('approve');
  const { draftId } = await run.action('needs_reconciliation');

  const page = await readPage(`/requests/${draftId}`, 'ana');
  const { stdout } = await cli.run(['show', draftId]);

  expect(page).toMatch(/Sent at .* Its answer No such account\. Check in .*FROM closed\)/);
  expect(stdout).toMatch(/FROM closed\).*\bsent +\S.*its answer +No such account/s);
  expect(page + stdout).not.toMatch(NESTED);
});

it.skipIf(!HAS_TERMINAL)(
  "approving a plan prints its summary in a terminal, and a script's one line stays",
  async () => {
    const [first, second] = [await plan({ amount: 5 }), await plan({ amount: 6 })];

    const command = [process.execPath, await built(), 'approve', await first.request(), '--as', 'ana'];
    // `openTerminal` would block the workers, which run in this process.
    const { stdout: typed } = await execa('script', ['-qec', command.map(quoteForShell).join(' '), '/dev/null'], {
      env: { PATH: process.env['PATH'], HOME: cli.folder, MANDATE_DATA: cli.folder, NO_COLOR: '1', ...env },
      extendEnv: false,
    });
    const { stdout } = await cli.run(['approve', await second.request(), '--as', 'ana']);

    expect(typed).toMatch(/^Approved by ana: .*\n.*1 (?:step|action).*\n.*pay/is);
    expect(stdout.trim()).toMatch(/^Approved by ana: .*$/);
  },
);
