import { expect, it } from 'vitest';
import { Title, truncate, toValidTitle } from '../../src/contract/text.ts';
import { escapeControls, toSafeText } from '../../src/values/plain-text.ts';

const CODER = '👩\u200D💻';

it.each([
  ['joined emoji', `${CODER} News ❤️\u200D🔥`],
  ['a flag of tags', '🏴\u{E0067}\u{E0062}\u{E0065}\u{E006E}\u{E0067}\u{E007F} football'],
  ['Persian', 'می\u200Cخواهم، API\u200Cهای جدید'],
  ['Bengali', 'র\u200D্যাব'],
  ['Malayalam', 'അവന്\u200D'],
  ['Telugu', 'మైక్రోసాఫ్ట్\u200C వార్తలు'],
  ['Khmer', 'ព័ត៌មាន\u200Bថ្មី'],
])('accepts and shows a title with %s', (_, title) => {
  expect(Title.parse(title)).toBe(title);
  expect(toValidTitle(title)).toBe(title);
  expect(escapeControls(title)).toBe(title);
  expect(toSafeText(title, 200)).toBe(title);
});

it.each(['pay\u200Dpal', 'pay\u200Bpal', 'a \u200Cb', 'x\u{E0067}\u{E007F}', '🏴\u{E0061}\u{E007F}', 'Pay \u202E001'])(
  'refuses a title with hidden characters: %j',
  (title) => {
    expect(Title.safeParse(title).success).toBe(false);
    expect(toValidTitle(title)).toContain('?');
    expect(escapeControls(title)).toContain(String.raw`\u`);
  },
);

it('truncates a text before a character that does not fit', () => {
  expect(truncate(`ab${CODER}`, 7)).toBe(`ab${CODER}`);
  expect(truncate(`ab${CODER}`, 6)).toBe('ab');
  expect(truncate(`ab${CODER}`, 4)).toBe('ab');
  expect(truncate(`a${'\u0301'.repeat(9)}`, 5)).toHaveLength(5);
  expect(truncate('API\u200Cهای', 4)).toBe('API');
});
