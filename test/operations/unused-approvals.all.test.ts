import { randomUUID } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { buildDraftUpdate } from '../../src/activities/approval/request-change.ts';
import { actionResultText } from '../../src/cli/dispatch/action-text.ts';
import type { ToolCallInput } from '../../src/contract/call/call.ts';
import { DuePage } from '../../src/contract/call/due.ts';
import type { UnusedApproval } from '../../src/contract/call/unused-approval.ts';
import type { Store } from '../../src/store/open.ts';
import { CallWorld } from '../support/call-world.ts';
import { castVote } from '../support/cast-vote.ts';
import { withClockAhead } from '../support/clock-ahead.ts';
import { describeOnSharedDatabases } from '../support/databases.ts';
import { PageWorld } from '../support/page-world.ts';
import { startSmtpInbox, type SmtpInbox } from '../support/smtp-inbox.ts';
import { until } from '../support/until.ts';

const MINUTE_MS = 60_000;
const PAST_EXPIRY_MS = 30 * 86_400_000;

const CONFIG = `
alerts: [mail]
approvals: { notify: [mail] }
operators: [{ id: olga }]
hardening: { cooldown: { seconds: 0, byTool: { "tool:slow*": 1h } }, hourlyCap: null, breaker: null, thermal: null }
`;

interface Asked {
  readonly call: ToolCallInput;
  readonly id: string;
}

describeOnSharedDatabases('unused approvals', (useDatabase) => {
  let world: CallWorld;
  let store: Store;
  let mail: SmtpInbox;
  let folder: string;
  beforeAll(async () => {
    mail = await startSmtpInbox();
    folder = await mkdtemp(join(tmpdir(), 'mandate-unused-'));
    await writeFile(join(folder, 'mandate.yaml'), CONFIG);
    const env = {
      ...(await useDatabase()),
      MANDATE_CONFIG: join(folder, 'mandate.yaml'),
      MANDATE_SMTP_URL: mail.url,
      MANDATE_MAIL_FROM: 'mandate@example.org',
      MANDATE_MAIL_SECRET: Buffer.alloc(32, 5).toString('base64'),
    };
    const server = { agentCalls: { hookSecret: randomUUID() } };
    world = await CallWorld.start({ rules: 'approvers: [ana, ben]\nallow: [{ tool: slow-note }]', env, server });
    ({ store } = world.mandate);
    for (const id of ['ana', 'ben', 'olga']) {
      const person = { id, kind: 'person' as const, groups: [], email: `${id}@example.org` };
      await store.principals.add(person, { by: 'root', time: new Date().toISOString() });
    }
  });
  afterAll(async () => {
    await world.stop();
    await mail.close();
    await rm(folder, { recursive: true });
  });

  async function approve(more: Partial<ToolCallInput> = {}): Promise<Asked> {
    const call = { session: randomUUID(), tool: 'refund', input: { note: 'with \u0000' }, callId: 'call_1', ...more };
    const { id = '' } = await world.call(call);
    await until(
      'the request to be sent',
      async () => (await store.notifications.listStoredAbout(id))[0]?.toldAt ?? false,
    );
    await castVote(world.client, id, { by: 'ana', verdict: 'approve' });
    return { call, id };
  }

  /** Returns an approved call whose caller has claimed it, and has given the claim back. */
  async function interrupt(): Promise<Asked> {
    const [asked, attempt] = [await approve(), randomUUID()];
    expect(await world.call({ ...asked.call, attempt })).toMatchObject({ status: 'run' });
    await world.report(asked.id, { attempt, outcome: 'failed', unstarted: true });
    return asked;
  }

  /** Does what the timer of the action's workflow, or a late call, would do. */
  async function expire(id: string): Promise<void> {
    const nowMs = Date.now();
    await store.requests.updateRequest({ id, call: 'expire', nowMs }, (current) =>
      buildDraftUpdate(current!.state, nowMs, (draft) => draft.expireDraft()),
    );
  }

  async function findListed(id: string, minutes = 11): Promise<UnusedApproval | undefined> {
    const { count, oldest } = await store.unusedApprovals.list(Date.now() + minutes * MINUTE_MS);
    expect((await store.readStatus(Date.now() + minutes * MINUTE_MS)).unused.count).toBe(count);
    return oldest.find(({ actionId }) => actionId === id);
  }

  async function readPage(path: string, minutes: number): Promise<string> {
    return withClockAhead(minutes * MINUTE_MS, async () => {
      const page = new PageWorld(store);
      return (await page.get(path, await page.signIn('ana'))).text();
    });
  }

  /** Returns who has got a mail about the expiry of a call, or undefined if there is no such notification. */
  async function listToldOfExpiry(id: string): Promise<string[] | undefined> {
    const find = async () =>
      (await store.notifications.listStoredAbout(id)).find((each) => each.notification.class === 'effect_refused');
    if ((await find()) === undefined) return undefined;
    await until('the mails', async () => (await find())?.toldAt ?? false);
    const about = mail.messages.filter(({ parsed: { text = '' } }) => text.includes(id));
    return about.flatMap(({ to, parsed }) => (parsed.text?.includes('has expired without running') ? to : [])).sort();
  }

  it('are shown on their request at once, and counted from ten minutes until the call runs', async () => {
    const { id, call } = await approve();

    expect(await findListed(id, 9)).toBeUndefined();
    expect(await findListed(id)).toMatchObject({ agent: 'support', isAsked: true, isLater: false });
    expect(await readPage('/overview', 0)).toContain('Everything is running normally');
    const overview = await readPage('/overview', 11);
    expect(overview).not.toContain('Everything is running normally');
    expect(overview).toMatch(new RegExp(`1 approved call has not run.*/requests/${id}.*runApproved`));
    expect(await readPage(`/requests/${id}`, 0)).toContain('the agent has not picked it up');
    expect(await readPage(`/requests/${id}`, 11)).toContain('Have the agent repeat the call');
    const shown = actionResultText(await world.client.draft(id), await world.client.request(id));
    expect(shown).toMatch(/^unused +for .*: the agent has not picked it up$/m);

    expect(await world.call(call)).toMatchObject({ status: 'run' });
    expect(await findListed(id)).toBeUndefined();
    expect((await world.client.draft(id)).unused).toBeUndefined();
  });

  it('tell the approver and the operators when they expire', async () => {
    const { id } = await approve();

    await expire(id);

    expect(await listToldOfExpiry(id)).toEqual(['ana@example.org', 'olga@example.org']);
    const shown = actionResultText(await world.client.draft(id), await world.client.request(id));
    expect(shown).toMatch(/^result +expired$/m);
  });

  it('include the approval that an interrupted call keeps, until it is used, taken back or has expired', async () => {
    const [used, takenBack, left] = [await interrupt(), await interrupt(), await interrupt()];
    expect(await findListed(used.id)).toBeDefined();

    expect(await world.call(used.call)).toMatchObject({ status: 'run' });
    await world.client.takeBack({ requestId: takenBack.id, by: 'ana' });
    for (const { id } of [used, takenBack]) {
      expect(await findListed(id)).toBeUndefined();
      expect((await world.client.draft(id)).unused).toBeUndefined();
    }
    expect((await world.client.draft(left.id)).unused).toBeDefined();

    await store.unusedApprovals.notifyOfExpired(Date.now());
    expect(await listToldOfExpiry(left.id)).toBeUndefined();
    await store.unusedApprovals.notifyOfExpired(Date.now() + PAST_EXPIRY_MS);
    expect(await listToldOfExpiry(left.id)).toEqual(['ana@example.org', 'olga@example.org']);
    for (const { id } of [used, takenBack]) expect(await listToldOfExpiry(id)).toBeUndefined();
  });

  it('count a call that a pause has refused only after the pause', async () => {
    const { id, call } = await approve({ tool: 'mail' });
    const tool = { scope: 'tool', tool: 'tool:mail' } as const;
    await world.client.pause(tool, { by: 'olga', reason: 'wrong template' });
    expect(await world.call(call)).toMatchObject({ status: 'waiting' });

    expect(await findListed(id, 120)).toBeUndefined();
    await world.client.resume(tool, { by: 'olga', reason: 'corrected' });
    expect(await findListed(id, 120)).toBeDefined();
  });

  it('count a call that a limit has refused only ten minutes after the limit', async () => {
    const [first, second] = [await approve({ tool: 'slow' }), await approve({ tool: 'slow' })];
    expect(await world.call(first.call)).toMatchObject({ status: 'run' });
    expect(await world.call(second.call)).toMatchObject({ status: 'waiting' });

    expect((await world.client.draft(second.id)).unused).toBeUndefined();
    expect(await findListed(second.id, 69)).toBeUndefined();
    expect(await findListed(second.id, 71)).toBeDefined();
    await expire(second.id);
    expect(await listToldOfExpiry(second.id)).toEqual(['ana@example.org', 'olga@example.org']);
  });

  it('name what keeps runApproved from a call with later', async () => {
    const { id } = await approve({ later: true });
    expect(await readPage(`/requests/${id}`, 0)).toContain('runApproved has not picked it up');

    const { calls } = DuePage.parse(await (await world.post('/calls/due', {})).json());
    const [poller, error] = [randomUUID(), 'There is no tool <refund>.'];
    await world.post(`/calls/due/${calls[0]?.dueId}/lease`, { poller });
    await world.post(`/calls/due/${calls[0]?.dueId}/release`, { poller, error });

    expect(await findListed(id)).toMatchObject({ isLater: true, error });
    expect(await readPage(`/requests/${id}`, 0)).toContain('There is no tool &lt;refund&gt;.');
    expect(await readPage('/status', 11)).toContain('There is no tool &lt;refund&gt;.');
    expect(actionResultText(await world.client.draft(id), await world.client.request(id))).toContain(error);
  });

  it('include an allowed call that a limit has delayed only if it has later', async () => {
    const call = (later: boolean) => world.call({ session: randomUUID(), tool: 'slow-note', input: {}, later });
    const [, plain, later] = [await call(false), await call(false), await call(true)];

    expect(plain.status).toBe('waiting');
    expect(later.status).toBe('waiting');
    expect(await findListed(plain.id ?? '', 71)).toBeUndefined();
    expect(await findListed(later.id ?? '', 71)).toMatchObject({ isAsked: false, isLater: true });
  });

  it("leave out the calls of coding agents' hooks", async () => {
    const decision = { verdict: 'ask', rule: 'publish', because: 'it publishes' };
    const call = { tool: 'Bash', input: { command: 'npm publish' }, folder: '/shop', repository: 'shop', decision };
    await world.post('/hook', {
      client: 'claude',
      session: 's1',
      rulesVersion: '',
      call: { ...call, approvers: ['ana'] },
    });
    const { requestId: id } = await until('a request', async () => (await world.client.inbox())[0]);
    await castVote(world.client, id, { by: 'ana', verdict: 'approve' });

    expect(await findListed(id)).toBeUndefined();
    expect(await readPage(`/requests/${id}`, 11)).toContain('the agent has not picked it up');
    await expire(id);
    expect(await world.client.draft(id)).toMatchObject({ status: 'expired' });
    expect(await listToldOfExpiry(id)).toBeUndefined();
  });
});
