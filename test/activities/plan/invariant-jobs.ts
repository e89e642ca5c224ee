import * as fc from 'fast-check';
import { PAYABLES_RULES } from '../../support/payables.ts';
import { by } from './payment-run.ts';

const PEOPLE = ['lea', 'fay', 'ben'];
const BY_AMOUNT = {
  text: PAYABLES_RULES,
  needs: (sum: number) => [...(sum > 500 ? ['lea'] : []), ...(sum > 10_000 ? ['fay'] : [])],
};
const ALLOWED = { text: '{ version: 2, allow: [{ tool: pay_invoice }] }', needs: (): string[] => [] };
const BY_BEN = { text: '{ version: 2, ask: [{ tool: pay_invoice, approvers: [ben] }] }', needs: () => ['ben'] };

const terms = fc
  .record({
    ids: fc.shuffledSubarray(PEOPLE, { minLength: 1 }),
    quorum: fc.integer({ min: 1, max: 2 }),
    veto: fc.boolean(),
  })
  .map(({ ids, quorum, veto }) => ({ ...by(...ids), rule: { quorum: Math.min(quorum, ids.length), veto } }));
const rarely = fc.nat(5).map((number) => number === 3);

const payment = fc.record({
  size: fc.constantFrom(100, 900, 20_000),
  isUnticked: rarely,
  bank: fc.oneof(
    { weight: 3, arbitrary: fc.constant('pays' as const) },
    { weight: 1, arbitrary: fc.constantFrom('refuses', 'pays silently', 'stays silent') },
  ),
  rules: fc.constantFrom(BY_AMOUNT, ALLOWED, BY_BEN),
  voters: fc.shuffledSubarray(PEOPLE, { minLength: 2 }),
  /** Whether the voters try to change the amount, if the payment gets its own request. */
  isEdited: fc.boolean(),
});

const list = (minLength: number, maxLength: number) =>
  fc.record({
    steps: fc.array(payment, { minLength, maxLength }),
    votes: fc.shuffledSubarray(PEOPLE, { minLength: 3 }),
    dissents: rarely,
    /** Whether the first approver loses the right to decide while the plan runs. */
    losesRight: rarely,
    /** Whether the agent first makes another list and clears it. Only with `replan`. */
    isCleared: fc.boolean(),
    /** Shuffles and repeats the turn's events. */
    arrivals: fc.array(fc.nat(99), { minLength: 12, maxLength: 12 }),
  });

export const arbitraryJob = (replan: boolean) =>
  fc.record({
    replan: fc.constant(replan),
    plan: terms,
    approval: fc.oneof(fc.constantFrom('rules', 'none'), terms),
    lists: replan ? fc.array(list(1, 2), { minLength: 2, maxLength: 3 }) : fc.tuple(list(2, 4)),
    /** What an agent without `replan` proposes after its plan. */
    extra: payment,
    /** For each write in turn: whether the process dies before it, or before it hears of its success. */
    crashes: fc.array(fc.constantFrom('', '', '', 'before', 'after'), { maxLength: 40, size: 'max' }),
  });

export type Job = ReturnType<typeof arbitraryJob> extends fc.Arbitrary<infer Value> ? Value : never;
export type List = Job['lists'][number];
export type Payment = Job['extra'];

function aPayment(more: Partial<Payment> = {}): Payment {
  return { size: 900, isUnticked: false, bank: 'pays', rules: ALLOWED, voters: PEOPLE, isEdited: false, ...more };
}

function aList(steps: Payment[], more: Partial<List> = {}): List {
  const arrivals = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
  return { steps, votes: PEOPLE, dissents: false, losesRight: false, isCleared: false, arrivals, ...more };
}

const BEN_FIRST = ['ben', 'lea', 'fay'];

/** Random jobs rarely get this far, so this one has every case that the test requires. */
export const LONG_JOB: Job = {
  replan: true,
  plan: { ...by(...PEOPLE), rule: { quorum: 1, veto: true } },
  approval: 'rules',
  lists: [
    aList([aPayment({ isUnticked: true }), aPayment({ rules: BY_BEN }), aPayment({ bank: 'refuses' }), aPayment()], {
      votes: BEN_FIRST,
    }),
    aList([aPayment({ rules: BY_BEN, bank: 'pays silently' }), aPayment({ bank: 'stays silent' })], {
      isCleared: true,
      arrivals: [90, 80, 70, 60, 50, 40, 30, 20, 10, 93, 96, 99],
    }),
    aList([aPayment({ rules: BY_AMOUNT, isEdited: true })], { votes: BEN_FIRST }),
    aList([aPayment()], { losesRight: true }),
    aList([aPayment()], { dissents: true }),
  ],
  extra: aPayment(),
  crashes: ['after', 'before'],
};

export const SINGLE_PLAN_JOB: Job = {
  ...LONG_JOB,
  replan: false,
  lists: [aList([aPayment(), aPayment({ rules: BY_BEN })])],
};
