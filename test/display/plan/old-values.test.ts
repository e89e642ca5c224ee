import { expect, it } from 'vitest';
import type { JsonObject } from '../../../src/contract/json.ts';
import { findOldValues, findOutdatedFields } from '../../../src/display/plan/old-values.ts';

const step = (kind: string, customer: string, payload: JsonObject, more: object = {}) => ({
  action: { kind, target: { customer }, payload },
  ...more,
});
const fee = (customer: string, more = {}) => step('fee', customer, { amount: 3000 }, { inCents: ['amount'], ...more });
const lowered = (customer: string, more = {}) =>
  step('fee', customer, { amount: 2500 }, { inCents: ['amount'], proposed: { amount: 3000 }, ...more });
const email = (customer: string, body = 'The fee is 30.00 EUR.', more = {}) => step('email', customer, { body }, more);

it.each(['30.00', '30,00', '30', '3,000'])('finds a corrected amount that an email quotes as %s', (text) => {
  expect(findOldValues([lowered('Birch'), email('Birch', `Pay ${text} now.`)], [])).toEqual([
    { number: 2, correctedIn: 1, text },
  ]);
});

it.each(['130.00', '30.50', '2027-01-30', '9:30', 'R-30', '25.00'])("doesn't take %s for it", (text) => {
  expect(findOldValues([lowered('Birch'), email('Birch', `See ${text} now.`)], [])).toEqual([]);
});

it('finds the amount if only the email was corrected', () => {
  const corrected = email('Birch', 'The fee is 25.00 EUR.', { proposed: { body: 'The fee is 30.00 EUR.' } });

  expect(findOldValues([fee('Birch'), corrected], [])).toEqual([{ number: 1, correctedIn: 2, text: '30.00' }]);
});

it("finds a text in another of the step's own fields", () => {
  const booking = step('book', 'Birch', { day: '2027-02-02', note: 'See you on 2027-02-01' });

  expect(findOldValues([{ ...booking, proposed: { day: '2027-02-01' } }], [])).toMatchObject([{ number: 1 }]);
});

it('leaves out other customers, with and without items', () => {
  const labelled = (name: string) => ({ item: name });
  const withItems = [
    lowered('A', labelled('A')),
    email('B', undefined, labelled('B')),
    email('A', undefined, labelled('A')),
  ];

  expect(findOldValues(withItems, [])).toMatchObject([{ number: 3 }]);
  expect(findOldValues([lowered('Birch'), email('Birch'), fee('Cedar'), email('Cedar')], [])).toMatchObject([
    { number: 2 },
  ]);
});

it('leaves out unticked steps', () => {
  expect(findOldValues([lowered('Birch'), email('Birch')], [2])).toEqual([]);
  expect(findOldValues([lowered('Birch'), email('Birch')], [1])).toEqual([]);
});

const MAIL = {
  subject: 'Your visit',
  text: "Hi Ana,\n\nWe'll see you for your visit on Tuesday: https://shop.example/visits",
  html: '<p>Hi Ana,</p><p>We&#39;ll see you for <a href="https://shop.example/visits">your visit</a> on Tuesday</p>',
};

it("finds the old HTML body of a step's corrected text", () => {
  const corrected = step('email', 'Birch', { ...MAIL, text: 'See you on Friday.' }, { proposed: { text: MAIL.text } });

  expect(findOldValues([corrected], [])).toMatchObject([{ number: 1, correctedIn: 1 }]);
});

it.each<[string, JsonObject, JsonObject, string[]]>([
  ['the plain text', MAIL, { text: `${MAIL.text} Bring your card.` }, ['html']],
  ['the HTML body', MAIL, { html: '<p>See you on Friday.</p>' }, ['text']],
  ['both bodies', MAIL, { text: 'Friday', html: '<p>Friday</p>' }, []],
  ['the subject', MAIL, { subject: 'Tuesday' }, []],
  ['an amount that a text quotes', { amount: 3000, note: 'We refund 30.00 EUR.' }, { amount: 2500 }, ['note']],
  ['a digit that occurs by chance', { quantity: 1, priority: 1 }, { quantity: 2 }, []],
])('finds what is outdated in a single action after an edit of %s', (_, payload, edits, paths) => {
  const { action } = step('send', 'Birch', { ...payload, ...edits });

  expect(findOutdatedFields(action, payload, ['amount']).map(({ path }) => path)).toEqual(paths);
});
