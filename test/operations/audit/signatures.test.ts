import { afterAll, beforeAll, expect, it } from 'vitest';
import { proveDecision } from '../../../src/client.ts';
import type { Action } from '../../../src/contract/action.ts';
import { digestOf } from '../../../src/contract/canonical.ts';
import type { LedgerFact } from '../../../src/contract/ledger.ts';
import { splitFact } from '../../../src/policy/ledger-content.ts';
import { auditEntries } from '../../../src/server/record/audit.ts';
import { chained } from '../../store/facts.ts';
import { openSharedStore } from '../../support/databases.ts';
import { openOn } from '../../support/requests.ts';
import { tokenFor } from '../../support/tokens.ts';

// oxlint-disable-next-line typescript/no-explicit-any -- The cases reach into the bodies of entries.
type Fact = Omit<LedgerFact, 'body'> & { body: any };

const refund = (amount: number, more = {}) => ({
  kind: 'refund',
  target: { order: 'A-1' },
  payload: { amount, ...more },
});

let shared: Awaited<ReturnType<typeof openSharedStore>>;
let token: string;
let plain: Fact[];
let edited: Fact[];

beforeAll(async () => {
  shared = await openSharedStore();
  token = await tokenFor(shared.store, 'ana');
  plain = await recordDecision(refund(250), { reason: 'as agreed' });
  edited = await recordDecision(refund(250), { edits: { amount: 200 } });
});
afterAll(() => shared.close());

/** Returns the entries of ana's token, and of a request that she has approved with it. */
async function recordDecision(action: Action, said: object): Promise<Fact[]> {
  const { store } = shared;
  const request = await openOn(store, { action, editable: ['amount'] }, { trustNamespace: false });
  const { digest } = await request.item();
  await request.decide(proveDecision(token, request.requestId, { verdict: 'approve', digest, ...said }));
  const entries = await store.ledger.listEntries();
  return entries
    .filter(({ type, body }) => type === 'token.issued' || body['requestId'] === request.requestId)
    .map(({ entryId, run, agent, type, time, body }) => ({ entryId, run, agent, type, time, body }));
}

/** Changes entries and recomputes all hashes, as anyone can who has an export. */
function verifyChanged(
  facts: readonly Fact[],
  change: (facts: Fact[], bodyOf: (type: string) => Fact['body']) => unknown,
) {
  const copy = structuredClone(facts) as Fact[];
  change(copy, (type) => copy.find((fact) => fact.type === type)?.body);
  return auditEntries(stream(chained(copy)), { whole: 'either' });
}

async function* stream(entries: readonly unknown[]): AsyncIterable<unknown> {
  yield* entries;
}

const remove = (facts: Fact[], type: string) =>
  facts.splice(
    facts.findIndex((fact) => fact.type === type),
    1,
  );

function aboutAction([, requested]: Fact[], type: Fact['type'], body: object): Fact {
  return { ...requested!, entryId: type, type, body: { draftId: requested!.body.requestId, ...body } };
}

type Forgery = Parameters<typeof verifyChanged>[1];

it('accepts a signed approval, with or without an edit', async () => {
  for (const facts of [plain, edited])
    expect(await verifyChanged(facts, () => undefined)).toMatchObject({
      ok: true,
      signatures: { valid: 1, unsigned: 0 },
    });
});

it.each<[string, Forgery]>([
  ['another amount', (_, bodyOf) => (bodyOf('approval.requested').action = refund(25))],
  [
    'another amount with its digest',
    (facts, bodyOf) => {
      bodyOf('approval.requested').action = refund(25);
      for (const { body } of facts.slice(1)) body.digest = digestOf(refund(25));
    },
  ],
  [
    'another amount and a signed digest',
    (_, bodyOf) => (bodyOf('approval.decision').proven.digest = digestOf(refund(25))),
  ],
  ['a request that is gone', (facts) => remove(facts, 'approval.requested')],
  ['another approver', (_, bodyOf) => (bodyOf('approval.decision').by = 'ben')],
  ['another verdict', (_, bodyOf) => (bodyOf('approval.decision').verdict = 'reject')],
  ['another reason', (_, bodyOf) => (bodyOf('approval.decision').reason = 'under protest')],
  ['another signed reason', (_, bodyOf) => (bodyOf('approval.decision').proven.reason = 'under protest')],
  ['a dropped proof', (_, bodyOf) => delete bodyOf('approval.decision').proof],
  [
    'a dropped proof that poses as an old entry',
    (_, bodyOf) => ['proof', 'proven', 'at'].map((name) => delete bodyOf('approval.decision')[name]),
  ],
  [
    'an action that was created with another amount',
    (facts) =>
      facts.splice(1, 0, aboutAction(facts, 'draft.created', { action: refund(25), digest: digestOf(refund(250)) })),
  ],
  [
    'the start of another action',
    (facts) => facts.push(aboutAction(facts, 'effect.claimed', { digest: digestOf(refund(25)) })),
  ],
  [
    'another action that inherits the approval',
    (facts, bodyOf) => {
      const heir = { draftId: 'heir', approvedIn: bodyOf('approval.ended').requestId };
      facts.push(aboutAction(facts, 'draft.created', { ...heir, action: refund(25), digest: digestOf(refund(25)) }));
    },
  ],
  ['a decision that is recorded twice', (facts) => facts.splice(2, 0, { ...facts[2]!, entryId: 'again' })],
  ['an end with another action', (_, bodyOf) => (bodyOf('approval.ended').digest = digestOf(refund(25)))],
  [
    'an edit without a decision',
    (facts, bodyOf) => {
      const { requestId } = bodyOf('approval.ended');
      const edit = { requestId, from: digestOf(refund(250)), to: digestOf(refund(25)), edits: { amount: 25 } };
      facts.splice(3, 0, aboutAction(facts, 'approval.edited', { ...edit, action: refund(25) }));
      bodyOf('approval.ended').digest = edit.to;
    },
  ],
  [
    'a start that also names another request',
    (facts) => facts.push(aboutAction(facts, 'effect.claimed', { requestId: 'other', digest: digestOf(refund(25)) })),
  ],
])('refuses %s', async (_name, forge) => {
  expect(await verifyChanged(plain, forge)).toMatchObject({
    ok: false,
    broken: { reason: expect.stringMatching(/signed|proof/) },
  });
});

it.each<[string, Forgery]>([
  ['shows another result', (_, bodyOf) => (bodyOf('approval.edited').action = refund(20))],
  [
    'was made to another amount',
    (facts, bodyOf) => {
      const to = digestOf(refund(20));
      Object.assign(bodyOf('approval.edited'), { action: refund(20), edits: { amount: 20 }, to });
      for (const { body } of facts.slice(3)) body.digest = to;
    },
  ],
  [
    'is gone',
    (facts) => {
      remove(facts, 'approval.edited');
      for (const { body } of facts.slice(2)) body.digest = digestOf(refund(250));
    },
  ],
])('refuses a signed edit that %s', async (_name, forge) => {
  expect(await verifyChanged(edited, forge)).toMatchObject({
    ok: false,
    broken: { reason: expect.stringContaining('for another action') },
  });
});

it.each<[string, Forgery]>([
  [
    'erased',
    (facts) => facts.push(aboutAction(facts, 'effect.claimed', { digest: digestOf(refund(25)), erasable: 0 })),
  ],
  [
    'redacted',
    (facts) => {
      const action = refund(25, { note: '[removed]' });
      facts.push(aboutAction(facts, 'draft.created', { action, digest: digestOf(refund(250)) }));
    },
  ],
  // An executor writes a lost claim again, but not the edit and the end that came before it.
  ['restored', (facts) => facts.splice(3, 1, aboutAction(facts, 'effect.claimed', { digest: digestOf(refund(25)) }))],
])('stops counting a signature if a later entry is %s', async (reason, change) => {
  expect(await verifyChanged(plain, change)).toMatchObject({
    ok: true,
    signatures: { valid: 0, unchecked: { [reason]: 1 } },
  });
});

it("doesn't count a signature without its key, but still compares its action", async () => {
  const withoutKey = plain.slice(1);

  expect(await verifyChanged(withoutKey, () => undefined)).toMatchObject({
    ok: true,
    signatures: { valid: 0, unchecked: { no_key: 1 } },
  });
  expect(
    await verifyChanged(withoutKey, (_, bodyOf) => (bodyOf('approval.requested').action = refund(25))),
  ).toMatchObject({
    ok: false,
  });
});

it.each([
  ['action', refund(250, { password: 'open sesame' }), {}],
  ['reason', refund(250), { reason: 'password=sesame123' }],
])("doesn't count a signature whose %s was redacted", async (_name, action, said) => {
  expect(await verifyChanged(await recordDecision(action, said), () => undefined)).toMatchObject({
    ok: true,
    signatures: { valid: 0, unchecked: { redacted: 1 } },
  });
});

it("checks a tool call's signature in the content of an export, until that is erased", async () => {
  const split = plain.map((fact) => splitFact(fact, () => '0'.repeat(32)));
  const exported = chained(split);
  const erased = exported.map(({ content: _content, ...entry }) => entry);

  expect(await auditEntries(stream(exported), {})).toMatchObject({ ok: true, erased: 0, signatures: { valid: 1 } });
  expect(await auditEntries(stream(erased), {})).toMatchObject({
    ok: true,
    erased: 3,
    signatures: { valid: 0, unchecked: { erased: 1 } },
  });
});

it('accepts a decision of the first release, which recorded neither proofs nor public keys', async () => {
  const asReleased: Forgery = (_, bodyOf) => {
    delete bodyOf('token.issued').publicKey;
    for (const name of ['proof', 'proven', 'at']) delete bodyOf('approval.decision')[name];
  };

  expect(await verifyChanged(plain, asReleased)).toMatchObject({
    ok: true,
    signatures: { valid: 0, unchecked: { earlier_version: 1 } },
  });
});
