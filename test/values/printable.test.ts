import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { escapeControls, quoteForShell, toSafeText } from '../../src/values/plain-text.ts';

describe('printable text', () => {
  it('escapes control characters and marks that reorder text', () => {
    expect(toSafeText('a\u001b[2J\r\n\u0000\u202e\u2028\ud800 ü 語', 200)).toBe(
      'a\\u{1b}[2J\\u{d}\\u{a}\\u{0}\\u{202e}\\u{2028}\\u{d800} ü 語',
    );
  });

  it('is truncated to its maximum length, escapes included', () => {
    expect(toSafeText('abcdef', 6)).toBe('abcdef');
    expect(toSafeText('abcdefg', 6)).toBe('abc...');
    expect(toSafeText('\0'.repeat(1_000), 10)).toHaveLength(10);
  });
});

it.each(['/home/ana/👩\u200d💻', String.raw`a\b`, "it's", 'a\nb'])(
  'quotes %j so that a shell reads the same text',
  (text) => {
    expect(execFileSync('sh', ['-c', `printf %s ${quoteForShell(text)}`], { encoding: 'utf8' })).toBe(text);
  },
);

it('shows line breaks as a sign, and other control characters as codes', () => {
  expect(escapeControls('wrong week:\r\nuse 52\nor 53\u001b[2J\r')).toBe(
    'wrong week: ↵ use 52 ↵ or 53\\u001b[2J\\u000d',
  );
});
