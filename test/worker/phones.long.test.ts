import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { createNtfyChannel } from '../../src/notifications/ntfy-channel.ts';
import { createPhoneAddress, formatPhoneAddress, type PhoneAddress } from '../../src/notifications/phone-address.ts';
import { createMandate } from '../../src/client.ts';
import { lookUpRequest } from '../../src/client/approval/look-up-request.ts';
import type { ApprovalRequestInput } from '../../src/contract/approval/request.ts';
import { requestIdOf } from '../../src/contract/ids.ts';
import { anAgentCall } from '../support/agent-call-request.ts';
import { startPageServer } from '../../src/server/server.ts';
import { ask } from '../support/ask.ts';
import { editAs } from '../support/edit-as.ts';
import { startFakeSlack, type FakeSlack } from '../support/fake-slack.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { startNtfy, type Ntfy, type PhoneMessage } from '../support/ntfy.ts';
import { until } from '../support/until.ts';
import { createCallsOn } from '../support/call-deps.ts';

const CHANGER = { by: 'gus', time: '2026-01-01T00:00:00.000Z' };

describe.skipIf(inject('ntfy') === '')('decisions on phones, through a real ntfy server', () => {
  let ntfy: Ntfy;
  let slack: FakeSlack;
  let mandate: Mandate;
  const phones = new Map<string, PhoneAddress>();
  beforeAll(async () => {
    ntfy = await startNtfy();
    // Decisions need proof, so only the code counts.
    slack = await startFakeSlack({ 'cleo@example.org': 'UCLEO' });
    const phones = { MANDATE_NTFY_URL: ntfy.url, MANDATE_NTFY_TOKEN: ntfy.token };
    const env = { ...phones, ...slack.env, MANDATE_TRUST_NAMESPACE: 'no' };
    mandate = await startMandate({ env, roles: ['worker'] });
    for (const id of ['ana', 'ben']) {
      await mandate.store.principals.add({ id, kind: 'person', groups: [], email: null }, CHANGER);
      await link(id);
    }
    const email = 'cleo@example.org';
    await mandate.store.principals.add({ id: 'cleo', kind: 'person', groups: [], email }, CHANGER);
  });
  afterAll(async () => {
    await mandate.stop();
    await ntfy.remove();
    await slack.close();
  });

  async function link(person: string, mayDecideIrreversible = false): Promise<void> {
    const others = (await mandate.store.addresses.listForActivePeople('ntfy')).map(({ address }) => address);
    const phone = createPhoneAddress(ntfy.url, others);
    phones.set(person, phone);
    const address = formatPhoneAddress(phone);
    await mandate.store.addresses.setForActivePerson(
      { channel: 'ntfy', person, address, mayDecideIrreversible },
      CHANGER,
    );
  }

  /** Waits for a message on a person's phone, and returns the newest that `fits`. */
  const messageTo = (person: string, fits: (message: PhoneMessage) => boolean): Promise<PhoneMessage> =>
    until(`a message to ${person}`, async () => {
      const messages = await ntfy.messages(phones.get(person)?.topic ?? '');
      return messages.findLast(fits);
    });

  let asked = 0;
  /** Makes a request with a unique title, which identifies its messages. */
  async function askOnPhones(overrides: Partial<ApprovalRequestInput> = {}) {
    const { title = `Send note ${(asked += 1)}` } = overrides;
    const approvers = [{ id: 'ana' }, { id: 'ben' }, { id: 'cleo' }];
    const handle = await ask(mandate.client, { title, approvers, ...overrides });
    const isAbout = (message: PhoneMessage): boolean => message.title?.split(' (edited')[0] === title;
    return { handle, requestId: requestIdOf(handle.workflowId), isAbout };
  }
  const hasButtons = ({ actions = [] }: PhoneMessage): boolean => actions.some(({ label }) => label === 'Approve');

  it('approves with one tap, and shows the end on every phone in place of the buttons', async () => {
    const { handle, isAbout } = await askOnPhones();
    const [toAna, toBen] = await Promise.all(['ana', 'ben'].map((each) => messageTo(each, isAbout)));

    await ntfy.tap(toAna!, 'Approve');

    expect(await handle.result()).toMatchObject({ status: 'approved', decisions: [{ by: 'ana' }] });
    const ended = await messageTo('ben', (message) => isAbout(message) && !hasButtons(message));
    expect(ended.sequence_id).toBe(toBen?.sequence_id);
    const entries = await mandate.store.ledger.listEntries({ run: handle.workflowId, type: 'approval.decision' });
    expect(entries.map(({ body }) => body)).toMatchObject([
      { by: 'ana', provenBy: { kind: 'channel', channel: 'ntfy' } },
    ]);
    expect(JSON.stringify(entries)).not.toContain(phones.get('ana')?.topic);
  });

  it('updates the message in Slack after a decision on a phone', async () => {
    const { handle, isAbout } = await askOnPhones({ channels: ['slack'] });
    const inSlack = (hasActions: boolean): Promise<unknown> =>
      until('the message in Slack', () =>
        slack.messages.find(
          ({ channel, blocks }) =>
            channel === 'DCLEO' && blocks.length > 0 && blocks.some(({ type }) => type === 'actions') === hasActions,
        ),
      );
    await inSlack(true);

    await ntfy.tap(await messageTo('ana', isAbout), 'Approve');

    expect(await handle.result()).toMatchObject({ status: 'approved', decisions: [{ by: 'ana' }] });
    await inSlack(false);
  });

  it('counts a tap that came while Mandate was away, and a second tap not at all', async () => {
    const { handle, requestId, isAbout } = await askOnPhones({ rule: { quorum: 2 } });
    const [toAna, toBen] = await Promise.all(['ana', 'ben'].map((each) => messageTo(each, isAbout)));
    await mandate.rest();
    await ntfy.tap(toAna!, 'Approve');
    await ntfy.tap(toAna!, 'Reject');

    await mandate.work(['worker']);

    await until('the vote', async () => (await lookUpRequest(mandate.client, requestId)).votes.length === 1);
    await ntfy.tap(toBen!, 'Approve');
    const votes = [
      { by: 'ana', verdict: 'approve' },
      { by: 'ben', verdict: 'approve' },
    ];
    expect(await handle.result()).toMatchObject({ status: 'approved', decisions: votes });
  });

  it('delivers a message after an outage of the server, and then counts taps once', async () => {
    await ntfy.stop();
    const { handle, requestId, isAbout } = await askOnPhones();
    const why = await until('the failed delivery', () =>
      mandate.store.notifications.describeUnreachedApprovers(requestId),
    );
    expect(why).toContain('ana, ben');
    await ntfy.start();

    await ntfy.tap(await messageTo('ben', isAbout), 'Reject');

    expect(await handle.result()).toMatchObject({ status: 'rejected', decisions: [{ by: 'ben' }] });
  });

  it.each([
    ['an action that cannot be undone', { irreversible: true }],
    ['a decision that needs a reason', { rule: { needsReason: true } }],
  ])('has no buttons for %s, and says where to decide', async (_what, terms) => {
    const { handle, requestId, isAbout } = await askOnPhones(terms);

    const message = await messageTo('ana', isAbout);

    expect(hasButtons(message)).toBe(false);
    expect(message.message).toContain(`mandate approve ${requestId}`);
    await handle.cancel();
  });

  it('has buttons for irreversible actions if the person agreed to them', async () => {
    await link('ana', true);
    const { handle, isAbout } = await askOnPhones({ irreversible: true, approvers: [{ id: 'ana' }] });

    await ntfy.tap(await messageTo('ana', isAbout), 'Approve');

    expect(await handle.result()).toMatchObject({ status: 'approved' });
  });

  it('allows a call of a coding agent for its session, once', async () => {
    await link('ana', true);
    const { handle, isAbout } = await askOnPhones(anAgentCall());
    const message = await messageTo('ana', isAbout);
    expect(message.actions?.map(({ label }) => label)).toEqual(['Approve', 'For this session', 'Reject']);

    await ntfy.tap(message, 'For this session');
    await ntfy.tap(message, 'Reject');

    expect(await handle.result()).toMatchObject({
      status: 'approved',
      action: { payload: { allowed_for: 'claude/3f2a1b9c-7d4e' } },
      decisions: [{ by: 'ana' }],
    });
  });

  const aCallOf = (command: string): ApprovalRequestInput => {
    const call = anAgentCall({ title: `Call ${(asked += 1)}` });
    return { ...call, action: { ...call.action, payload: { ...call.action.payload, command } } };
  };

  it('shows the whole action where it offers Approve', async () => {
    await link('ana', true);
    const command = `echo ${'ready '.repeat(40)}&& npm publish`;
    const [note, call] = [await askOnPhones(), await askOnPhones(aCallOf(command))];

    const messages = await Promise.all([note, call].map(({ isAbout }) => messageTo('ana', isAbout)));

    expect(messages.map(hasButtons)).toEqual([true, true]);
    expect(messages[0]?.message).toContain('Ship it on Monday.');
    expect(messages[1]?.message).toContain(command);
    await Promise.all([note, call].map(({ handle }) => handle.cancel()));
  });

  it('only rejects a command that is too long to show, whatever is sent', async () => {
    await link('ana', true);
    const { handle, isAbout } = await askOnPhones(aCallOf(`echo ${'ready '.repeat(400)}&& npm publish`));
    const message = await messageTo('ana', isAbout);
    expect(message.actions?.map(({ label }) => label)).toEqual(['Reject']);
    expect(message.message).toContain('shortened');

    const actions = message.actions?.map((each) => ({ ...each, body: each.body?.replace('reject', 'approve') ?? '' }));
    await ntfy.tap({ ...message, actions: actions ?? [] }, 'Reject');
    await messageTo('ana', (each) => each.message.includes('show the whole request'));
    await ntfy.tap(message, 'Reject');

    expect(await handle.result()).toMatchObject({ status: 'rejected' });
  });

  it('runs a call that waits in the hook of a coding agent after one tap', async () => {
    await link('ana', true);
    const project = await mkdtemp(join(tmpdir(), 'mandate-phones-'));
    const { store, client } = mandate;
    const server = await startPageServer(
      {
        store,
        mandate: createMandate(client),
        cancelStandingApproval: () => Promise.resolve(undefined),
        operators: undefined,
        calls: createCallsOn(mandate),
        agentCalls: { hookSecret: 'secret-of-the-hooks', user: 'ana' },
      },
      '127.0.0.1',
      0,
    );
    const call = fetch(`http://127.0.0.1:${server.port}/agent-calls`, {
      method: 'POST',
      headers: { Authorization: 'Bearer secret-of-the-hooks', 'X-Agent-Client': 'claude' },
      body: JSON.stringify({
        session_id: 's1',
        cwd: project,
        tool_name: 'Bash',
        tool_input: { command: 'npm publish --tag next' },
      }),
    });

    const message = await messageTo('ana', ({ title }) => title === 'npm publish --tag next');
    await ntfy.tap(message, 'Approve');

    expect(await (await call).text()).toBe('mandate ');
    await server.close();
    await rm(project, { recursive: true });
  });

  it('refuses the button of an action that was edited since, and says so on the phone', async () => {
    const { handle, requestId, isAbout } = await askOnPhones({ editable: ['text'], rule: { quorum: 2 } });
    const before = await messageTo('ana', isAbout);
    const edits = { text: 'Ship it on Tuesday.' };
    expect(await editAs(mandate, requestId, 'ben', edits)).toMatchObject({ outcome: 'accepted' });
    const after = await messageTo('ana', (message) => isAbout(message) && message.id !== before.id);

    await ntfy.tap(before, 'Approve');
    await messageTo('ana', ({ message }) => message.includes('answer the newer message'));
    await ntfy.tap(after, 'Approve');

    expect(await handle.result()).toMatchObject({ status: 'approved', action: { payload: edits } });
  });

  it('refuses buttons of a phone that was unlinked', async () => {
    const { handle, isAbout } = await askOnPhones();
    const message = await messageTo('ben', isAbout);
    await mandate.store.addresses.unlinkAddress('ntfy', 'ben', CHANGER);

    await ntfy.tap(message, 'Approve');

    const refused = await until('the refusal', async () => {
      const entries = await mandate.store.ledger.listEntries({ run: handle.workflowId, type: 'mail.refused' });
      return entries[0]?.body;
    });
    expect(refused).toMatchObject({ via: 'ntfy', why: 'not_an_approver' });
    await handle.cancel();
  });
});

it('stops reading the answers of an unlinked phone', async () => {
  const open = new Set<string | undefined>();
  const server = createServer(({ url }, response) => {
    open.add(url);
    response
      .on('close', () => open.delete(url))
      .writeHead(200)
      .flushHeaders();
  });
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  const phone = createPhoneAddress(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, []);
  const linked = [formatPhoneAddress(phone)];
  const stop = new AbortController();
  const receiving = createNtfyChannel(undefined).receiveAnswersUntilAborted?.({
    onAnswer: () => Promise.resolve(),
    onTrouble: () => undefined,
    listAddresses: () => Promise.resolve(linked),
    signal: stop.signal,
  });
  await until('a connection', () => open.size === 1);

  linked.pop();

  await expect.poll(() => open.size, { timeout: 60_000 }).toBe(0);
  stop.abort();
  await receiving;
  server.close();
});
