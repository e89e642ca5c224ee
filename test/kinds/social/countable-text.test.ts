import { expect, it } from 'vitest';
import { countMastodonCharacters } from '../../../src/kinds/social/countable-text.ts';

const LONG = 'b'.repeat(30);

it.each([
  ['a mention on another server by its name', '@alice@example.social hi', 9],
  ['a mention on this server', 'hi @alice', 9],
  ['an e-mail address in full', 'write to ana@example.org', 24],
  ['a long link as 23 characters', `see http://${LONG}.com/example`, 27],
  ['a short link as 23 characters', 'https://a.org', 23],
  ['the full stop behind a link', 'See https://a.org/b.', 28],
  ['the parenthesis around a link', '(https://a.org/b)', 25],
  ['a parenthesis within a link', 'https://en.example.org/wiki/Foo_(bar)', 23],
  ['a link with a query and a port', 'https://a.org:8080/b?c=d&e=f#g', 23],
  ['an account in a link', 'https://a.org/@alice@example.social', 23],
  ['what follows a letter and is no link in full', `ahttp://${LONG}.com/example`, 50],
  ['an address without a domain in full', 'http://localhost/x', 18],
  ['a host that is too long for a domain in full', `http://${'b'.repeat(100)}.com/`, 112],
  ['an emoji of several code points as one character', '👩‍👩‍👧', 1],
])('counts %s', (_name, text, count) => {
  expect(countMastodonCharacters(text)).toBe(count);
});

it('counts a hostile text in a moment', () => {
  const began = process.cpuUsage();

  countMastodonCharacters(`https://a.org/${'(a'.repeat(20_000)}!`);
  countMastodonCharacters(`@a${'.a'.repeat(50_000)}@`);

  // Processor time, since the machine may be busy.
  expect(process.cpuUsage(began).user).toBeLessThan(30_000_000);
});
