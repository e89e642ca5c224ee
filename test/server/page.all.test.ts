import { afterEach, expect, it, vi } from 'vitest';
import { digestOf } from '../../src/contract/canonical.ts';
import { describeOnEachDatabase, openFresh } from '../support/databases.ts';
import { createOneTimeSignInToken } from '../../src/server/sign-in/session.ts';
import { aMandate, grantIn, withdraw } from '../support/mandates.ts';
import { aNotice, note } from '../support/notifications.ts';
import { PageWorld } from '../support/page-world.ts';
import { openOn, RequestOnStore } from '../support/requests.ts';

afterEach(() => vi.useRealTimers());

const ASKED = { approvers: [{ id: 'ana' }, { id: 'ben' }] };
const POST = {
  ...ASKED,
  action: { kind: 'github_comment', target: { repo: 'acme/site', issue: 7 }, payload: { body: '<b>Hi</b>\u202e!' } },
};
const PUBLISH = {
  ...ASKED,
  irreversible: true,
  action: {
    kind: 'deploy_publish_prevalidated_artifact',
    target: { registry: 'npm:public', name: 'site', version: '4.2.0' },
    payload: { artifact: 'site.tgz', digest: `sha256:${'9c'.repeat(32)}` },
  },
};

/** The fields of a page's forms: each page has one set for all of them. */
function fieldsOf(page: string): Record<string, string> {
  return Object.fromEntries(
    [...page.matchAll(/<input type="hidden" name="(form|digest|decision|step)" value="([^"]*)"/g)].map(
      ([, name = '', value = '']) => [name, value],
    ),
  );
}

/** Returns the inbox, and the values of its check boxes for similar requests. */
async function batchOf(world: PageWorld, cookie: string): Promise<{ page: string; request: string[] }> {
  const page = await (await world.get('/inbox', cookie)).text();
  return { page, request: [...page.matchAll(/name="request" value="([^"]*)"/g)].map(([, value = '']) => value) };
}

/** Presses "Approve…" on the page of a request that cannot be undone. */
async function secondStep(world: PageWorld, page: string, cookie: string): Promise<string> {
  const [, path = ''] = /formaction="([^"]*\/confirm)"/.exec(page) ?? [];
  return (await world.send(path, { ...fieldsOf(page), verdict: 'approve' }, cookie)).text();
}

describeOnEachDatabase('the page', (fresh) => {
  const open = async (): Promise<PageWorld> => {
    const world = new PageWorld(await openFresh(fresh));
    await world.people('ana', 'ben', 'eve');
    return world;
  };

  it('lists the requests of the person, and counts all requests', async () => {
    const world = await open();
    await world.ask({ ...POST, title: 'Answer them' });
    await world.ask({ title: 'For Ben alone', approvers: [{ id: 'ben' }] });
    const ana = await world.signIn('ana');

    const mine = await (await world.get('/inbox', ana)).text();
    const all = await (await world.get('/inbox?tab=all&q=BEN%20al', ana)).text();

    expect(mine).toContain('Answer them');
    expect(mine).not.toContain('For Ben alone');
    expect(mine).toMatch(/Everyone’s <span class="count">2</);
    expect(all).toContain('For Ben alone');
    expect(all).not.toContain('Answer them');
  });

  it('filters open and decided requests by project and agent, and offers those that exist', async () => {
    const world = await open();
    const ask = (title: string, context: Record<string, string>) =>
      world.ask({ ...ASKED, title, context, irreversible: true });
    await ask('First one', { project: 'shop', agent: 'packer' });
    await ask('Second one', { project: 'shop', agent: 'clerk' });
    const id = await ask('Third one, "project":"shop"', { project: 'shop_2', agent: 'packer' });
    const ana = await world.signIn('ana');
    const read = async (query: string): Promise<string> => (await world.get(`/inbox?${query}`, ana)).text();
    const list = async (query: string): Promise<string[]> => (await read(query)).match(/\w+(?= one)/g) ?? [];

    expect(await read('agent=clerk')).toContain('href="/inbox?tab=mine&amp;project=shop_2&amp;agent=clerk"');
    expect((await list('project=shop')).toSorted()).toEqual(['First', 'Second']);
    expect(await list('project=shop&agent=packer')).toEqual(['First']);
    const form = fieldsOf(await (await world.get(`/requests/${id}`, ana)).text());
    await world.send(`/requests/${id}`, { ...form, verdict: 'reject', reason: 'no' }, ana);
    expect(await list('tab=decided&project=shop_2')).toEqual(['Third']);
    expect(await list('tab=decided&project=shop')).toEqual([]);
  });

  it('shows a plan as Markdown under the name of its agent, and a text that is sent literally', async () => {
    const world = await open();
    const text = '## Steps\n**Round** it';
    const plan = { kind: 'plan', target: {}, payload: { plan: text } };
    const ids = [
      await world.ask({ ...ASKED, action: plan, actingAgent: 'claude', editable: ['plan'] }),
      await world.ask({ ...POST, action: { ...POST.action, payload: { body: text } } }),
    ];
    const ana = await world.signIn('ana');

    const [ofPlan, ofComment] = await Promise.all(
      ids.map(async (id) => (await world.get(`/requests/${id}`, ana)).text()),
    );

    expect(ofPlan).toMatch(
      /Claude Code asks you to approve this plan.*<strong>Round<\/strong>.*<textarea[^>]*>\n## Steps/s,
    );
    expect(ofComment).toContain('<p>## Steps<br/>**Round** it</p>');
  });

  it('lists critical requests first, and marks them', async () => {
    const world = await open();
    await world.ask({ ...POST, title: 'Answer soon', timeoutSeconds: 60 });
    const id = await world.ask({ ...POST, title: 'Answer well', timeoutSeconds: 200_000, priority: 'P0' });
    const ana = await world.signIn('ana');

    const inbox = await (await world.get('/inbox', ana)).text();
    const page = await (await world.get(`/requests/${id}`, ana)).text();

    expect(Array.from(inbox.matchAll(/<h2>([\w ]+) </g), ([, name]) => name)).toEqual([
      'Critical',
      'Due within the hour',
    ]);
    expect(page).toContain('>Critical</span>');
  });

  it('names approvers that no message has reached, and the error', async () => {
    const world = await open();
    const { store } = world;
    const requestId = await world.ask(POST);
    const asked = { class: 'approval_required', subject: requestId, channels: ['mail'], to: ['ana', 'ben'] } as const;
    const [id = ''] = await note(store, aNotice(asked));
    const { notification } = (await store.notifications.getNotificationWithSimilar(id))!;
    const failed = { channel: 'mail', to: 'ben', attempts: 1, error: '451 <later>', nextAttemptAt: '2026-01-01' };
    await store.notifications.saveProgress(notification, { over: [], pending: [failed], facts: [] });

    const page = await (await world.get(`/requests/${requestId}`, await world.signIn('ana'))).text();

    expect(page).toContain('ben (mail: 451 &lt;later&gt;).');
  });

  it('accepts a decision, and lists it as decided', async () => {
    const world = await open();
    const id = await world.ask(POST);
    const ana = await world.signIn('ana');
    const page = await (await world.get(`/requests/${id}`, ana)).text();

    const answer = await world.send(`/requests/${id}`, { ...fieldsOf(page), verdict: 'approve' }, ana);
    const next = await (await world.get(answer.headers.get('location') ?? '', ana)).text();
    const late = await world.send(`/requests/${id}`, { ...fieldsOf(page), verdict: 'reject', reason: 'no' }, ana);

    expect(answer.status).toBe(303);
    expect(next).toContain('You approved');
    expect(late.status).toBe(409);
    expect(await late.text()).toContain('class="closed-request"');
    expect((await world.store.requests.get(id))?.state.question?.approval.approvals).toMatchObject([{ by: 'ana' }]);
    expect(await (await world.get('/inbox?tab=decided', ana)).text()).toContain(
      '<b class="verdict is-done">Approved</b>',
    );
  });

  it('saves comments with plain line ends', async () => {
    const world = await open();
    const id = await world.ask(POST);
    const ana = await world.signIn('ana');
    const fields = fieldsOf(await (await world.get(`/requests/${id}`, ana)).text());

    await world.send(`/requests/${id}`, { ...fields, verdict: 'approve', reason: 'Good answer.\r\nThanks\r\n' }, ana);

    expect(await world.votesOn(id)).toMatchObject([{ reason: 'Good answer.\nThanks' }]);
  });

  it('keeps the line breaks of Windows in a text that an approver edits', async () => {
    const world = await open();
    const action = { kind: 'file', target: { name: 'run.cmd' }, payload: { text: 'echo one\r\npause\r\n' } };
    const id = await world.ask({ ...ASKED, action, editable: ['text'] });
    const ana = await world.signIn('ana');
    const fields = fieldsOf(await (await world.get(`/requests/${id}`, ana)).text());

    await world.send(`/requests/${id}`, { ...fields, verdict: 'approve', 'edit.text': 'echo two\r\npause\r\n' }, ana);

    const { question } = (await world.store.requests.get(id))?.state ?? {};
    expect(question?.approval.action.payload).toEqual({ text: 'echo two\r\npause\r\n' });
  });

  it('lists all decided requests page by page, also with equal times', async () => {
    const world = await open();
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() });
    const requests = [];
    while (requests.length < 60) requests.push(await openOn(world.store, POST));
    for (const request of requests) await request.decide({ by: 'ana', verdict: 'approve' });
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 1 });
    // This one is refused before it reaches an approver.
    await world.propose({ approval: { approvers: [{ id: 'gus' }] } });
    const ana = await world.signIn('ana');

    const shown: string[] = [];
    for (let next: string | undefined = '/inbox?tab=decided'; next !== undefined;) {
      const page: string = await (await world.get(next, ana)).text();
      shown.push(...Array.from(page.matchAll(/"\/requests\/([^"]+)"/g), ([, id = '']) => id));
      next = /href="(\/inbox\?[^"]*after=[^"]+)"/.exec(page)?.[1]?.replaceAll('&amp;', '&');
    }

    expect(shown.toSorted()).toEqual(requests.map(({ requestId }) => requestId).toSorted());
  });

  it('decides similar requests together, but no irreversible ones', async () => {
    const world = await open();
    const comment = (issue: number) =>
      world.ask({ ...POST, action: { ...POST.action, target: { repo: 'acme/site', issue } } });
    const [one, two, publish] = [await comment(7), await comment(8), await world.ask(PUBLISH)];
    const ana = await world.signIn('ana');
    const { page, request: shown } = await batchOf(world, ana);
    const { digest = '' } = fieldsOf(await (await world.get(`/requests/${publish}`, ana)).text());
    const form = { ...fieldsOf(page), verdict: 'reject', reason: 'Answer them by hand' };

    const mixed = await world.send('/inbox', { ...form, request: [...shown, `${publish} ${digest}`] }, ana);
    const stale = await world.send('/inbox', { ...form, request: shown.map((each) => each.replace(/.$/, 'x')) }, ana);
    const unreasoned = await world.send('/inbox', { ...form, reason: '', request: shown }, ana);
    const before = await world.votesOn(one);
    const decided = await world.send('/inbox', { ...form, request: shown }, ana);

    expect(shown.map((value) => value.split(' ')[0])).toEqual([one, two]);
    expect(mixed.status).toBe(400);
    expect(stale.status).toBe(409);
    expect(unreasoned.status).toBe(409);
    expect(decided.status).toBe(303);
    expect(before).toEqual([]);
    const after = await world.get(decided.headers.get('location') ?? '', ana);
    expect(await after.text()).toContain('You rejected 2 requests.');
    for (const id of [one, two]) {
      expect(await world.votesOn(id)).toMatchObject([{ by: 'ana', reason: 'Answer them by hand' }]);
    }
    expect(await world.votesOn(publish)).toEqual([]);
  });

  it('offers to ask again only to the person who rejected', async () => {
    const world = await open();
    const run = 'run-of-rejections';
    const id = await world.propose({ run, approval: { approvers: [{ id: 'ana' }, { id: 'ben' }] } });
    const [ana, ben] = [await world.signIn('ana'), await world.signIn('ben')];
    const pageFor = async (cookie: string): Promise<string> => (await world.get(`/requests/${id}`, cookie)).text();
    const { form = '' } = fieldsOf(await pageFor(ben));
    await world.send(`/requests/${id}`, { ...fieldsOf(await pageFor(ana)), verdict: 'reject', reason: 'no' }, ana);

    const [ofAna, ofBen] = [await pageFor(ana), await pageFor(ben)];
    const refused = await world.send(`/requests/${id}/ask-again`, { form }, ben);
    const allowed = await world.send(`/requests/${id}/ask-again`, fieldsOf(ofAna), ana);

    expect([ofAna, ofBen].map((page) => page.includes('Let the agent ask again'))).toEqual([true, false]);
    expect(refused.status).toBe(409);
    expect(allowed.status).toBe(200);
    expect(await pageFor(ana)).not.toContain('Let the agent ask again');
  });

  it('shows the values that distinguish similar requests', async () => {
    const world = await open();
    for (const amount of ['5', '9000']) {
      const action = { kind: 'refund', target: { order: 'A-17' }, payload: { amount } };
      await world.ask({ ...ASKED, title: 'Refund 5 for ticket 9000', action });
    }

    const page = await (await world.get('/inbox', await world.signIn('ana'))).text();

    expect([...page.matchAll(/<small>Amount: (\d+)</g)].map(([, amount]) => amount)).toEqual(['5', '9000']);
  });

  it('decides similar requests with spaces in their ids', async () => {
    const world = await open();
    const ids = [await world.ask(POST, 'approval/release 4.2'), await world.ask(POST, 'approval/release 4.3')];
    const ana = await world.signIn('ana');
    const { page, request } = await batchOf(world, ana);

    const decided = await world.send('/inbox', { ...fieldsOf(page), verdict: 'approve', request }, ana);

    expect(ids).toEqual(['release 4.2', 'release 4.3']);
    const after = await world.get(decided.headers.get('location') ?? '', ana);
    expect(await after.text()).toContain('You approved 2 requests.');
  });

  it('records the reason for a rejection of similar requests only if they are rejected', async () => {
    const world = await open();
    const [one, two, three] = [await world.ask(POST), await world.ask(POST), await world.ask(POST)];
    const ana = await world.signIn('ana');
    const { page, request } = await batchOf(world, ana);
    const [, field = ''] = /<textarea name="(\w+)"/.exec(page) ?? [];
    const form = { ...fieldsOf(page), [field]: 'Answer it by hand' };

    await world.send('/inbox', { ...form, verdict: 'approve', request: request.slice(0, 2) }, ana);
    await world.send('/inbox', { ...form, verdict: 'reject', request: request.slice(2) }, ana);

    const votes = (await Promise.all([one, two, three].map((id) => world.votesOn(id)))).flat();
    expect(votes.map(({ verdict, reason }) => [verdict, reason])).toEqual([
      ['approve', undefined],
      ['approve', undefined],
      ['reject', 'Answer it by hand'],
    ]);
  });

  it('shows decisions on similar requests that wait for a worker apart from refused ones', async () => {
    const world = await open();
    for (let count = 0; count < 3; count += 1) await world.ask(POST);
    const ana = await world.signIn('ana');
    const { page, request } = await batchOf(world, ana);
    const form = { ...fieldsOf(page), verdict: 'approve' };
    // Only the client of a Temporal server returns this outcome.
    const saved = { outcome: 'Recorded', status: 'pending' } as never;
    const decide = vi.spyOn(RequestOnStore.prototype, 'decide').mockResolvedValueOnce(saved);

    const mixed = await world.send('/inbox', { ...form, request: request.slice(0, 2) }, ana);
    decide.mockResolvedValueOnce(saved).mockResolvedValueOnce({ outcome: 'TooLate', status: 'expired' });
    const late = await world.send('/inbox', { ...form, request: [request[0] ?? '', request[2] ?? ''] }, ana);
    decide.mockRestore();

    const [, notice = ''] = /class="notice"[^>]*>(.*?)<\/section>/s.exec(await mixed.text()) ?? [];
    expect(mixed.status).toBe(200);
    expect(late.status).toBe(409);
    expect(notice).toContain('You approved 1 request. Mandate has saved 1 decision,');
    expect(notice).not.toContain('danger');
    expect(await late.text()).toMatch(/has saved 1 decision.*<span class="danger">.*deadline/s);
  });

  it('accepts a form for similar requests again after they were closed by it', async () => {
    const world = await open();
    await world.ask(POST);
    await world.ask(POST);
    const ana = await world.signIn('ana');
    const { page, request } = await batchOf(world, ana);
    const form = { ...fieldsOf(page), verdict: 'approve', request };

    const first = await world.send('/inbox', form, ana);
    // The workflows have ended, so they no longer recognize the decision.
    const closed = { outcome: 'AlreadyDecided', status: 'approved' } as const;
    const decide = vi.spyOn(RequestOnStore.prototype, 'decide').mockResolvedValue(closed);
    const again = await world.send('/inbox', form, ana);
    const late = await world.send('/inbox', { ...form, decision: 'another' }, ana);
    decide.mockRestore();

    expect(first.status).toBe(303);
    expect(again.status).toBe(303);
    expect(late.status).toBe(409);
    expect(again.headers.get('location')).toBe(first.headers.get('location'));
  });

  it('grants one standing approval, and only to a person who may decide alone', async () => {
    const world = await open();
    const within = { action: POST.action, agent: 'packer', run: 'run-1' };
    const byMost = await world.propose({ ...within, approval: { ...ASKED, rule: { majority: true } } });
    const owners = [{ id: 'ana', groups: ['owners'] }];
    const alone = await world.propose({ ...within, approval: { approvers: owners, rule: { quorum: { owners: 1 } } } });
    const ana = await world.signIn('ana');
    const allow = async (id: string): Promise<boolean> => {
      const page = await (await world.get(`/requests/${id}`, ana)).text();
      const form = { ...fieldsOf(page), verdict: 'approve', again: 'on' };
      await world.send(`/requests/${id}`, form, ana);
      await world.send(`/requests/${id}`, form, ana);
      return page.includes('Allows the same up to 5 more times in this run');
    };

    expect(await allow(byMost)).toBe(false);
    expect(world.grants).toEqual([]);
    expect(await allow(alone)).toBe(true);
    expect(world.grants).toMatchObject([{ approval: { approvers: owners } }]);
  });

  it('shows the record of an agent only for its own proposals', async () => {
    const world = await open();
    const ana = await world.signIn('ana');
    const pageOf = async (id: string): Promise<string> => (await world.get(`/requests/${id}`, ana)).text();

    const own = await pageOf(await world.propose({ action: POST.action, agent: 'packer', approval: ASKED }));
    const named = await pageOf(await world.ask({ ...POST, requester: 'eve', context: { agent: 'packer' } }));

    expect(own).toContain('track record');
    expect(named).not.toContain('track record');
    expect(named).toContain('</b> for packer');
  });

  it('names the deadline, and whether all approvers are needed', async () => {
    const world = await open();
    const ana = await world.signIn('ana');
    const factsOf = async (approvers: readonly string[]): Promise<string> => {
      const id = await world.ask({ ...POST, approvers: approvers.map((each) => ({ id: each })), rule: { quorum: 2 } });
      return (await (await world.get(`/requests/${id}`, ana)).text()).replaceAll(/<[^>]*>/g, '');
    };

    expect(await factsOf(['ana', 'ben'])).toMatch(
      /2 more approvals: You and benDeadlineDue [\w :]+\. Without a decision by /,
    );
    expect(await factsOf(['ana', 'ben', 'eve'])).toContain('2 more approvals: You, ben or eve');
  });

  it('reveals foreign letters in names and commands, but not in sentences', async () => {
    const world = await open();
    const payload = { command: 'git push \u0455ite', why: 'Срочно, очень' };
    const action = { kind: 'shell', target: { host: '\u0441\u043E\u0440\u0435' }, payload };
    const id = await world.ask({ ...ASKED, action, context: { agent: 'packer\u202e' } });

    const page = await (await world.get(`/requests/${id}`, await world.signIn('ana'))).text();
    const [shown = ''] = page.replaceAll(/<[^>]*>/g, '').split('Technical details');

    for (const text of [
      'packerU+202E wants to run',
      'git push U+0455ite',
      'hostU+0441U+043EU+0440U+0435',
      payload.why,
    ]) {
      expect(shown).toContain(text);
    }
    expect(shown).not.toContain('\u202e');
  });

  it('shows a command with the other members of its action', async () => {
    const world = await open();
    const action = { kind: 'shell', target: { host: 'build-7' }, payload: { command: 'make', after: 'rm -r cache' } };
    const id = await world.ask({ ...ASKED, action });

    const page = await (await world.get(`/requests/${id}`, await world.signIn('ana'))).text();
    const [shown = ''] = page.split('Technical details');

    for (const text of ['build-7', 'make', 'rm -r cache']) expect(shown).toContain(text);
  });

  it('names the command that attests a restricted action', async () => {
    const world = await open();
    const payload = { body: { action: 'grant', role: 'admin' } };
    const action = { kind: 'webhook', target: { url: 'https://example.org' }, payload } as const;
    const id = await world.propose({ action });

    const page = await (await world.get(`/requests/${id}`, await world.signIn('ana'))).text();

    expect(page).toContain(`mandate attest --digest ${digestOf(action)} --scope permission_escalation`);
  });

  it('shows the whole action after an edit, and its changes', async () => {
    const world = await open();
    const payload = { body: 'Hello', labels: ['wait'] };
    const action = { kind: 'answer', target: { issue: 'acme/site#7' }, payload };
    const approvers = [...ASKED.approvers, { id: 'eve' }];
    const id = await world.ask({ approvers, action, editable: ['body'], rule: { quorum: 2 } });
    const change = async (person: string, body: string): Promise<string> => {
      const cookie = await world.signIn(person);
      const form = fieldsOf(await (await world.get(`/requests/${id}`, cookie)).text());
      await world.send(`/requests/${id}`, { ...form, verdict: 'approve', 'edit.body': body }, cookie);
      return (await world.get(`/requests/${id}`, await world.signIn('eve'))).text();
    };

    const changed = await change('ana', 'Hello there');
    const changedBack = await change('ben', 'Hello');

    expect(changed).toContain('<ins> there</ins>');
    expect(changed).toContain('edited by ana');
    expect(changedBack).not.toContain('What was changed');
    for (const page of [changed, changedBack]) {
      expect(page).toMatch(/<div class="editable-shown">Hello/);
      for (const text of ['acme/site#7', 'wait']) expect(page).toMatch(new RegExp(`<(?:dd|li)>${text}`));
    }
  });

  it('shows long texts without marks if every word differs', async () => {
    const world = await open();
    const text = (word: string): string => Array.from({ length: 4_000 }, (_, index) => `${word}${index}`).join(' ');
    const action = { kind: 'answer', target: {}, payload: { body: text('old') } };
    const id = await world.ask({ ...ASKED, action, editable: ['body'], rule: { quorum: 2 } });
    const ana = await world.signIn('ana');
    const form = fieldsOf(await (await world.get(`/requests/${id}`, ana)).text());
    await world.send(`/requests/${id}`, { ...form, verdict: 'approve', 'edit.body': text('new') }, ana);

    const page = await (await world.get(`/requests/${id}`, ana)).text();

    for (const all of [text('old'), text('new')]) expect(page).toContain(`<pre>${all}</pre>`);
  });

  it('approves irreversible actions only after the second step', async () => {
    const world = await open();
    const id = await world.ask(PUBLISH);
    const ana = await world.signIn('ana');
    const page = await secondStep(world, await (await world.get(`/requests/${id}`, ana)).text(), ana);
    const approve = { ...fieldsOf(page), verdict: 'approve' };

    const without = await world.send(`/requests/${id}`, approve, ana);
    const wrong = await world.send(`/requests/${id}`, { ...approve, confirmation: '4.2.1' }, ana);
    // The keyboards of phones add a space to a suggested word.
    const right = await world.send(`/requests/${id}`, { ...approve, confirmation: '4.2.0 ' }, ana);

    expect(without.status).toBe(400);
    expect(wrong.status).toBe(400);
    expect(right.status).toBe(303);
    expect(page).toContain(String.raw`pattern="\s*4\.2\.0\s*"`);
    // The browser shows this for a wrong word.
    expect(page).toContain('title="Type exactly: 4.2.0"');
  });

  it('offers the second step only to people who may still decide', async () => {
    const world = await open();
    const id = await world.ask(PUBLISH);
    const [ana, ben, eve] = [await world.signIn('ana'), await world.signIn('ben'), await world.signIn('eve')];
    const path = `/requests/${id}/confirm?digest=${encodeURIComponent(digestOf(PUBLISH.action))}`;
    const page = await (await world.get(path, ana)).text();

    const stranger = await (await world.get(path, eve)).text();
    await world.send(`/requests/${id}`, { ...fieldsOf(page), verdict: 'approve', confirmation: '4.2.0' }, ana);
    const late = await (await world.get(path, ben)).text();

    expect(page).toContain('name="confirmation"');
    for (const shown of [stranger, late]) expect(shown).not.toContain('name="confirmation"');
    expect(stranger).toContain('ana or ben can decide this.');
    expect(late).toContain('Approved by ana');
  });

  it('names in the second step who performs the action, and when', async () => {
    const world = await open();
    const action = { kind: 'payment', target: {}, payload: { amount: 5 } };
    const [asked, proposed] = [
      await world.ask({ ...ASKED, action, irreversible: true }),
      await world.propose({ approval: ASKED }),
    ];
    const ana = await world.signIn('ana');
    const step = async (id: string): Promise<string> =>
      secondStep(world, await (await world.get(`/requests/${id}`, ana)).text(), ana);

    const ofProgram = await step(asked);
    const executed = await step(proposed);
    const order = { by: 'ben', reason: 'x', time: new Date().toISOString() };
    await world.store.pauses.pause({ scope: 'tool', tool: 'webhook' }, order);
    const paused = await step(proposed);

    expect(ofProgram).toContain('the requester can go ahead. <b');
    expect(ofProgram).toContain('This cannot be undone.</b>');
    expect(executed).toContain('the action runs right away.');
    expect(paused).toContain('the action waits until an operator resumes');
  });

  it('shows an irreversible action again if it was edited before the second step', async () => {
    const world = await open();
    const hook = { kind: 'webhook', target: { url: 'https://example.org/' }, payload: { body: 'pay 5' } };
    const id = await world.ask({ ...ASKED, action: hook, editable: ['body'], rule: { quorum: 2 } });
    const [ana, ben] = [await world.signIn('ana'), await world.signIn('ben')];
    const pageOf = async (cookie: string): Promise<string> => (await world.get(`/requests/${id}`, cookie)).text();
    const before = await pageOf(ben);
    const mistyped = { ...fieldsOf(await secondStep(world, before, ben)), verdict: 'approve', confirmation: 'x' };
    const edited = { ...fieldsOf(await pageOf(ana)), verdict: 'approve', 'edit.body': 'pay 9000' };

    const unconfirmed = await (await world.send(`/requests/${id}`, edited, ana)).text();
    const [, confirmation = ''] = /title="Type exactly: ([^"]*)"/.exec(unconfirmed) ?? [];
    const unedited = await world.votesOn(id);
    await world.send(`/requests/${id}`, { ...edited, confirmation }, ana);
    const late = [
      await secondStep(world, before, ben),
      await (await world.send(`/requests/${id}`, mistyped, ben)).text(),
    ];

    // The second step includes her edit.
    expect(unconfirmed).toContain('name="edit.body"');
    expect(unedited).toEqual([]);
    for (const page of late) {
      expect(page).toContain('may have changed');
      expect(page).toContain('pay 9000');
    }
    const form = fieldsOf(await secondStep(world, late[1] ?? '', ben));
    const approved = await world.send(`/requests/${id}`, { ...form, verdict: 'approve', confirmation }, ben);
    expect(approved.status).toBe(303);
  });

  it('refuses a decision about an older version, and shows the new one', async () => {
    const world = await open();
    const id = await world.ask({ ...POST, editable: ['body'], rule: { quorum: 2 } });
    const [ana, ben] = [await world.signIn('ana'), await world.signIn('ben')];
    const [hers, before] = await Promise.all(
      [ana, ben].map(async (cookie) => (await world.get(`/requests/${id}`, cookie)).text()),
    );

    const edited = { ...fieldsOf(hers ?? ''), verdict: 'approve', 'edit.body': 'Hello\r\nthere' };
    await world.send(`/requests/${id}`, edited, ana);
    const stale = await world.send(`/requests/${id}`, { ...fieldsOf(before ?? ''), verdict: 'approve' }, ben);
    const now = await stale.text();
    const fresh = await world.send(`/requests/${id}`, { ...fieldsOf(now), verdict: 'approve' }, ben);

    expect(stale.status).toBe(409);
    expect(now).toContain('Hello');
    expect(fresh.status).toBe(303);
    const { approval } = (await world.store.requests.get(id))?.state.question ?? {};
    expect(approval).toMatchObject({ status: 'approved', action: { payload: { body: 'Hello\nthere' } } });
  });

  it('lists pauses with their reason and the command to resume', async () => {
    const world = await open();
    await world.ask(POST);
    const ana = await world.signIn('ana');
    const before = await (await world.get('/stop', ana)).text();
    const order = { by: 'ben', reason: 'wrong <b>campaign', time: new Date().toISOString() };
    await world.store.pauses.pause({ scope: 'tool', tool: 'social_post' }, order);
    const after = await (await world.get('/stop', ana)).text();

    expect(before).not.toContain('social_post');
    expect(before).toContain('<b>1 request</b>');
    expect(after).toContain('mandate resume --tool social_post');
    expect(after).toContain('wrong &lt;b&gt;campaign');
    expect(after).toContain('ben');
  });

  it('refuses the button of a step to start again that a colleague has taken', async () => {
    const world = await open();
    const ana = await world.signIn('ana');
    const { globalStops } = world.store;
    const order = { by: 'ben', reason: 'drill', time: new Date().toISOString() };
    await globalStops.stopEverything({ ...order, orderId: 'stop' });
    const shown = fieldsOf(await (await world.get('/stop', ana)).text());
    await globalStops.resumeNextStep({ ...order, orderId: 'start' });

    const stale = await world.send('/stop', { ...shown, order: 'start' }, ana);

    expect(shown['step']).toBe('decisions');
    expect(stale.status).toBe(409);
    expect(fieldsOf(await stale.text())['step']).toBe('effects');
    expect((await globalStops.getGlobalStop())?.still).toEqual(['effects', 'runs']);
  });

  it('opens the page of a form again after a new sign-in', async () => {
    const world = await open();
    const sendFrom = async (referer: string): Promise<string | null> => {
      const headers = { 'sec-fetch-site': 'same-origin', referer };
      const answer = await world.app.request('/requests/a/ask-again', { method: 'POST', headers });
      return /href="(\/sign-in[^"]*)"/.exec(await answer.text())?.[1] ?? null;
    };

    expect(await sendFrom('http://localhost/requests/a?decided=b')).toBe('/sign-in?next=%2Frequests%2Fa%3Fdecided%3Db');
    expect(await sendFrom('')).toBe('/sign-in?next=%2Frequests%2Fa%2Fask-again');
  });

  it('refuses decisions of strangers, without a session, and from other sites', async () => {
    const world = await open();
    const id = await world.ask(POST);
    const [ana, eve] = [await world.signIn('ana'), await world.signIn('eve')];
    const approve = { ...fieldsOf(await (await world.get(`/requests/${id}`, ana)).text()), verdict: 'approve' };
    const { form } = fieldsOf(await (await world.get('/me', eve)).text());

    const stranger = await world.send(`/requests/${id}`, { ...approve, form: form ?? '' }, eve);
    const nobody = await world.send(`/requests/${id}`, approve);
    const forged = await world.send(`/requests/${id}`, { ...approve, form: 'x' }, ana);
    const led = await world.app.request(`/requests/${id}`, {
      method: 'POST',
      headers: { cookie: ana, origin: 'https://evil.example', 'sec-fetch-site': 'cross-site' },
      body: new URLSearchParams(approve),
    });

    expect(stranger.status).toBe(409);
    expect(nobody.status).toBe(401);
    expect(forged.status).toBe(403);
    expect(led.status).toBe(403);
    expect((await world.store.requests.get(id))?.state.question?.approval.status).toBe('pending');
  });

  it.each([
    ['/runs/r1', { operators: [{ id: 'ada' }] }, 'Only operators may perform this operation. Ask ada.'],
    ['/limits', { operators: [{ id: 'ada' }] }, 'Only operators may perform this operation. Ask ada.'],
    ['/stop', { operators: [{ id: 'ada' }] }, 'Only operators may perform this operation. Ask ada.'],
    ['/requests/r1', { operators: undefined, auditors: [{ id: 'ana' }] }, 'Auditors have read-only access'],
  ])('refuses %s without permission, and names who has it', async (path, roles, who) => {
    const world = new PageWorld(await openFresh(fresh), roles);
    await world.people('ana');
    const ana = await world.signIn('ana');
    const form = fieldsOf(await (await world.get('/me', ana)).text())['form'] ?? '';

    const answer = await world.send(path, { form, order: 'pause' }, ana);

    expect(answer.status).toBe(403);
    expect(await answer.text()).toContain(who);
  });

  it('shows how often an agent may repeat an approved action, if a standing approval covers it', async () => {
    const world = await open();
    const id = await world.propose({ action: POST.action, approval: ASKED });
    const ana = await world.signIn('ana');
    const fields = fieldsOf(await (await world.get(`/requests/${id}`, ana)).text());
    await world.send(`/requests/${id}`, { ...fields, verdict: 'approve' }, ana);
    const scope = { kinds: ['github_comment'], targets: [{ repo: 'acme/site', issue: '7' }] };
    const grant = (agent: string) => grantIn(world.store, aMandate({ maxUses: 5 }, { ...scope, agents: [agent] }));
    const [own, withdrawn, other] = [await grant('agent-1'), await grant('agent-1'), await grant('agent-2')];
    await withdraw(world.store, withdrawn.id);
    const noticeOf = async (mandate: string): Promise<string | undefined> =>
      /The agent may do the same \d+ more times/
        .exec(await (await world.get(`/inbox?decided=${id}&mandate=${mandate}`, ana)).text())
        ?.at(0);

    expect(await noticeOf(own.id)).toBe('The agent may do the same 5 more times');
    expect(await noticeOf(withdrawn.id)).toBeUndefined();
    expect(await noticeOf(other.id)).toBeUndefined();
  });

  it('lets operators and its approver withdraw a standing approval', async () => {
    const world = new PageWorld(await openFresh(fresh), { operators: [{ id: 'gus' }] });
    await world.people('ana', 'eve');
    const standing = aMandate();
    await world.ask({}, `approval/${standing.id}`);
    const { id: withdraw } = await grantIn(world.store, standing);
    const press = async (person: string): Promise<[isOffered: boolean, status: number, shown: boolean]> => {
      const cookie = await world.signIn(person);
      const page = await (await world.get('/mandates', cookie)).text();
      const { form = '' } = fieldsOf(await (await world.get('/me', cookie)).text());
      const answer = await world.send('/mandates', { form, withdraw }, cookie);
      const next = await (await world.get(answer.headers.get('location') ?? '/mandates', cookie)).text();
      return [page.includes('name="withdraw"'), answer.status, next.includes('The standing approval is withdrawn')];
    };

    expect(await press('eve')).toEqual([false, 403, false]);
    // A reload of the next page sends no form again.
    expect(await press('ana')).toEqual([true, 303, true]);
    expect(await world.store.standingApprovals.get(withdraw)).toMatchObject({ withdrawnBy: 'ana' });
  });

  it('changes limits, and redirects to them, so that a reload does not repeat the order', async () => {
    const world = new PageWorld(await openFresh(fresh), { operators: [{ id: 'gus' }] });
    await world.people('gus');
    const gus = await world.signIn('gus');
    const { form = '' } = fieldsOf(await (await world.get('/limits', gus)).text());

    const answers = [];
    for (const order of ['pause', 'resume', 'reset', 'other']) {
      const answer = await world.send('/limits', { form, order }, gus);
      answers.push([order, answer.status, answer.headers.get('location'), (await world.store.pauses.list()).length]);
    }

    expect(answers).toEqual([
      ['pause', 303, '/limits', 1],
      ['resume', 303, '/limits', 0],
      ['reset', 303, '/limits', 0],
      ['other', 400, null, 0],
    ]);
  });

  it('signs in by a token, by a link once, and out again', async () => {
    const world = await open();
    const token = await createOneTimeSignInToken('ana', world.store);

    const first = await world.send('/sign-in', { token, next: '//evil.example' });
    const again = await world.send('/sign-in', { token });
    const cookie = first.headers.get('set-cookie') ?? '';
    const [session = ''] = cookie.split(';');
    const { form } = fieldsOf(await (await world.get('/me', session)).text());
    await world.send('/sign-out', { form: form ?? '' }, session);

    expect(first.status).toBe(303);
    expect(first.headers.get('location')).toBe('/inbox');
    expect(again.status).toBe(403);
    expect(cookie).toMatch(/HttpOnly; SameSite=Lax/);
    expect((await world.get('/inbox', session)).status).toBe(303);
  });
});
