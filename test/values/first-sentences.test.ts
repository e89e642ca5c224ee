import { expect, it } from 'vitest';
import { keepFirstSentences } from '../../src/values/first-sentences.ts';

it.each([
  ['Prepare release 1.4. Close the duplicates.', 'Prepare release 1.4.'],
  ['Sort them. Count them. Then close the duplicates.', 'Sort them. Count them.'],
  ['Refund them, and mark those returns as refunded.', 'Refund them, and mark those…'],
  ['Send the invoice to Dr. Weber in Berlin.', 'Send the invoice to Dr. Weber…'],
])('shortens %j to 30 characters', (text, expected) => {
  expect(keepFirstSentences(text, 30)).toBe(expected);
});
