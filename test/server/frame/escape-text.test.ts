import { expect, it } from 'vitest';
import {
  escapeCommandTitle,
  escapeNonAscii,
  escapeMisleadingCharacters,
} from '../../../src/server/frame/escape-text.tsx';

/** As people see it, with each code in brackets. */
async function shown(text: string, show = escapeMisleadingCharacters): Promise<string> {
  const html = String(await show(text));
  return html.replaceAll(/<span class="hidden-character">(.*?)<\/span>/g, '[$1]');
}

it.each([
  ['text that turns around', 'pay \u202Eana\u202C', 'pay [U+202E]ana[U+202C]'],
  ['letters without width', 'ac\u200Bme/si\u2060te', 'ac[U+200B]me/si[U+2060]te'],
  ['letters that show nothing', 'acme\u3164\u115F\u2800', 'acme[U+3164][U+115F][U+2800]'],
  ['a joiner that joins nothing', 'ac\u200Dme \u200Csite', 'ac[U+200D]me [U+200C]site'],
  ['a line that returns to its start', 'rm x\rls', 'rm x[U+000D]ls'],
  ['white space of other kinds', 'a\u00A0b\u2003c', 'a[U+00A0]b[U+2003]c'],
  ['a letter of another script in a word', 'Post as p\u0430ypal today', 'Post as p[U+0430]ypal today'],
  [
    'a word of look-alikes among others',
    'Push to \u0441\u043E\u0441\u043E/site',
    'Push to [U+0441][U+043E][U+0441][U+043E]/site',
  ],
  ['a letter that is hardly another', 'Ask \u0261ithub-bot', 'Ask [U+0261]ithub-bot'],
  [
    'any in an address',
    'See https://\u0261ithub.com\u2215x \u2014 Zo\u00EB',
    'See https://[U+0261]ithub.com[U+2215]x \u2014 Zo\u00EB',
  ],
  ['any other script within a name', '\u0430\u0441\u043C\u0435/site', '[U+0430][U+0441][U+043C][U+0435]/site'],
])('shows %s as its code', async (_what, text, as) => {
  expect(await shown(text)).toBe(as);
});

it.each([
  'Выкати API на сервер, ок?',
  'Ελληνικά και English',
  'Δt = 5 µs',
  'I ❤️ it\n\tand you',
  'Zoë naïve 東京',
  'сервер',
  'Two lines\r\nof Windows\r\n',
  '👩‍💻 ❤️‍🔥 1️⃣ #️⃣ 👩🏽‍🚀',
  'क्‍ष and ශ්‍රී',
  '🏴\u{E0067}\u{E0062}\u{E0073}\u{E0063}\u{E0074}\u{E007F} and අවන්\u200D',
])('does not change %j', async (text) => {
  expect(await shown(text)).toBe(text);
});

it.each([
  ['\u0441\u043E\u0440\u0435', '[U+0441][U+043E][U+0440][U+0435]'],
  ['\uFF47it', '[U+FF47]it'],
  ['\u{1D5C0}it \u202Epush', '[U+1D5C0]it [U+202E]push'],
  ['git push\n\torigin', 'git push\n\torigin'],
])('shows an address, a command or an id letter by letter: %j', async (text, as) => {
  expect(await shown(text, escapeNonAscii)).toBe(as);
});

it.each([
  ['cd app ↵ npm pub…', 'cd app ↵ npm pub…'],
  ['rm a…b ｇit↵', 'rm a[U+2026]b [U+FF47]it[U+21B5]'],
])('keeps only the marks that Mandate puts into the title of a command: %j', async (text, as) => {
  expect(await shown(text, escapeCommandTitle)).toBe(as);
});

it('keeps text from right to left apart from the text around it', async () => {
  const persian = '\u0645\u06CC\u200C\u062E\u0648\u0627\u0647\u0645!';
  expect(await shown(persian)).toBe(`<bdi>${persian}</bdi>`);
});
