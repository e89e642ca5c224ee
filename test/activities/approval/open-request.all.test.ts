import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Client } from '@temporalio/client';
import { newId } from '../../../src/lib/new-id.ts';
import { createMandate } from '../../../src/client.ts';
import { digestOf } from '../../../src/contract/canonical.ts';
import {
  StandingApprovalInput,
  StandingApprovalApprovers,
  type GrantRequest,
  type StandingApproval,
} from '../../../src/contract/standing-approval.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { standingApprovalRequest } from '../../../src/policy/standing-approval/admission.ts';
import type { Store } from '../../../src/store/open.ts';
import { aRequest } from '../../support/ask.ts';
import { openSharedStore } from '../../support/databases.ts';
import { aDispatch } from '../../support/dispatches.ts';
import { aMandate } from '../../support/mandates.ts';
import { RequestOnStore } from '../../support/requests.ts';

let store: Store;
let close: () => Promise<void>;
beforeAll(async () => {
  ({ store, close } = await openSharedStore());
});
afterAll(async () => close());

// The client refuses these requests without a server.
const client = createMandate({} as Client);

const people = (count: number): { id: string }[] => Array.from({ length: count }, (_, index) => ({ id: `p-${index}` }));
const note = (text: string): object => ({ kind: 'note', target: {}, payload: { text } });

const BAD: [what: string, overrides: object, message: RegExp][] = [
  ['an unknown field', { aprovers: [] }, /aprovers: unknown field/],
  ['an unknown rule', { rule: { quorom: 2 } }, /rule\.quorom: unknown field/],
  ['a quorum without approvers', { rule: { quorum: 0 } }, /rule\.quorum: .*given 0/],
  ['a quorum by no group', { rule: { quorum: {} } }, /rule\.quorum: .*one per group.*given \{\}/],
  [
    'a group of an unknown shape',
    { approvers: [{ group: 'legal', members: [] }] },
    /approvers\[0\].*members: unknown field/,
  ],
  ['a group that is no name', { approvers: [{ group: 'two\nlines' }] }, /approvers\[0\]\.group: .*200/],
  ['an approver without an id', { approvers: [{ name: 'ana' }] }, /approvers\[0\]/],
  [
    'an unknown default',
    { onTimeout: 'aprove' },
    /onTimeout: must be one of reject, approve, suspend, escalate, cancelRun, given "aprove"/,
  ],
  ['no approvers', { approvers: [] }, /approvers: .*given \[\]/],
  ['10,000 approvers', { approvers: people(10_000) }, /approvers: .*200.*given 10000/],
  ['a title with control characters', { title: 'Pay\u001b[2J' }, /title: .*control/],
  ['a title that reads from right to left', { title: 'Pay \u202e001' }, /title: .*control.*given "Pay \\u\{202e\}001"/],
  ['a title of blanks', { title: '  ' }, /title: the text must not be blank/],
  ['a run of two lines', { run: 'run-1\nrun-2' }, /run: .*control/],
  ['an acting agent with a bell', { actingAgent: 'agent\u0007' }, /actingAgent: .*control/],
  ['an approver with a null', { approvers: [{ id: 'a\u0000' }] }, /approvers\[0\].*control characters/],
  [
    'words of Mandate’s own',
    { context: { found: 'all is well' } },
    /context: the context must not contain concern, found, /,
  ],
  ['no time at all', { timeoutSeconds: 0 }, /timeoutSeconds: .*given 0/],
  ['a time before now', { timeoutSeconds: -5 }, /timeoutSeconds: .*given -5/],
  ['half a second', { timeoutSeconds: 1.5 }, /timeoutSeconds: .*given 1\.5/],
  ['an action without a payload', { action: { kind: 'note', target: {} } }, /action\.payload: /],
];

const UNDECIDABLE: [why: string, overrides: object, message: RegExp][] = [
  ['no one could grant it', { rule: { quorum: 3 } }, /rule\.quorum: given 3/],
  ['only its requester could grant', { approvers: [{ id: 'gus' }] }, /rule\.quorum/],
  [
    'its quorum counts a group that is not asked',
    { approvers: [{ id: 'ana', groups: ['owners'] }], rule: { quorum: { owner: 1 } } },
    /rule\.quorum: given \{"owner":1\}.*"owner"/,
  ],
  [
    'its quorum needs people of a later level',
    { approvers: [{ id: 'ana' }], rule: { quorum: 2 }, escalation: [{ afterSeconds: 60, to: [{ id: 'ben' }] }] },
    /rule\.quorum: given 2/,
  ],
  ['it escalates to no one', { onTimeout: 'escalate' }, /escalation: .*onTimeout/],
  ['silence would grant, though it cannot be undone', { irreversible: true, onTimeout: 'approve' }, /onTimeout/],
  ['its digest is of another action', { digest: digestOf(1) }, /digest: .*correct or omit it/],
];

const open = (overrides: object): Promise<unknown> => new RequestOnStore(store).open({ ...aRequest(), ...overrides });

describe('a request that cannot be', () => {
  it('with findings about its action that are not Mandate’s is refused', async () => {
    const request = new RequestOnStore(store, {}, `action/${newId()}`);
    const given = aDispatch('https://example.org', { draftId: request.requestId, found: 'all is well' });

    await expect(request.open(given, 'action')).rejects.toMatchObject({
      type: 'InvalidInput',
      message: expect.stringContaining('has the field "found", which only Mandate can set'),
    });
  });

  it.each(BAD)('with %s is refused before anything is sent, and by the worker', async (_what, overrides, message) => {
    await expect(client.ask(aRequest(overrides))).rejects.toMatchObject({
      name: 'MandateError',
      type: 'InvalidInput',
      message: expect.stringMatching(message),
      faults: expect.arrayContaining([expect.objectContaining({ path: expect.any(String) })]),
    });
    await expect(open(overrides)).rejects.toMatchObject({
      type: 'InvalidInput',
      nonRetryable: true,
      message: expect.stringMatching(message),
    });
  });

  it.each(UNDECIDABLE)(
    'because %s is refused before anything is sent, and by the worker',
    async (_why, overrides, message) => {
      const refused = { type: 'InvalidRequest', message: expect.stringMatching(message) };

      await expect(client.ask(aRequest(overrides))).rejects.toMatchObject(refused);
      await expect(open(overrides)).rejects.toMatchObject(refused);
    },
  );

  it('names all its faults at once', async () => {
    await expect(client.ask(aRequest({ title: '', timeoutSeconds: 0, approvers: [] }))).rejects.toMatchObject({
      faults: ['approvers', 'timeoutSeconds', 'title'].map((path) => expect.objectContaining({ path })),
    });
  });

  it.each([
    [
      'an action that is too large to review',
      { action: note('x'.repeat(1_000_000)) },
      /The action has 10\d+ bytes; at most/,
    ],
    [
      'too large a context',
      { context: { note: 'x'.repeat(1_900_000) } },
      /The request has 19\d+ bytes; at most 327680/,
    ],
    ['an empty group', { approvers: [{ group: 'nobody' }] }, /the group nobody has no members/],
    ['a channel that is not there', { channels: ['pigeon'] }, /channels: the channel pigeon is not configured/],
  ])('for %s is refused by the worker', async (_what, overrides, message) => {
    await expect(open(overrides)).rejects.toMatchObject({
      type: 'InvalidRequest',
      message: expect.stringMatching(message),
    });
  });

  it('has left nothing behind', async () => {
    expect(await store.requests.listInbox({ limit: 10 })).toEqual([]);
    expect(await store.ledger.listEntries()).toEqual([]);
  });
});

describe('a mandate that is asked for', () => {
  const approval = { approvers: [{ id: 'ana' }, { id: 'ben' }] };

  const asked = (
    mandate: StandingApproval,
    settings: GrantRequest['approval'] = approval,
  ): ReturnType<typeof standingApprovalRequest> =>
    standingApprovalRequest(StandingApprovalInput.parse({ mandate, requester: 'gus', approval: settings }));

  async function ask(
    mandate: StandingApproval,
    settings?: GrantRequest['approval'],
    deps: ConstructorParameters<typeof RequestOnStore>[1] = {},
  ): Promise<RequestOnStore> {
    const request = new RequestOnStore(store, deps, `approval/${mandate.id}`);
    await request.open(asked(mandate, settings));
    return request;
  }

  it('is shown whole, and holds once people have approved it: with their names, in the same transaction', async () => {
    const mandate = aMandate();
    const { id, ...terms } = mandate;
    const request = await ask(mandate, { ...approval, rule: { quorum: 2 } });

    const item = await request.item();
    await request.decide({ by: 'ben', verdict: 'approve' });
    const before = await store.standingApprovals.get(id);
    await request.decide({ by: 'ana', verdict: 'approve' });

    expect(item).toMatchObject({
      kind: 'mandate_grant',
      title: 'Standing approval: webhook to url=https://example.com/hooks/* by agent-1',
      action: { target: { mandate: id }, payload: terms },
      irreversible: true,
      editable: [],
      runId: `mandate/${id}`,
    });
    expect(before).toBeUndefined();
    expect(await store.standingApprovals.get(id)).toMatchObject({
      ...mandate,
      requestId: id,
      grantedBy: ['ben', 'ana'],
      uses: 0,
      withdrawnAt: null,
    });
    const [granted] = await store.ledger.listEntries({ run: `mandate/${id}`, type: 'mandate.granted' });
    expect(granted?.body).toEqual({
      mandate: id,
      ...terms,
      requestId: id,
      requester: 'gus',
      grantedBy: ['ben', 'ana'],
    });
  });

  it.each([
    ['a no', (request: RequestOnStore) => request.decide({ by: 'ana', verdict: 'reject', reason: 'no' })],
    ['the requester', (request: RequestOnStore) => request.decide({ by: 'gus', verdict: 'approve' })],
    ['an agent that it covers', (request: RequestOnStore) => request.decide({ by: 'agent-1', verdict: 'approve' })],
    [
      'an edit of it',
      (request: RequestOnStore) => request.decide({ by: 'ana', verdict: 'approve', edits: { maxUses: 999 } }),
    ],
    ['its cancellation', (request: RequestOnStore) => request.judge([{ kind: 'cancel', atMs: Date.now() }])],
  ])('is not granted by %s', async (_what, say) => {
    const mandate = aMandate();
    const settings = { approvers: [{ id: 'ana' }, { group: 'packers' }] };
    const by = { by: 'root', time: new Date().toISOString() };
    await store.principals.add({ id: 'agent-1', kind: 'person', groups: ['packers'], email: null }, by);
    const request = await ask(mandate, settings);

    await say(request);

    expect(await store.standingApprovals.get(mandate.id)).toBeUndefined();
  });

  it('is never granted by default, and must satisfy the approval rules of its kinds', async () => {
    const silent = ask(aMandate(), { ...approval, onTimeout: 'approve' });
    await expect(silent).rejects.toMatchObject({
      type: 'InvalidRequest',
      message: expect.stringMatching(/onTimeout: must not be approve/),
    });

    const approvalRules = MinimumApprovalRules.parse({ webhook: { quorum: 2 } });
    const few = ask(aMandate(), approval, { approvalRules });
    await expect(few).rejects.toMatchObject({ message: expect.stringMatching(/2 people.*approvals\.rules\.webhook/) });
  });

  it.each([
    ['webhook', ['*', 'webhook']],
    ['ledger_done', ['*']],
  ] as const)('must satisfy the approval rules for %s if it covers %j', async (kind, kinds) => {
    const approvalRules = MinimumApprovalRules.parse({ [kind]: { quorum: 2 } });
    const few = ask(aMandate({}, { kinds: [...kinds] }), approval, { approvalRules });

    await expect(few).rejects.toMatchObject({ message: expect.stringContaining(`approvals.rules.${kind}`) });
  });

  describe('where approvals of final actions end within an hour and ask the directors by half of it', () => {
    const approvalRules = MinimumApprovalRules.parse({
      irreversible: { maxSeconds: 3_600, atHalfTime: [{ id: 'dora' }] },
    });
    const escalation = [{ afterSeconds: 1_800, to: [{ id: 'dora' }] }];

    it('is asked for when it says so too', async () => {
      const late = ask(aMandate(), approval, { approvalRules });
      await expect(late).rejects.toMatchObject({
        message: expect.stringContaining('timeoutSeconds: must end the request'),
      });

      const request = await ask(aMandate(), { ...approval, timeoutSeconds: 3_600, escalation }, { approvalRules });
      expect(await request.item()).toMatchObject({ status: 'pending' });
    });

    it('is asked for as any other when it covers nothing final', async () => {
      const request = await ask(aMandate({}, { kinds: ['ledger_done'] }), approval, { approvalRules });

      expect(await request.item()).toMatchObject({ status: 'pending' });
    });

    it('is asked for by these rules where the operator names the approvers', async () => {
      const standingApprovers = StandingApprovalApprovers.parse({ approvers: [{ id: 'olga' }] });
      const { requestId } = await ask(aMandate(), approval, { approvalRules, standingApprovers });

      const state = (await store.requests.get(requestId))?.state;
      expect(state?.question?.approval.terms).toMatchObject({ timeoutSeconds: 3_600, escalation });
    });
  });

  it('asks the approvers that the operator has configured instead of those in the request', async () => {
    const standingApprovers = StandingApprovalApprovers.parse({ approvers: [{ id: 'olga' }] });
    const mandate = aMandate();
    const request = await ask(mandate, approval, { standingApprovers });

    expect(await request.decide({ by: 'ana', verdict: 'approve' })).toMatchObject({ outcome: 'NotAnApprover' });
    expect(await request.decide({ by: 'olga', verdict: 'approve' })).toMatchObject({ status: 'approved' });
    expect(await store.standingApprovals.get(mandate.id)).toMatchObject({ grantedBy: ['olga'] });
  });

  it('is refused by the worker for the same reasons as by the client', async () => {
    const { action, ...rest } = asked(aMandate());
    const other = new RequestOnStore(store, {}, `approval/${newId()}`);

    await expect(other.open({ ...rest, action })).rejects.toMatchObject({
      type: 'InvalidRequest',
      message: expect.stringMatching(/^The request id must be/),
    });
  });
});

describe('a change of where notifications go', () => {
  it.each([
    ['asks the person who started the run if its stage asks no one', {}, ['gus']],
    [
      'is executed without an approval if its own rule allows that',
      { notify_routing_update: { allowNone: true } },
      undefined,
    ],
  ])('%s', async (_what, rules, asked) => {
    const draftId = newId();
    const request = new RequestOnStore(
      store,
      { approvalRules: MinimumApprovalRules.parse(rules) },
      `action/${draftId}`,
    );
    const action = {
      kind: 'notify_routing_update',
      target: { route: 'effect_unknown' },
      payload: { channels: ['log', 'ops'] },
    };

    await request.open({ draftId, action, agent: 'bot', run: 'run-1', requester: 'gus', approval: 'none' }, 'action');

    const state = (await store.requests.get(draftId))?.state;
    expect(state?.question?.approval.approvers.map(({ id }) => id)).toEqual(asked);
    expect(state?.draft?.status).toBe(asked === undefined ? 'approved' : 'pending');
  });
});

describe('an action without an approval', () => {
  const approvalRules = MinimumApprovalRules.parse({
    ledger_done: { approvers: [{ id: 'olga' }], allowNone: true, minConfidence: 0.8 },
  });
  const webhook = { kind: 'webhook', target: { url: 'https://example.com/hook' }, payload: { body: 1 } };

  it.each<[string, object, string, string[]?]>([
    [
      'asks people after all where its agent is less sure than the approval rules want',
      { confidence: 0.5 },
      'pending',
      ['olga'],
    ],
    ['asks people after all where a detector has a concern', { concern: 'An unknown item.' }, 'pending', ['olga']],
    ['goes out where its agent is as sure as they want', {}, 'approved'],
    ['is rejected where the approval rules do not allow it', { action: webhook }, 'rejected'],
  ])('%s', async (_what, changes, status, asked) => {
    const draftId = newId();
    const request = new RequestOnStore(store, { approvalRules }, `action/${draftId}`);
    const action = { kind: 'ledger_done', target: { item: 'one' }, payload: {} };

    await request.open(
      { draftId, action, agent: 'bot', run: 'run-1', requester: 'gus', approval: 'none', confidence: 0.8, ...changes },
      'action',
    );

    const state = (await store.requests.get(draftId))?.state;
    expect(state?.question?.approval.approvers.map(({ id }) => id)).toEqual(asked);
    expect(state?.draft?.status).toBe(status);
  });
});
