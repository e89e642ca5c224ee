import { describe, expect, it } from 'vitest';
import type { ApprovalRequestInput } from '../../../src/contract/approval/request.ts';
import { describeOnSqlite, openFresh } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';
import { readUnfoldedText } from '../../support/unfolded-text.ts';

type Terms = Partial<ApprovalRequestInput>;

const readValue = (html: string, name: string) => new RegExp(`name="${name}" value="([^"]*)"`).exec(html)?.[1] ?? '';

describeOnSqlite('a group in the inbox', (fresh) => {
  async function openInbox(...requests: Terms[]) {
    const world = new PageWorld(await openFresh(fresh));
    await world.people('ana', 'ben');
    const ids: string[] = [];
    for (const [order, terms] of requests.entries()) {
      const action = { kind: 'refund', target: { order }, payload: { amount: '5.00' } };
      ids.push(await world.ask({ title: `Refund ${order}`, action, timeoutSeconds: 600, ...terms }));
    }
    const cookie = await world.signIn('ana');

    function parseGroups(page: string) {
      return (page.match(/<details class="batch".*?<\/form><\/details>/gs) ?? []).map((html) => {
        const boxes = [...html.matchAll(/name="request" value="(([^" ]*) [^"]*)"( checked)?/g)];
        const fields = Object.fromEntries(['form', 'decision', 'batch'].map((name) => [name, readValue(html, name)]));
        const request = boxes.map(([, value = '']) => value);
        return {
          text: readUnfoldedText(html),
          members: boxes.map(([, , id = '']) => ids.indexOf(id)).toSorted((a, b) => a - b),
          ticks: boxes.map(([, , , checked]) => checked !== undefined),
          request,
          send: (more: Record<string, string | string[]>) =>
            world.send('/inbox', { ...fields, request, ...more }, cookie),
        };
      });
    }
    const read = async (path: string) => (await world.get(path, cookie)).text();
    const listGroups = async () => parseGroups(await read('/inbox'));
    return { world, ids, read, parseGroups, listGroups };
  }

  it('shows a shared risk once, and the others with their requests', async () => {
    const shared = await (await openInbox({ risk: 'Money' }, { risk: 'Money' })).listGroups();
    const own = await (await openInbox({}, { risk: 'A legal hold' })).listGroups();

    expect(shared[0]?.text.match(/At risk: Money/g)).toHaveLength(1);
    expect(own[0]?.text).toMatch(/Refund 1 [^R]*Open At risk: A legal hold/);
  });

  it('only has requests with the same effect at their deadline, and names it', async () => {
    const approves = { onTimeout: 'approve' } as const;
    const { listGroups } = await openInbox({}, approves, {}, approves);

    const groups = await listGroups();

    expect(groups.map(({ members, text }) => [members, text.includes('Approves on timeout')])).toEqual([
      [[0, 2], false],
      [[1, 3], true],
    ]);
  });

  it("isn't dissolved by a request that needs its own page", async () => {
    const long = { action: { kind: 'refund', target: {}, payload: { note: 'x'.repeat(5_000) } } };
    const { listGroups, read, ids } = await openInbox(long, {}, long, {});

    expect(await listGroups()).toMatchObject([{ members: [1, 3] }]);
    for (const id of ids) expect(await read('/inbox')).toContain(`href="/requests/${id}"`);
  });

  it('leaves out a request that a colleague has edited', async () => {
    const terms = { editable: ['amount'], rule: { quorum: 2 } };
    const { world, ids, listGroups } = await openInbox(terms, terms, terms);
    const ben = await world.signIn('ben');
    const page = await (await world.get(`/requests/${ids[0]}`, ben)).text();
    const fields = Object.fromEntries(['form', 'decision', 'digest'].map((name) => [name, readValue(page, name)]));
    await world.send(`/requests/${ids[0]}`, { ...fields, verdict: 'approve', 'edit.amount': '900' }, ben);

    expect(await listGroups()).toMatchObject([{ members: [1, 2] }]);
  });

  it('keeps its selection after a refusal', async () => {
    const { listGroups, parseGroups } = await openInbox({}, {}, {});
    const [group] = await listGroups();

    const refused = await group!.send({ verdict: 'reject', rejection: ' ', request: group!.request.slice(1, 2) });

    expect(parseGroups(await refused.text())).toMatchObject([{ ticks: [false, true, false] }]);
  });

  describe('with requests that need more votes', () => {
    it.each([
      ['approve', { quorum: 2 }, 'You approved 1 request. You voted to approve 2 requests, which are still waiting'],
      ['reject', { veto: false }, 'You rejected 1 request. You voted to reject 2 requests, which are still waiting'],
    ])('only counts those that a vote to %s has decided', async (verdict, rule, notice) => {
      const { listGroups, read } = await openInbox({ rule }, { approvers: [{ id: 'ana' }] }, { rule });
      const [group] = await listGroups();

      const answer = await group!.send({ verdict, rejection: 'Too late' });

      expect(await read(answer.headers.get('location') ?? '')).toContain(notice);
    });

    it('says so before the decision', async () => {
      const [group] = await (await openInbox({ rule: { quorum: 2 } }, {})).listGroups();

      expect(group?.text).toMatch(/0 of 2.*Some of these need more approvals/);
    });
  });
});
