import { expect, it } from 'vitest';
import type { ApprovalRequestInput } from '../../../src/contract/approval/request.ts';
import { describeOnSqlite, openFresh } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';
import { readUnfoldedText } from '../../support/unfolded-text.ts';

const GATE = { kind: 'gate', target: {}, payload: {} };
const BY = { by: 'root', time: '2020-01-01T00:00:00.000Z' };

describeOnSqlite("the words on a request's page", (fresh) => {
  /** Opens a request as Ana. */
  async function open(request: Partial<ApprovalRequestInput>, groups: readonly string[] = []) {
    const world = new PageWorld(await openFresh(fresh));
    await world.store.principals.add({ id: 'ana', kind: 'person', groups: [...groups], email: null }, BY);
    await world.store.principals.add({ id: 'ben', kind: 'person', groups: ['legal', 'finance'], email: null }, BY);
    const id = await world.ask({ approvers: [{ id: 'ana' }], action: GATE, ...request });
    const cookie = await world.signIn('ana');
    const read = async (path: string) => (await world.get(path, cookie)).text();
    const page = await read(`/requests/${id}`);
    const hidden = page.matchAll(/<input type="hidden" name="(form|digest|decision)" value="([^"]*)"/g);
    const fields = Object.fromEntries([...hidden].map(([, name, value]) => [name, value]));
    const approve = (more = {}) => world.send(`/requests/${id}`, { ...fields, verdict: 'approve', ...more }, cookie);
    return { world, id, page, read, approve };
  }

  it('add no full stop to a title that ends in a question mark', async () => {
    const { read, approve } = await open({ title: 'Ship it?' });

    const next = await read((await approve()).headers.get('location') ?? '');

    expect(next).toContain('Ship it?</a>');
    expect(next).not.toContain('?</a>.');
  });

  it('ask a member of two groups which one they approve for', async () => {
    const groups = ['legal', 'finance'];
    const approvers = ['ana', 'ben'].map((id) => ({ id, groups }));
    const { world, id, page, approve } = await open({ approvers, rule: { quorum: { legal: 1, finance: 1 } } }, groups);

    expect(page).toContain('<select name="group">');
    const refused = readUnfoldedText(await (await approve({ group: '' })).text());
    expect(refused).toContain("Not approved: you're in several of the groups that must approve this");
    expect(refused).not.toContain('group:');

    await approve({ group: 'finance' });
    expect(await world.votesOn(id)).toMatchObject([{ by: 'ana', group: 'finance' }]);
  });
});
