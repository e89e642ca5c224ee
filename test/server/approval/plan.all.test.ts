import { randomUUID } from 'node:crypto';
import { DefaultQueryExecutor } from 'kysely';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { ExactPlan } from '../../../src/contract/agent/exact-plan.ts';
import type { ApprovalRequestInput } from '../../../src/contract/approval/request.ts';
import { approvalWorkflowId } from '../../../src/contract/ids.ts';
import { openSharedStore } from '../../support/databases.ts';
import { listReminders } from '../../support/long-plans.ts';
import { aPlanStep, preparePlanRequest } from '../../support/page-plan.ts';
import { PageWorld } from '../../support/page-world.ts';
import { readUnfoldedText } from '../../support/unfolded-text.ts';

const BOTH = { approvers: [{ id: 'ana' }, { id: 'ben' }] };

let shared: Awaited<ReturnType<typeof openSharedStore>>;
let world: PageWorld;
beforeAll(async () => {
  shared = await openSharedStore();
  world = new PageWorld(shared.store);
  await world.people('ana', 'ben', 'eve');
});
afterAll(() => shared.close());

async function ask(plan: Partial<ExactPlan> = {}, terms: Partial<ApprovalRequestInput> = {}): Promise<string> {
  const id = randomUUID();
  return world.ask({ ...(await preparePlanRequest(world.store, id, plan)), ...terms }, approvalWorkflowId(id));
}

async function open(id: string, person = 'ana') {
  const cookie = await world.signIn(person);
  const html = await (await world.get(`/requests/${id}`, cookie)).text();
  const hidden = [...html.matchAll(/type="hidden" name="(form|digest|decision|edit\.skip)" value="(.*?)"/g)];
  const fields: Record<string, string> = Object.fromEntries(hidden.map(([, name, value]) => [name, value]));
  const approve = (ticked: number[], more = {}, path = `/requests/${id}`) => {
    const ticks = Object.fromEntries(ticked.map((number) => [`step.${number}`, 'on']));
    return world.send(path, { ...fields, ...ticks, verdict: 'approve', ...more }, cookie);
  };
  return { html, text: readUnfoldedText(html), fields, approve };
}

async function readOutcome(id: string) {
  const { status, action } = (await world.store.requests.get(id))!.state.question!.approval;
  return { status, skip: action.payload['skip'] };
}

const listTicked = (html: string) =>
  [...html.matchAll(/name="step\.(\d+)" checked/g)].map(([, number]) => Number(number));

describe("a plan's form", () => {
  it.each([
    { ticked: [1, 2, 3, 4], skip: [5] },
    { ticked: [], skip: [1, 2, 3, 4, 5] },
  ])('approves $ticked without a confirmation, and counts a second copy once', async ({ ticked, skip }) => {
    const id = await ask();
    const { approve } = await open(id);

    expect((await approve(ticked)).status).toBe(303);
    expect((await approve(ticked)).status).toBe(303);
    expect(await readOutcome(id)).toEqual({ status: 'approved', skip });
  });

  it('needs the typed word while an irreversible step is ticked', async () => {
    const id = await ask();
    const { approve } = await open(id);

    expect(await (await approve([5])).text()).toContain('name="confirmation"');
    expect((await approve([5], { confirmation: 'yes' })).status).toBe(400);
    expect(await readOutcome(id)).toEqual({ status: 'pending', skip: [] });
  });

  it("needs it to tick such a step again after a colleague's untick", async () => {
    const id = await ask({}, { ...BOTH, rule: { quorum: 2 } });
    await (await open(id, 'ben')).approve([1]);

    expect(await (await (await open(id)).approve([1, 5])).text()).toContain('name="confirmation"');
  });

  it("names on the confirmation the other approvals that it needs, and a colleague's untick", async () => {
    await world.people('cem');
    const id = await ask({}, { approvers: [...BOTH.approvers, { id: 'cem' }], rule: { quorum: 3 } });
    await (await open(id, 'ben')).approve([1, 3, 5], { confirmation: 'approve' });
    const { approve } = await open(id);
    const confirm = async (ticked: number[]) => readUnfoldedText(await (await approve(ticked)).text());

    const same = await confirm([1, 3, 5]);
    expect(same).toMatch(/needs 1 more approval besides yours.*Left out ben unticked steps 2 and 4\./s);
    expect(same).not.toContain('clear');
    expect(await confirm([1, 2, 3, 5])).toMatch(
      /ticking step 2 again, which ben unticked.*clear the approval of ben.*needs 2 more approvals.*ben unticked step 4\./s,
    );
  });

  it("doesn't let a step that may be permanent soften one that cannot be undone", async () => {
    const unknown = aPlanStep('Call', 'call', {}, { irreversible: true, undo: 'unknown' });
    const { approve } = await open(
      await ask({ steps: [unknown, aPlanStep('Erase', 'erase', {}, { irreversible: true })] }),
    );

    expect(readUnfoldedText(await (await approve([1, 2])).text())).toMatch(
      /1 action cannot be undone, and 1 more action may be permanent\. Cannot be undone 2\. Erase.* May be permanent 1\. Call/s,
    );
  });

  it('needs none for a step that can be partly undone', async () => {
    const id = await ask({ steps: [aPlanStep('Post', 'post', {}, { irreversible: true, undo: 'partly: delete it' })] });

    expect((await (await open(id)).approve([1])).status).toBe(303);
  });

  it('names the later steps in the session of an unticked one, before and in the confirmation', async () => {
    const browse = (title: string) => aPlanStep(title, 'browser/act', { title }, { session: 'browser' });
    const erase = aPlanStep('Erase', 'erase', {}, { irreversible: true });
    const id = await ask({ steps: [browse('Open Anna'), erase, browse('Click Close')] });
    const { approve } = await open(id);
    const summary = await world.get(`/requests/${id}/summary?skip=1`, await world.signIn('ana'));

    expect(await summary.text()).toMatch(/step 3 still runs/);
    expect(readUnfoldedText(await (await approve([2, 3])).text())).toMatch(/step 3 still runs.*3\. Click Close/s);
    expect(await (await approve([1, 2])).text()).not.toContain('may depend');
  });

  it('shows in the confirmation which of two steps with the same title is left out', async () => {
    const query = (name: string) =>
      aPlanStep(
        'Write query',
        'db/write',
        { sql: `DROP TABLE ${name}` },
        { irreversible: true, reason: `Drops ${name}.` },
      );
    const { approve } = await open(await ask({ steps: [query('drafts'), query('orders')] }));

    const [, leftOut] = readUnfoldedText(await (await approve([1])).text()).split(/Left out(?= 2)/);

    expect(leftOut).toMatch(/2\. Write query.*Drops orders.*DROP TABLE orders/s);
    expect(leftOut).not.toContain('drafts');
  });

  it('warns of a step that resembles an unticked one, on the step and in the summary', async () => {
    const resembles = { was: 'unticked', title: 'Pay 900' } as const;
    const { html } = await open(await ask({ steps: [aPlanStep('Pay 900.01', 'pay', {}, { resembles })] }));

    expect(html).toMatch(/<b class="danger">Resembles an unticked step:.*<p class="danger">.*“Pay 900”/s);
  });

  it('keeps its ticks after a refusal', async () => {
    const id = await ask({}, { rule: { needsReason: true } });
    const html = await (await (await open(id)).approve([1, 3])).text();

    expect(listTicked(html)).toEqual([1, 3]);
    expect(html).toContain('Approve 2 of 5 actions');
  });

  it.each([[[1, 2, 4]], [[1, 2, 4, 5]]])("adds a colleague's untick to the outdated ticks %j", async (ticked) => {
    const id = await ask({}, { ...BOTH, rule: { quorum: 2 } });
    const outdated = await open(id);
    await (await open(id, 'ben')).approve([1, 3, 4]);

    expect(listTicked(await (await outdated.approve(ticked)).text())).toEqual([1, 4]);
    expect(await readOutcome(id)).toEqual({ status: 'pending', skip: [2, 5] });
  });

  it("doesn't untick again what one colleague unticked and another has ticked since", async () => {
    const id = await ask({}, { approvers: [...BOTH.approvers, { id: 'eve' }], rule: { quorum: 3 } });
    await (await open(id, 'ben')).approve([1, 4]);
    const outdated = await open(id);
    await (await open(id, 'eve')).approve([1, 2, 4]);

    expect(listTicked(await (await outdated.approve([3, 4])).text())).toEqual([2, 3, 4]);
  });

  it("only takes the viewer's own unticks back from the confirmation", async () => {
    const id = await ask({}, { ...BOTH, rule: { quorum: 2 } });
    await (await open(id, 'ben')).approve([1, 2, 3]);

    expect(await (await (await open(id)).approve([1, 3, 5])).text()).toContain(`href="/requests/${id}?skip=2"`);
  });

  it('approves an empty plan, but not as a batch', async () => {
    const id = await ask({ steps: [] });
    const { text, fields, approve } = await open(id);

    expect(text).toContain('Approve the empty plan');
    expect((await approve([], { request: `${id} ${fields['digest']}` }, '/inbox')).status).toBe(400);
    expect((await approve([])).status).toBe(303);
  });
});

describe('a plan with items', () => {
  const steps = listReminders(3);

  it("unticks an item's later steps with the form, and leaves the other items alone", async () => {
    const id = await ask({ steps });

    expect((await (await open(id)).approve([1, 2, 4, 5])).status).toBe(303);
    expect(await readOutcome(id)).toEqual({ status: 'approved', skip: [3, 4, 6] });
  });

  it('can be downloaded, with texts that a spreadsheet leaves alone', async () => {
    const formula = aPlanStep('=1+1', 'post', { '=cmd': '@SUM(A1)', zip: '01234' });
    const path = `/requests/${await ask({ steps: [...steps, formula], skip: [2] })}/steps.csv`;
    const [head, ...rows] = (await (await world.get(path, await world.signIn('ana'))).text()).trimEnd().split('\r\n');

    expect(head).toMatch(/"Step","Item","Ticked",.*"'=cmd"/i);
    expect(rows).toHaveLength(7);
    expect(rows[1]).toMatch(/^2,"Birch Dental 1","no"/);
    expect(rows[6]).toMatch(/"'=1\+1".*"'@SUM\(A1\)","'01234"/);
    expect((await world.get(path, '')).status).not.toBe(200);
  });
});

describe("a plan's list", () => {
  it("hides a separate request that the viewer's approval would replace", async () => {
    const asks = { code: 'approvers', text: 'It needs ben.', isUncertain: true } as const;
    const id = await ask({ steps: [aPlanStep('Pay', 'pay', {}, { asks: { ...asks, unlessBy: ['ben'] } })] }, BOTH);

    expect((await open(id)).text).toContain(asks.text);
    expect((await open(id, 'ben')).text).not.toMatch(/It needs ben|another approval/);
  });

  it('shows defaults, dropped fields, warnings and earlier actions of the same kind', async () => {
    const step = aPlanStep(
      'Pay',
      'pay',
      { note: 'x' },
      {
        adjustments: { added: { payload: { days: 90 } }, dropped: [['payload', 'note']] },
        warnings: [{ code: 'found', text: 'Odd amount.' }],
      },
    );
    const earlier = [{ kind: 'pay', title: 'Old pay', status: 'completed' as const }];
    const { text } = await open(await ask({ steps: [step], earlier }));

    expect(text).toMatch(
      /Warning: step 1, “Pay” 1 action of the same kind ran before the restart.*Odd amount.*automatically Days 90.*renamed Note.*Before the restart “Old pay” already ran/,
    );
  });

  it('keeps titles, values and the objective as text', async () => {
    const markup = '<img src=x>';
    const step = aPlanStep(markup, markup, { [markup]: markup }, { reason: markup, change: 'added' });
    const told = { plan: 1, title: markup, detail: JSON.stringify({ [markup]: markup }) };
    const before: ExactPlan['before'] = {
      last: { ticked: 2, done: 1, skipped: 0, stoppedAt: 2 },
      steps: [
        { ...told, number: 1, outcome: 'done' },
        { ...told, number: 2, outcome: 'failed' },
      ],
      omitted: [],
    };
    const plan = { steps: [step, step, step], objective: markup, plan: { text: markup }, removed: [markup] };
    const { html } = await open(await ask({ ...plan, number: 2, before }));

    expect(html).not.toMatch(/<img/i);
  });

  it('takes no more queries with 100 steps than with two', async () => {
    const ruling = (at: number) => ({
      rulesVersion: `v${at}`,
      converted: {},
      shownFacts: ['a'],
      contextDigest: `c${at}`,
    });
    const cookie = await world.signIn('ana');
    const queries = vi.spyOn(DefaultQueryExecutor.prototype, 'executeQuery');
    onTestFinished(() => queries.mockRestore());
    const countQueries = async (length: number) => {
      const steps = Array.from({ length }, (_, at) =>
        aPlanStep(`Pay ${at}`, 'pay', { at }, { ruling: ruling(at), keyDigest: `k${at}` }),
      );
      const id = await ask({ steps });
      // The first page of a session also fills caches.
      await world.get(`/requests/${id}`, cookie);
      queries.mockClear();
      for (const path of ['', '/summary?skip=1'])
        expect((await world.get(`/requests/${id}${path}`, cookie)).status).toBe(200);
      return queries.mock.calls.length;
    };
    const [small, large] = [await countQueries(2), await countQueries(100)];

    expect(small).toBeGreaterThan(0);
    expect(large).toBeLessThanOrEqual(small);
  });

  it("isn't used for another program's request, which Mandate wouldn't apply", async () => {
    const id = await world.ask(await preparePlanRequest(world.store, randomUUID()));

    expect((await open(id)).html).not.toContain('plan-steps');
  });
});
