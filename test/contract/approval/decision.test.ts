import { expect, test } from 'vitest';
import { parseDecision } from '../../../src/contract/approval/decision.ts';

const DIGEST = `sha256:${'a'.repeat(64)}`;

test('a signal accepts a bare name', () => {
  expect(parseDecision('ana', 'approve')).toEqual({ ok: true, wire: { by: 'ana', verdict: 'approve' } });
});

test('a signal accepts every field except the verdict, which is its name', () => {
  const payload = { by: 'ana', reason: 'too early', digest: DIGEST, decisionId: 'd1', group: 'owners', proof: 'token' };

  expect(parseDecision(payload, 'reject')).toEqual({ ok: true, wire: { ...payload, verdict: 'reject' } });
  expect(parseDecision({ by: 'ana', verdict: 'approve' }, 'reject')).toMatchObject({ ok: false });
});

test('the update requires a verdict', () => {
  const payload = { by: 'ana', verdict: 'approve', edits: { body: 'x' } };

  expect(parseDecision(payload)).toEqual({ ok: true, wire: payload });
  expect(parseDecision('ana')).toMatchObject({ ok: false });
  expect(parseDecision({ by: 'ana' })).toMatchObject({ ok: false, message: expect.stringContaining('verdict') });
});

test.each([
  ['an unknown field', { by: 'ana', approved: true }, 'approved'],
  ['a member named __proto__', JSON.parse('{"by":"ana","__proto__":{"verdict":"approve"}}') as unknown, '__proto__'],
  ['more edits than its workflow takes', { tooLong: 140_000 }, 'has 140000 characters'],
  ['no name', {}, 'by: is missing'],
  ['a blank name', { by: ' ' }, 'by: the text must not be blank'],
  ['a very long name', { by: 'a'.repeat(201) }, 'by: the text must have at most 200 characters'],
  ['a reason beyond its bound', { by: 'ana', reason: 'a'.repeat(10_001) }, 'reason: the text must have at most 10000'],
  ['an ill-formed digest', { by: 'ana', digest: 'a'.repeat(64) }, 'digest: a digest must be sha256:'],
  ['a reserved id', { by: 'ana', decisionId: 'auto/1' }, 'decisionId: a decision ID must not start with auto/'],
  ['a null for the name', { by: null }, 'by: is missing'],
  ['a list of edits', { by: 'ana', edits: [] }, 'edits'],
  ['a lone surrogate', { by: 'ana\ud83d' }, 'by: the text must not contain lone surrogates'],
  [
    'a lone surrogate in an edit',
    { by: 'ana', edits: { body: '\ud83d' } },
    'edits.body: the text contains half a character (a lone surrogate); correct the text',
  ],
  ['no payload', undefined, 'no input'],
  ['a number', 7, 'given 7'],
  // Truncated at a position that would split a character.
  [
    'a very long name of others',
    { by: `a${'\u{1f600}'.repeat(200)}` },
    'by: the text must have at most 200 characters',
  ],
  ['a list', ['ana'], 'object'],
])('%s is refused with a one-line explanation', (_name, payload, fault) => {
  const read = parseDecision(payload, 'approve');

  expect(read).toMatchObject({ ok: false, message: expect.stringContaining(fault) });
  expect(read).toMatchObject({ message: expect.not.stringMatching(/\n|\p{Surrogate}/u) });
});
