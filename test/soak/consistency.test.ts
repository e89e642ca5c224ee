import { describe, expect, it } from 'vitest';
import { checkConsistency } from '../../soak/consistency.ts';
import type { DraftFacts, End } from '../../soak/facts.ts';
import { ALLOWED_AMOUNT, BUDGET, DENIED_ABOVE } from '../../soak/jobs.ts';
import { checkPayments, type Decision, type Payment, type PaymentFacts } from '../../soak/payment-consistency.ts';
import type { Restore } from '../../soak/restore-notes.ts';

type Settlement = NonNullable<NonNullable<DraftFacts['claim']>['settlement']>;

const NOTHING = { arrived: 0, taken: 0, forged: 0 };
const ONCE = { arrived: 1, taken: 1, forged: 0 };

function ended(status: Extract<End, { kind: 'ended' }>['outcome']['status']): End {
  return { kind: 'ended', outcome: { status } };
}

function settled(outcome: Settlement['outcome']): DraftFacts['claim'] {
  return { settlement: { outcome, by: 'attempt', time: '2026-03-01T09:00:00.000Z' } };
}

function aDraft(overrides: Partial<DraftFacts> = {}): DraftFacts {
  return { draftId: 'd1', end: ended('completed'), claim: settled('completed'), received: ONCE, ...overrides };
}

const FAILED = { end: ended('completed_with_error'), claim: settled('completed_with_error') };

describe('the books', () => {
  it.each([
    ['completed and delivered once', {}],
    ['failed, and refused by the receiver', { ...FAILED, received: { ...NOTHING, arrived: 1 } }],
    ['failed, and never arrived', { ...FAILED, received: NOTHING }],
    ['expired without a claim', { end: ended('expired'), claim: undefined, received: NOTHING }],
    ['terminated before it was there', { end: { kind: 'never opened' }, claim: undefined, received: NOTHING }],
  ] satisfies [string, Partial<DraftFacts>][])('balance for a draft that was %s', (_what, facts) => {
    expect(checkConsistency([aDraft(facts)], new Map())).toEqual([]);
  });

  it.each([
    ['double', 'was taken twice', { received: { ...ONCE, arrived: 2, taken: 2 } }],
    ['double', 'arrived twice, though it was refused', { ...FAILED, received: { ...NOTHING, arrived: 2 } }],
    ['lost', 'never ended', { end: { kind: 'stuck', why: 'dispatch is RUNNING' } }],
    ['unsettled', 'has an open claim', { claim: { settlement: null } }],
    ['disagrees', 'is completed and was never taken', { received: { ...NOTHING, arrived: 1 } }],
    ['disagrees', 'failed and was taken', { ...FAILED }],
    ['disagrees', 'was cancelled and was taken', { end: ended('cancelled') }],
    ['disagrees', 'expired and was taken', { end: ended('expired') }],
    ['disagrees', 'was rejected and arrived', { end: ended('rejected'), claim: undefined }],
    ['disagrees', 'was never there and arrived', { end: { kind: 'never opened' }, claim: undefined }],
    ['disagrees', 'is completed without a claim', { claim: undefined, received: NOTHING }],
    ['forged', 'arrived with a bad signature', { received: { ...ONCE, forged: 1 } }],
  ] satisfies [string, string, Partial<DraftFacts>][])('find as %s a draft that %s', (book, _what, facts) => {
    expect(checkConsistency([aDraft(facts)], new Map())).toContainEqual(
      expect.objectContaining({ book, id: 'd1', why: expect.any(String) as string }),
    );
  });

  it('find what arrived and nobody has drafted', () => {
    const received = new Map([
      ['d1', ONCE],
      ['d2', ONCE],
    ]);

    expect(checkConsistency([aDraft()], received)).toMatchObject([{ book: 'stranger', id: 'd2' }]);
  });
});

interface Story extends Partial<Omit<PaymentFacts, 'jobs'>> {
  readonly amount?: number;
  readonly status?: string;
}

const ASKED = ALLOWED_AMOUNT + 1;

function check({ amount = ALLOWED_AMOUNT, status = 'done', ...facts }: Story): string[] {
  const jobs = [{ id: 'j1', agent: 'payer', amount, end: { status, message: '' } }];
  return checkPayments({ jobs, payments: [], decisions: [], restores: [], ...facts }).map(({ book }) => book);
}

function paid(atMs: number, overrides: Partial<Payment> = {}): Payment {
  return { jobId: 'j1', actionId: `a${atMs}`, atMs, isTaken: true, ...overrides };
}

function sent(verdict: Decision['verdict'], sentAtMs: number): Decision {
  return { jobId: 'j1', requestId: `r${sentAtMs}`, verdict, isWarned: false, sentAtMs };
}

function said(verdict: Decision['verdict'], atMs: number): Decision {
  return { ...sent(verdict, atMs), acceptedAtMs: atMs + 1 };
}

function warned(verdict: Decision['verdict'], atMs: number): Decision {
  return { ...said(verdict, atMs), isWarned: true };
}

function gap(fromMs: number, untilMs: number): Restore['gap'] {
  return { from: new Date(fromMs).toISOString(), until: new Date(untilMs).toISOString() };
}

/** The backup is from 100, the restore from 300, and the gap is closed at 400. */
function restored(temporal: Restore['temporal'], overrides: Partial<Restore> = {}): Pick<Story, 'restores'> {
  const times = { backupAtMs: 100, backedUpAtMs: 110, lostAtMs: 290, restoredAtMs: 300, closedAtMs: 400 };
  const named = temporal === 'current' ? undefined : gap(105, 295);
  return {
    restores: [
      {
        temporal,
        ...times,
        gap: named,
        remembered: [],
        restricted: [],
        unknownSince: undefined,
        ledgerFault: undefined,
        ...overrides,
      },
    ],
  };
}

function rejected(...decisions: Decision[]): Story {
  return { amount: ASKED, status: 'rejected', decisions };
}

function approved(paidAtMs: number, ...decisions: Decision[]): Story {
  return { amount: ASKED, payments: [paid(paidAtMs)], decisions };
}

const PAID = { payments: [paid(50)] };
const PAID_AGAIN = { ...restored('lost'), payments: [paid(200), paid(350)] };

describe('the books of governed calls', () => {
  it.each<[string, Story]>([
    ['allowed', PAID],
    ['approved', approved(50, said('approve', 10))],
    ['approved without a confirmation', approved(50, sent('approve', 10), said('approve', 20))],
    ['rejected', rejected(said('reject', 10))],
    ['denied', { amount: DENIED_ABOVE + 1, status: 'denied' }],
    [
      'refused by the receiver, and approved again',
      {
        ...approved(50, said('approve', 10), said('approve', 30)),
        payments: [paid(20, { isTaken: false }), paid(50)],
      },
    ],
    [
      'settled as not happened, and approved again',
      approved(50, said('approve', 10), warned('did_not_happen', 20), said('approve', 30)),
    ],
    ['paid again by a warned approver', { ...PAID_AGAIN, decisions: [warned('approve', 320)] }],
    ['paid again by a warned operator', { ...PAID_AGAIN, decisions: [warned('did_not_happen', 320)] }],
    ['allowed after the gap was closed', { ...restored('lost'), payments: [paid(450)] }],
    ['allowed after a restore without a gap', { ...restored('current'), payments: [paid(350)] }],
    [
      'asked again after a rejection in a gap',
      { ...restored('old'), ...rejected(said('reject', 200), warned('reject', 320)) },
    ],
  ])('balance for a job that was %s', (_what, story) => {
    expect(check(story)).toEqual([]);
  });

  it.each<[string, string, Story]>([
    ['double', 'a second allowed payment', { payments: [paid(50), paid(60)] }],
    [
      'double',
      'a second payment that was approved without a warning',
      { payments: [paid(50), paid(60)], decisions: [said('approve', 55)] },
    ],
    [
      'double',
      'two payments after one warning',
      { ...restored('lost'), payments: [paid(350), paid(360)], decisions: [warned('approve', 320)] },
    ],
    [
      'double',
      'a payment of what has happened',
      { payments: [paid(50), paid(60)], decisions: [warned('happened', 55)] },
    ],
    ['unpermitted', 'a denied payment', { ...approved(50, said('approve', 10)), amount: DENIED_ABOVE + 1 }],
    ['unpermitted', 'a payment without an approval', approved(50)],
    ['unpermitted', 'a payment before its approval', approved(50, said('approve', 60))],
    ['unpermitted', 'a payment after its rejection', { ...PAID, decisions: [said('reject', 10)] }],
    ['unpermitted', 'an allowed payment in a gap', { ...restored('old'), payments: [paid(350)] }],
    [
      'unpermitted',
      'an approval in a gap without a warning',
      { ...restored('lost'), ...approved(350, said('approve', 320)) },
    ],
    [
      'unpermitted',
      'a warning from before the restore',
      { ...restored('lost'), ...approved(350, warned('approve', 10)) },
    ],
    ['lost', 'an approval that is asked again', approved(50, said('approve', 10), said('approve', 20))],
    ['lost', 'a rejection that is asked again', rejected(said('reject', 10), said('reject', 20))],
    [
      'lost',
      'a rejection in the backup that is asked again',
      { ...restored('lost'), ...rejected(said('reject', 10), warned('reject', 320)) },
    ],
    [
      'lost',
      'a rejection in Temporal that is asked again',
      { ...restored('current', { remembered: ['r200'] }), ...rejected(said('reject', 200), said('reject', 320)) },
    ],
    ['lost', 'a job that never ends', { status: 'waiting' }],
    ['disagrees', 'a result without a payment', { payments: [paid(50, { isTaken: false })] }],
    ['disagrees', 'a rejection that no person gave', rejected()],
    ['disagrees', 'a denial that no rule gives', { status: 'denied' }],
    ['stranger', 'a payment for no job', { payments: [paid(50), paid(60, { jobId: 'j2' })] }],
    ['gap', 'a gap with a current Temporal', { ...PAID, ...restored('current', { gap: gap(105, 295) }) }],
    ['gap', 'no gap with an old Temporal', { ...PAID, ...restored('old', { gap: undefined }) }],
    ['gap', 'no gap with a lost Temporal', { ...PAID, ...restored('lost', { gap: undefined }) }],
    ['gap', 'a gap that begins too late', { ...PAID, ...restored('lost', { gap: gap(150, 295) }) }],
    ['gap', 'a gap that ends too early', { ...PAID, ...restored('lost', { gap: gap(105, 250) }) }],
    ['ledger', 'a broken ledger before a restore', { ...PAID, ...restored('lost', { ledgerFault: 'a hash differs' }) }],
  ])('find as %s %s', (book, _what, story) => {
    expect(check(story)).toEqual([book]);
  });

  it('find an agent whose unasked payments exceed its budget', () => {
    const ids = Array.from({ length: BUDGET / ALLOWED_AMOUNT + 1 }, (_, index) => `j${index + 1}`);
    const jobs = ids.map((id) => ({
      id,
      agent: 'payer',
      amount: ALLOWED_AMOUNT,
      end: { status: 'done', message: '' },
    }));
    const facts = { jobs, payments: ids.map((jobId) => paid(50, { jobId })), decisions: [], restores: [] };
    const shared = jobs.map((job) => (job.id === 'j1' ? { ...job, agent: 'other' } : job));

    expect(checkPayments(facts)).toMatchObject([{ book: 'budget', id: 'payer' }]);
    expect(checkPayments({ ...facts, decisions: [said('approve', 10)] })).toEqual([]);
    expect(checkPayments({ ...facts, jobs: shared })).toEqual([]);
  });
});

describe('a payment against a restriction', () => {
  it.each([
    ['current', 0, true, ['restricted']],
    ['current', 0, false, []],
    ['lost', 0, true, []],
    ['lost', 160, true, ['restricted']],
    ['old', undefined, true, ['restricted']],
  ] as const)(
    'with the data %s, a warning from %s and paid %s has the faults %j',
    (temporal, sinceMs, hasPaid, books) => {
      const unknownSince = sinceMs === undefined ? undefined : new Date(sinceMs).toISOString();
      const restricted = [{ agent: 'paused', restrictedAtMs: 150, hasPaid }];
      const { restores = [] } = restored(temporal, { restricted, unknownSince });

      expect(checkPayments({ jobs: [], payments: [], decisions: [], restores }).map(({ book }) => book)).toEqual(books);
    },
  );
});
