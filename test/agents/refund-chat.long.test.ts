import { randomUUID } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, beforeEach, describe, expect, inject, it, onTestFinished, vi } from 'vitest';
import { createPhoneAddress, formatPhoneAddress } from '../../src/notifications/phone-address.ts';
import { skipTime } from '../../src/testing/skip-time.ts';
import { CallWorld } from '../support/call-world.ts';
import { castVote } from '../support/cast-vote.ts';
import { startFakeSlack, type FakeSlack } from '../support/fake-slack.ts';
import { startNtfy, type Ntfy } from '../support/ntfy.ts';
import { PageWorld } from '../support/page-world.ts';
import { until } from '../support/until.ts';
import { createFrameworkProject } from './support/frameworks.ts';
import { startModel } from './support/model.ts';
import { buildRefundChat, REFUND_RULES } from './support/refund-chat.ts';

interface Refund {
  readonly order: string;
  readonly amount: number;
  readonly reason: string;
}

interface AgentEvent {
  readonly paid?: Refund;
  /** What the chat saves as the call's result, and the model reads from then on. */
  readonly read?: string;
  /** What `onOutcome` has told the chat. */
  readonly news?: string;
}

const CONFIG = join(tmpdir(), `mandate-refund-chat-${randomUUID()}.yaml`);
const CHANGER = { by: 'gus', time: '2020-01-01T00:00:00.000Z' };

let world: CallWorld;
let slack: FakeSlack;
let ntfy: Ntfy | undefined;
beforeAll(async () => {
  slack = await startFakeSlack({ 'lea@example.org': 'ULEA' });
  ntfy = inject('ntfy') === '' ? undefined : await startNtfy();
  writeFileSync(CONFIG, 'approvals: { notify: [slack] }');
  const phones = ntfy && { MANDATE_NTFY_URL: ntfy.url, MANDATE_NTFY_TOKEN: ntfy.token };
  const env = { MANDATE_CONFIG: CONFIG, ...slack.env, ...phones };
  world = await CallWorld.start({ rules: REFUND_RULES, env });
  await world.mandate.store.principals.add(
    { id: 'lea', kind: 'person', groups: [], email: 'lea@example.org' },
    CHANGER,
  );
});
afterAll(async () => {
  await world.stop();
  await slack.close();
  await ntfy?.remove();
  rmSync(CONFIG);
});

describe('a chat that refunds orders, in a new process for each turn', () => {
  const SMALL: Refund = { order: 'A-1', amount: 40, reason: 'wet box' };
  const LARGE: Refund = { order: 'A-2', amount: 900, reason: 'never arrived' };

  let folder: string;
  let chatId: string;
  let paid: Refund[];

  beforeAll(async () => {
    ({ folder } = await createFrameworkProject());
    await buildRefundChat(join(folder, 'refund-chat.mjs'));
  });
  beforeEach(() => {
    chatId = randomUUID();
    paid = [];
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  async function runAgent(variables: { MODEL_URL?: string; CRASH?: 'payment' | 'answer' | undefined } = {}) {
    const env = { MANDATE_URL: world.url, MANDATE_AGENT_KEY: world.key, CHAT: chatId, ...variables };
    const ended = await execa(process.execPath, [join(folder, 'refund-chat.mjs')], { env, lines: true, reject: false });
    expect(ended).toMatchObject(variables.CRASH === undefined ? { exitCode: 0 } : { signal: 'SIGKILL' });
    const events = ended.stdout.map((line) => JSON.parse(line) as AgentEvent);
    paid.push(...events.flatMap((event) => event.paid ?? []));
    return {
      read: events.find((event) => event.read)?.read,
      news: events.flatMap((event) => event.news ?? []),
    };
  }

  /** Lets the model ask for the refund, under a new id each time, and returns what it reads. */
  async function chat(refund: Refund, crash?: 'payment' | 'answer'): Promise<string | undefined> {
    const model = await startModel((replies) =>
      replies === 0 ? { id: randomUUID(), tool: 'refund', input: { ...refund } } : { text: 'Done.' },
    );
    const { read } = await runAgent({ MODEL_URL: model.url, CRASH: crash }).finally(() => model.close());
    return read;
  }

  const findRequest = () => until('the request', async () => (await world.client.inbox())[0]);

  async function decide(requestId: string, decision: Omit<Parameters<typeof castVote>[2], 'by'>): Promise<void> {
    await castVote(world.client, requestId, { by: 'lea', ...decision });
    await waitForDecision(requestId);
  }

  const waitForDecision = (requestId: string) =>
    until('the decision', async () => (await world.client.draft(requestId)).status !== 'pending');

  function letTimePass(requestId: string, duration: string): Promise<void> {
    const { client, store } = world.mandate;
    return skipTime({ client, store, timeoutSeconds: 60, closing: new AbortController().signal }, requestId, duration);
  }

  async function restartMandate(): Promise<void> {
    await world.stopServer();
    await world.mandate.rest();
    await world.mandate.work(['worker']);
    await world.startServer();
  }

  async function expectRecord(...types: string[]): Promise<void> {
    const entries = await world.mandate.store.ledger.listEntries({});
    const ofChat = entries.filter(({ run }) => run?.includes(chatId));

    expect(ofChat.map(({ type }) => type)).toEqual(expect.arrayContaining(types));
    expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
  }

  it('pays 40 at once, and after a crash gives the same call its first result', async () => {
    await chat(SMALL, 'answer');
    expect(paid).toEqual([SMALL]);
    await restartMandate();

    expect(await chat(SMALL)).toContain('The refund is paid.');
    expect(paid).toEqual([SMALL]);
    await expectRecord('call.allowed', 'effect.settled');
  });

  it.each([
    ['reject', []],
    ['approve', [{ ...SMALL, reason: 'damaged items' }]],
  ] as const)('shows Lea both calls if the model rewords its reason after a crash: %s', async (verdict, second) => {
    await chat(SMALL, 'answer');

    expect(await chat({ ...SMALL, reason: 'damaged items' })).toContain(
      'a person will check whether a second one was meant',
    );
    const request = await findRequest();
    expect(request).toMatchObject({ approvers: ['lea'], warning: expect.stringContaining('wet box') });
    expect(JSON.stringify((await world.client.request(request.requestId)).action)).toContain('damaged items');
    expect(paid).toEqual([SMALL]);

    await decide(request.requestId, { verdict, reason: 'I have asked the customer' });
    expect((await runAgent()).news).toHaveLength(1);
    expect(paid).toEqual([SMALL, ...second]);
  });

  it('pays the amount that Lea approves at the end of the week, once, although Mandate restarts', async () => {
    expect(await chat(LARGE)).toContain('Pending review');
    const { requestId } = await findRequest();
    await letTimePass(requestId, '167h');
    await restartMandate();
    await decide(requestId, { verdict: 'approve', edits: { amount: 600 } });
    expect(paid).toEqual([]);

    expect((await runAgent()).news).toEqual([expect.stringContaining('The refund is paid.')]);
    expect(await chat(LARGE)).toContain('The refund is paid.');
    expect(paid).toEqual([{ ...LARGE, amount: 600 }]);
    await expectRecord('call.asked', 'approval.edited', 'approval.decision', 'effect.settled');
  });

  it('pays the higher amount that Lea approves in the web UI', async () => {
    await chat(LARGE);
    const { requestId } = await findRequest();
    const page = new PageWorld(world.mandate.store, { mandate: world.client });
    const [path, lea] = [`/requests/${requestId}`, await page.signIn('lea')];

    const html = await (await page.get(path, lea)).text();
    const hidden = [...html.matchAll(/<input type="hidden" name="([^"]*)" value="([^"]*)"/g)];
    const form = Object.fromEntries(hidden.map(([, name = '', value = '']) => [name, value]));
    const answer = await page.send(path, { ...form, verdict: 'approve', 'edit.amount': '950' }, lea);

    expect(answer.status).toBe(303);
    await waitForDecision(requestId);
    await runAgent();
    expect(paid).toEqual([{ ...LARGE, amount: 950 }]);
  });

  it('offers no approval in Slack, which lacks the facts', async () => {
    const refund = { ...LARGE, order: 'A-slack' };
    await chat(refund);
    const { requestId } = await findRequest();

    const message = await until('the message', () =>
      slack.messages.find(({ blocks }) => JSON.stringify(blocks).includes(refund.order)),
    );
    await decide(requestId, { verdict: 'reject', reason: 'It has arrived.' });

    expect(JSON.stringify(message.blocks)).toContain('read the whole request');
    expect(JSON.stringify(message.blocks)).not.toContain('"Approve"');
  });

  it.skipIf(inject('ntfy') === '')('offers no approval on her phone', async () => {
    const phone = createPhoneAddress(ntfy!.url, []);
    const link = {
      channel: 'ntfy',
      person: 'lea',
      address: formatPhoneAddress(phone),
      mayDecideIrreversible: true,
    } as const;
    await world.mandate.store.addresses.setForActivePerson(link, CHANGER);
    const refund = { ...LARGE, order: 'A-phone' };
    await chat(refund);
    const { requestId } = await findRequest();

    const message = await until('the message', async () =>
      (await ntfy!.messages(phone.topic)).find((each) => JSON.stringify(each).includes(requestId)),
    );
    await decide(requestId, { verdict: 'reject', reason: 'It has arrived.' });

    expect(JSON.stringify(message)).toContain('read the whole request');
    expect(JSON.stringify(message)).not.toContain('"Approve"');
  });

  it('pays nothing for an answer after the week, and tells the chat', async () => {
    await chat(LARGE);
    const { requestId } = await findRequest();
    await letTimePass(requestId, '168h');

    const { outcome } = await world.client.decide(requestId, { by: 'lea', verdict: 'approve' });

    expect(outcome).not.toBe('accepted');
    await until('the expiry', async () => (await world.client.draft(requestId)).status === 'expired');
    expect((await runAgent()).news).toEqual([expect.stringMatching(/deadline|expired/)]);
    expect(paid).toEqual([]);
  });

  it("denies the refund of another customer's order, and tells the model why", async () => {
    expect(await chat({ ...SMALL, order: 'B-1' })).toContain("it is another customer's order");
    expect(paid).toEqual([]);
    await expectRecord('call.denied');
  });

  it('does not repeat an approved refund whose process dies during the payment', async () => {
    await chat(LARGE);
    await decide((await findRequest()).requestId, { verdict: 'approve' });
    await runAgent({ CRASH: 'payment' });
    // Mandate would wait a minute for the report of the dead process.
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 120_000, shouldAdvanceTime: true });
    onTestFinished(() => void vi.useRealTimers());

    expect(await chat(LARGE)).toContain('Outcome unknown');
    expect(paid).toEqual([LARGE]);
  });
});
