import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { newId } from '../../../src/lib/new-id.ts';
import { proveDecision } from '../../../src/client/approval/prove-decision.ts';
import type { RequestMessage } from '../../../src/contract/approval/request-progress.ts';
import { digestOf } from '../../../src/contract/canonical.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import type { Store } from '../../../src/store/open.ts';
import { verifyAuthorOfMessageReply } from '../../../src/activities/reply/verify-mail.ts';
import { addMailed, answeredByMail } from '../../support/answered-mails.ts';
import { aRequest } from '../../support/ask.ts';
import { openSharedStore } from '../../support/databases.ts';
import { aDispatch } from '../../support/dispatches.ts';
import { openOn, RequestOnStore } from '../../support/requests.ts';
import { tokenFor } from '../../support/tokens.ts';

const START = Date.parse('2026-03-01T12:00:00.000Z');
const OTHER = `sha256:${'0'.repeat(64)}` as const;

let store: Store;
let close: () => Promise<void>;
beforeAll(async () => {
  ({ store, close } = await openSharedStore());
});
afterAll(async () => close());
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['Date'], now: START });
});
afterEach(() => {
  vi.useRealTimers();
});

const later = (seconds: number): void => void vi.setSystemTime(START + seconds * 1_000);
const approve = (by: string, more: object = {}): object => ({ by, verdict: 'approve', ...more });
const reject = (by: string, reason = 'not on a Friday'): object => ({ by, verdict: 'reject', reason });

/** A message that a worker takes up now. */
const said = (kind: RequestMessage['kind'], payload?: unknown): RequestMessage => ({ kind, payload, atMs: Date.now() });

const anOrder = () => ({ orderId: newId(), by: 'olga', reason: 'a drill', time: new Date().toISOString() });

async function startAgain(): Promise<void> {
  while ((await store.globalStops.resumeNextStep(anOrder())) !== undefined);
}

async function resultOf(request: RequestOnStore): Promise<object> {
  const { next } = request.held;
  return next.do === 'end' ? next.result : { status: (await request.item()).status };
}

describe('a request ends', () => {
  it.each([
    ['approved when an approver approves', {}, [approve('ana')], { status: 'approved', decisions: [{ by: 'ana' }] }],
    [
      'rejected by a single rejection, despite other approvals',
      { rule: { quorum: 2 } },
      [approve('ana'), reject('ben')],
      { status: 'rejected', decisions: [{ by: 'ana' }, { by: 'ben', verdict: 'reject', reason: 'not on a Friday' }] },
    ],
    [
      'by a majority over a rejection',
      { rule: { majority: true }, approvers: [{ id: 'ana' }, { id: 'ben' }, { id: 'zoe' }] },
      [reject('ana'), approve('ben'), approve('zoe')],
      { status: 'approved' },
    ],
    [
      'without a veto only when too few approvers remain',
      { rule: { veto: false, quorum: 2 } },
      [reject('ana')],
      { status: 'rejected' },
    ],
  ])('%s', async (_how, overrides, decisions, result) => {
    const request = await openOn(store, overrides);

    for (const decision of decisions) await request.decide(decision);

    expect(await resultOf(request)).toMatchObject(result);
    expect((await request.types()).at(-1)).toBe('approval.ended');
  });

  it.each(['reject', 'approve', 'cancelRun'] as const)(
    'expired(%s) at the deadline without a decision',
    async (onTimeout) => {
      const request = await openOn(store, { timeoutSeconds: 60, onTimeout, reminders: [] });
      const { next } = request.held;

      later(61);
      await request.judge();

      expect(next).toMatchObject({ do: 'wait', untilMs: START + 60_000 });
      const endedAt = '2026-03-01T12:01:00.000Z';
      expect(await resultOf(request)).toMatchObject({ status: 'expired', default: onTimeout, decisions: [], endedAt });
      expect(await request.types()).toEqual(['approval.requested', 'approval.ended']);
    },
  );

  it.each([
    ['cancelled', said('cancel')],
    ['superseded', said('supersede', { by: 'gus', requestId: 'the-next-one' })],
  ])('%s', async (status, message) => {
    const request = await openOn(store);

    await request.judge([message]);

    expect(await resultOf(request)).toMatchObject({ status, decisions: [] });
  });

  it('once, and later decisions change nothing', async () => {
    const request = await openOn(store);
    await request.decide(approve('ana'));

    later(7_200);
    const { answers } = await request.judge([said('cancel'), said('decide', reject('ben')), said('decide', 'junk')]);

    expect(answers).toMatchObject([null, { outcome: 'AlreadyDecided', status: 'approved' }, { outcome: 'Invalid' }]);
    expect(await resultOf(request)).toMatchObject({ status: 'approved', endedAt: '2026-03-01T12:00:00.000Z' });
    expect((await request.types()).filter((type) => type === 'approval.ended')).toHaveLength(1);
  });
});

it('a request that expired before it was replaced is recorded only as expired', async () => {
  const request = await openOn(store, { timeoutSeconds: 60 });

  later(61);
  await request.judge([said('supersede', { by: 'gus', requestId: 'the-next-one' })]);

  expect(await resultOf(request)).toMatchObject({ status: 'expired' });
  expect(await request.types()).not.toContain('approval.superseded');
});

it('an action that expires before the deadline of its request shows its expiry as the next event', async () => {
  const given = aDispatch('https://example.org', { ttlSeconds: 60 });
  const request = new RequestOnStore(store, {}, `action/${given.draftId}`);
  await store.requesters.saveRequester({ workflowId: request.workflowId, request: given, person: given.requester });

  const { next } = await request.open(given, 'action');

  expect(next).toEqual({ do: 'wait', untilMs: START + 60_000, moment: 'the action expires' });
});

it('a deadline is kept though the clock of the worker is two hours behind', async () => {
  const request = new RequestOnStore(store);
  request.serverMs = START;
  later(-7_200);
  const opened = await request.open(aRequest({ timeoutSeconds: 60, onTimeout: 'approve', reminders: [] }));

  request.serverMs = START + 61_000;
  const payload = reject('ana');
  const { answers } = await request.judge([{ kind: 'decide', payload, atMs: request.serverMs }]);

  expect(opened.next).toMatchObject({ do: 'wait', untilMs: START + 60_000 });
  expect(answers).toMatchObject([{ outcome: 'TooLate', deadline: '2026-03-01T12:01:00.000Z' }]);
});

describe('a deadline that passes during a global stop', () => {
  it.each([
    ['by itself', []],
    ['with the end of its run', [said('cancel')]],
  ])('never approves by default, because people could not object (%s)', async (_how, messages) => {
    const request = await openOn(store, { timeoutSeconds: 60, onTimeout: 'approve' });
    later(30);
    await store.globalStops.stopEverything(anOrder());
    await request.judge();
    const before = await request.item();

    later(61);
    await request.judge(messages);
    await startAgain();

    expect(before).toMatchObject({ status: 'pending', onTimeout: 'approve' });
    expect(await resultOf(request)).toMatchObject({ status: 'expired', default: 'reject' });
  });
});

describe('a deadline that is not the end', () => {
  it('asks the next level when the first one is silent, then rejects', async () => {
    const escalation = [{ afterSeconds: 600, to: [{ id: 'zoe' }] }];
    const request = await openOn(store, { timeoutSeconds: 60, onTimeout: 'escalate', escalation });

    later(60);
    await request.judge();
    const { approvers, onTimeout } = await request.item();
    later(120);
    await request.judge();

    // There is no further level, and no notification says so.
    expect(approvers).toEqual(['ana', 'ben', 'zoe']);
    expect(onTimeout).toBe('reject');
    expect(await resultOf(request)).toMatchObject({ status: 'expired', default: 'reject' });
  });

  it('leaves it open, overdue, when it is suspended: its run shows in the list of those, and it can be decided', async () => {
    const run = 'run-suspended';
    const request = await openOn(store, { timeoutSeconds: 60, onTimeout: 'suspend', run });

    later(61);
    const { next } = await request.judge();
    const overdue = await store.requests.listInbox({ run, overdue: true, limit: 1 });
    later(6_100);
    await request.decide(approve('ana'));

    expect(next).toEqual({ do: 'wait' });
    expect(overdue).toMatchObject([{ requestId: request.requestId, overdue: true, status: 'suspended' }]);
    expect(await store.requests.listInbox({ run, overdue: true, limit: 1 })).toEqual([]);
    expect(await resultOf(request)).toMatchObject({ status: 'approved' });
  });
});

describe('a decision', () => {
  it('is answered with the state it leads to, and counts once however often it comes', async () => {
    const request = await openOn(store, { rule: { quorum: 2 } });

    expect(await request.decide(approve('ana'))).toEqual({ outcome: 'accepted', status: 'pending' });
    expect(await request.decide('ana', 'approve')).toEqual({ outcome: 'accepted', status: 'pending', duplicate: true });
    expect(await request.decide(reject('ana'))).toMatchObject({ outcome: 'AlreadyVoted', status: 'pending' });
    expect(await request.decide(approve('ben'))).toEqual({ outcome: 'accepted', status: 'approved' });
  });

  it.each([
    ['a person who is not an approver', approve('mallory'), 'NotAnApprover'],
    ['the requester', approve('gus'), 'SelfApproval'],
    ['the acting agent', approve('agent-7'), 'SelfApproval'],
    ['an approver who saw another action', approve('ana', { digest: OTHER }), 'DigestMismatch'],
    ['an approver who rejects without a reason', { by: 'ana', verdict: 'reject' }, 'Invalid'],
    ['an approver who rejects with a blank reason', reject('ana', ' '), 'Invalid'],
  ])('is refused from %s, and changes nothing', async (_who, decision, outcome) => {
    const approvers = [{ id: 'ana' }, { id: 'gus' }, { id: 'agent-7' }];
    const request = await openOn(store, { actingAgent: 'agent-7', approvers });

    const answer = await request.decide(decision);

    expect(answer).toMatchObject({ outcome, status: 'pending', message: expect.any(String) });
    expect(await request.types()).toEqual(['approval.requested', 'approval.refused']);
    expect(await request.decide(approve('ana'))).toMatchObject({ status: 'approved' });
  });

  it('never comes from the acting agent, even if the requester may decide', async () => {
    const approvers = [{ id: 'ana' }, { id: 'gus' }];
    const request = await openOn(store, { actingAgent: 'gus', approvers, rule: { requesterMayDecide: true } });

    expect(await request.decide(approve('gus'))).toMatchObject({ outcome: 'SelfApproval' });
  });

  it('needs its reason where the approval rules say so, as the request itself says then', async () => {
    const approvalRules = MinimumApprovalRules.parse({ webhook: { needsReason: true } });
    const action = { kind: 'webhook', target: { url: 'https://team.example/in' }, payload: { body: {} } };
    const request = await openOn(store, { action }, { approvalRules });

    const bare = await request.decide('ana', 'approve');
    const { needs } = await request.item();
    const whole = await request.decide(approve('ana', { reason: 'read it' }));

    expect(bare).toMatchObject({ outcome: 'Invalid', message: expect.stringMatching(/^reason: is missing/) });
    expect(needs).toEqual({ approvals: 1, reason: true });
    expect(whole).toMatchObject({ outcome: 'accepted', status: 'approved' });
  });

  it('that was made in time counts so, though a worker takes it up after the deadline', async () => {
    const request = await openOn(store, { timeoutSeconds: 60, onTimeout: 'approve' });
    const objection = { by: 'ana', reason: 'no' };
    request.history = [
      { name: 'approve', payload: 'mallory', atMs: START + 1_000 },
      { name: 'reject', payload: objection, atMs: START + 59_999 },
    ];

    later(300);
    await request.judge([said('approve', 'mallory'), said('reject', objection)]);

    expect(await resultOf(request)).toMatchObject({ status: 'rejected', endedAt: '2026-03-01T12:00:59.999Z' });
  });

  it('counts so too behind more than one call takes', async () => {
    const request = await openOn(store, { timeoutSeconds: 60, onTimeout: 'approve' });
    const objection = { by: 'ana', reason: 'no' };
    request.history = [{ name: 'reject', payload: objection, atMs: START + 59_000 }];

    later(300);
    await request.judge(
      Array.from({ length: 50 }, () => said('approve', 42)),
      {},
    );
    await request.judge([said('reject', objection)]);

    expect(await resultOf(request)).toMatchObject({ status: 'rejected' });
  });

  it('counts so too when it came while those before it could not be judged', async () => {
    const request = await openOn(store, { timeoutSeconds: 60, onTimeout: 'approve' });
    const objection = { by: 'ana', reason: 'no' };
    request.history = [{ name: 'reject', payload: objection, atMs: START + 59_000 }];
    const before = [said('approve', 42)];

    // The last attempt with messages that were passed at once.
    later(300);
    await request.judge(before, { untilMs: START });
    await request.judge([said('reject', objection)]);

    expect(await resultOf(request)).toMatchObject({ status: 'rejected' });
  });

  it.each([
    ['a cancellation', 'cancelled', said('cancel'), undefined],
    ['a successor', 'superseded', said('supersede', { by: 'gus', requestId: 'x' }), 'supersede'],
  ])(
    'that it is too late for does not overtake %s that came in time',
    async (_what, status, { kind, payload }, name) => {
      const request = await openOn(store, { timeoutSeconds: 60, onTimeout: 'approve' });
      request.history = [{ ...(name === undefined ? {} : { name }), payload, atMs: START + 59_000 }];

      later(300);
      await request.judge([said(kind, payload)]);

      expect(await resultOf(request)).toMatchObject({ status });
    },
  );

  it('is refused after the deadline with any default', async () => {
    const request = await openOn(store, { timeoutSeconds: 60, onTimeout: 'approve' });
    request.history = [{ name: 'reject', payload: reject('ana'), atMs: START + 60_000 }];

    later(60);
    const answer = await request.decide({ by: 'ana', reason: 'too late' }, 'reject');

    const deadline = '2026-03-01T12:01:00.000Z';
    expect(answer).toMatchObject({ outcome: 'TooLate', status: 'expired', default: 'approve', deadline });
  });

  it('by mail counts from when it was received, unless the expiry is recorded', async () => {
    const id = `mia-${Math.random()}`;
    await addMailed({ store }, id);
    const deps = {
      verifyMessageReply: (input: Parameters<typeof verifyAuthorOfMessageReply>[0]) =>
        verifyAuthorOfMessageReply(input, store),
    };
    const open = (): ReturnType<typeof openOn> =>
      openOn(store, { approvers: [{ id }], timeoutSeconds: 60, reminders: [] }, deps);
    const [inTime, recorded] = [await open(), await open()];
    const received = new Date(START + 59_000).toISOString();
    const answered = await Promise.all(
      [inTime, recorded].map(async (each) => answeredByMail({ store }, id, await each.item(), received)),
    );

    later(61);
    await recorded.judge();
    const first = await inTime.decide({ verdict: 'approve', ...answered[0] });
    const second = await recorded.decide({ verdict: 'approve', ...answered[1] });

    expect(first).toMatchObject({ outcome: 'accepted', status: 'approved' });
    expect(second).toMatchObject({ outcome: 'TooLate', status: 'expired' });
  });
});

describe('a message that is no decision', () => {
  const JUNK = [
    42,
    null,
    true,
    '',
    ' \n ',
    'mallory',
    'ana\u0000',
    '\u202eana',
    [],
    ['ana'],
    {},
    undefined,
    { by: '' },
    { by: 42 },
    { by: { by: 'ana' } },
    { by: 'ana\ud800' },
    { by: 'ana', verdict: 'approve' },
    { by: 'ana', approve: true },
    { by: 'ana', ['\u001b[31m'.repeat(25_000)]: true },
    { by: 'ana', reason: 'x'.repeat(100_000) },
    { by: 'ana', reason: '\udc00' },
    { by: 'ana', digest: 'sha256:zz' },
    { by: 'ana', digest: false },
    { by: 'ana', decisionId: 'auto/mine' },
    { by: 'ana', group: 'nobody' },
    { by: 'ana', edits: [] },
    { by: 'ana', edits: { text: 'something else' } },
    { by: 'ana', proof: 'mail.\u0000' },
    { by: 'ana', decisionId: `mail-${'a'.repeat(64)}` },
    { tooLong: 2_000_000 },
    { tooDeep: true },
  ];

  it('is refused and recorded with its reason, and does not block other decisions', async () => {
    const request = await openOn(store);

    const { answers = [] } = await request.judge(JUNK.map((junk) => said('approve', junk)));
    await request.judge([said('supersede', { by: 'gus' }), said('approve', 'ana')]);

    expect(answers).toHaveLength(JUNK.length);
    for (const answer of answers) expect(answer?.outcome).toMatch(/^(Invalid|NotAnApprover)$/);
    const refused = (await request.facts()).filter(({ type }) => type === 'approval.refused');
    expect(refused).toHaveLength(JUNK.length + 1);
    for (const { body } of refused) expect(JSON.stringify(body).length).toBeLessThan(2_000);
    expect(await resultOf(request)).toMatchObject({ status: 'approved', decisions: [{ by: 'ana' }] });
  });

  it('is only counted from the 200th refusal on', async () => {
    const request = await openOn(store);

    for (let n = 0; n < 6; n += 1) await request.judge(Array.from({ length: 50 }, () => said('approve', 42)));
    await request.decide(approve('ana'));

    const facts = await request.facts();
    expect(facts.filter(({ type }) => type === 'approval.refused')).toHaveLength(200);
    expect(facts.at(-1)?.body).toMatchObject({ status: 'approved', refusedMessages: 300 });
  });
});

describe('an edit', () => {
  const ACTION = { kind: 'webhook', target: { url: 'https://team.example/in' }, payload: { body: { note: 'hello' } } };

  it('creates another action with its own digest, which is approved; the ledger has both', async () => {
    const request = await openOn(store, { action: ACTION, editable: ['body'] });
    const edited = { ...ACTION, payload: { body: { note: 'good morning' } } };

    await request.decide(approve('ana', { edits: { body: { note: 'good morning' } } }));

    const digests = [digestOf(ACTION), digestOf(edited)];
    expect(await resultOf(request)).toMatchObject({ status: 'approved', action: edited, digest: digests[1], digests });
    const facts = await request.facts();
    expect(facts.map(({ type }) => type)).toEqual([
      'approval.requested',
      'approval.edited',
      'approval.decision',
      'approval.ended',
    ]);
    expect(facts[1]?.body).toMatchObject({ by: 'ana', from: digests[0], to: digests[1], action: edited });
    expect(facts[2]?.body).toMatchObject({ digests, provenBy: { kind: 'namespace' } });
  });

  it.each([
    ['admission refuses', { url: 'https://other.example/' }, /^edits: the edited action is not allowed: .*url/],
    ['is too large to be reviewed', { body: 'x'.repeat(262_144) }, /at most 262144/],
    ['is not editable', { kind: 'note' }, /"kind" cannot be edited; editable fields: "body", "url"/],
  ])('is refused whole where its action %s', async (_why, edits, message) => {
    const request = await openOn(store, { action: ACTION, editable: ['body', 'url'] });

    const answer = await request.decide(approve('ana', { edits }));

    expect(answer).toMatchObject({ outcome: 'Invalid', status: 'pending', message: expect.stringMatching(message) });
    expect(await request.item()).toMatchObject({ action: ACTION, votes: [], digests: [digestOf(ACTION)] });
  });

  it('sets other votes aside; those who gave them may vote again, about the new digest', async () => {
    const request = await openOn(store, { editable: ['text'], rule: { quorum: 2 } });
    const first = (await request.item()).digest;
    await request.decide(approve('ana'));

    await request.decide(approve('ben', { edits: { text: 'Later.' } }));
    const { digest, votes } = await request.item();
    const blind = await request.decide(approve('ana', { reason: 'as before' }));
    const old = await request.decide(approve('ana', { digest: first, edits: { text: 'Mine.' } }));
    await request.decide(approve('ana', { digest }));

    expect(votes).toMatchObject([{ by: 'ben' }]);
    expect(blind).toMatchObject({ outcome: 'Invalid', message: expect.stringContaining('digest') });
    expect(old).toMatchObject({ outcome: 'DigestMismatch' });
    expect(await resultOf(request)).toMatchObject({ status: 'approved', decisions: [{ by: 'ben' }, { by: 'ana' }] });
  });

  it('is a plain approval if it leaves the action unchanged', async () => {
    const request = await openOn(store, { editable: ['text'] });

    await request.decide(approve('ana', { edits: { text: 'Ship it on Monday.' } }));

    expect(await resultOf(request)).toMatchObject({ status: 'approved', digests: [expect.any(String)] });
  });
});

describe('where the namespace is not trusted', () => {
  const [ana, zoe] = ['ana', 'zoe'].map((name) => `${name}-${Math.random()}`) as [string, string];
  const tokens = new Map<string, string>();
  beforeAll(async () => {
    for (const id of [ana, zoe]) tokens.set(id, await tokenFor(store, id));
  });
  beforeEach(() => {
    vi.useRealTimers();
  });

  const open = (overrides: Parameters<typeof openOn>[1] = {}): Promise<RequestOnStore> =>
    openOn(store, { approvers: [{ id: ana }], ...overrides }, { trustNamespace: false });

  async function proven(request: RequestOnStore, by: string, more: object = {}): Promise<Record<string, unknown>> {
    const { digest, requestId } = await request.item();
    const decision = { verdict: 'approve', digest, ...more } as Parameters<typeof proveDecision>[2];
    return { ...proveDecision(tokens.get(by) ?? '', requestId, decision) };
  }

  it('a name alone decides nothing, and is told how to', async () => {
    const request = await open();

    const answer = await request.decide(approve(ana));

    expect(answer).toMatchObject({ outcome: 'NotAnApprover', message: expect.stringMatching(/mandate prove/) });
  });

  it('a proof decides in the name of its owner, once', async () => {
    const request = await open({ approvers: [{ id: ana }, { id: zoe }], rule: { quorum: 2 } });
    const decision = await proven(request, ana);

    const answers = [await request.decide(decision), await request.decide(decision)];

    expect(answers).toEqual([
      { outcome: 'accepted', status: 'pending' },
      { outcome: 'accepted', status: 'pending', duplicate: true },
    ]);
    expect(await request.item()).toMatchObject({ votes: [{ by: ana }] });
  });

  it.each([
    ['another request', { other: true }, {}],
    ['another digest', { digest: OTHER }, {}],
    ['another verdict', { verdict: 'reject', reason: 'no' }, { verdict: 'approve' }],
    ['another decision id', {}, { decisionId: 'mine' }],
    ['other edits', {}, { edits: { text: 'Mine.' } }],
  ] as [string, { readonly other?: true }, object][])(
    'a proof for %s is none for this one, and is not used up by it',
    async (_what, { other, ...its }, sent) => {
      const request = await open({ editable: ['text'] });
      const { digest } = await request.item();
      const own = await proven(other === true ? await open() : request, ana, its);

      const forged = await request.decide({ ...own, digest, ...sent });

      expect(forged).toMatchObject({ outcome: 'Invalid', status: 'pending' });
      expect(forged.message).toContain('send the signed fields unchanged: request, verdict, digest, decision id');
      expect(await store.proofs.findAnswers([String(own['proof'])])).toEqual(new Map());
    },
  );

  it('a proof that was refused is spent: sent again when it might count, it is answered as before', async () => {
    const request = await open({ escalation: [{ afterSeconds: 5, to: [{ id: zoe }] }] });
    const decision = await proven(request, zoe);

    const first = await request.decide(decision);
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 6_000 });
    await request.judge();
    const { approvers } = await request.item();
    const replayed = await request.decide(decision);
    const anew = await request.decide(await proven(request, zoe));

    expect(first).toMatchObject({ outcome: 'NotAnApprover' });
    expect(approvers).toContain(zoe);
    expect(replayed).toEqual(first);
    expect(anew).toMatchObject({ outcome: 'accepted', status: 'approved' });
  });

  it('a proof that came while everything stood still is spent: its owner decides anew', async () => {
    const request = await open();
    const decision = await proven(request, ana);
    await store.globalStops.stopEverything(anOrder());

    const first = await request.decide(decision);
    await startAgain();
    const replayed = await request.decide(decision);
    const anew = await request.decide(await proven(request, ana));

    expect(first).toMatchObject({ outcome: 'Frozen', status: 'pending' });
    expect(replayed).toEqual(first);
    expect(anew).toMatchObject({ outcome: 'accepted', status: 'approved' });
    expect(await request.types()).toContain('approval.refused');
  });

  it('answers repeated decisions during a global stop', async () => {
    const request = await open({ approvers: [{ id: ana }, { id: zoe }], rule: { quorum: 2 } });
    const decision = await proven(request, ana);
    await request.decide(decision);
    await store.globalStops.stopEverything(anOrder());

    const again = await request.decide(decision);
    await startAgain();

    expect(again).toMatchObject({ outcome: 'accepted', duplicate: true });
  });

  it('a proof that is refused is spent for those beside it too', async () => {
    const request = await open({ approvers: [{ id: ana }, { id: zoe }], rule: { quorum: 2 }, editable: ['text'] });
    const { digest } = await request.item();
    const edited = digestOf({ kind: 'note', target: { to: 'everybody' }, payload: { text: 'Later.' } });
    const early = said('decide', await proven(request, zoe, { digest: edited }));
    const edit = said('decide', await proven(request, ana, { digest, edits: { text: 'Later.' } }));

    const { answers } = await request.judge([early, edit, early]);

    expect(answers).toMatchObject([
      { outcome: 'DigestMismatch' },
      { outcome: 'accepted' },
      { outcome: 'DigestMismatch' },
    ]);
    expect((await request.item()).votes).toHaveLength(1);
  });
});

it('of a group that is asked for two, each person counts once', async () => {
  for (const id of ['olga', 'omar']) {
    const by = { by: 'root', time: new Date().toISOString() };
    await store.principals.add({ id, kind: 'person', groups: ['owners'], email: null }, by);
  }
  const request = await openOn(store, { approvers: [{ group: 'owners' }], rule: { quorum: { owners: 2 } } });

  const answers = [];
  for (const by of ['olga', 'olga', 'omar']) answers.push(await request.decide(approve(by)));

  expect(answers).toMatchObject([{ status: 'pending' }, { duplicate: true }, { status: 'approved' }]);
});
