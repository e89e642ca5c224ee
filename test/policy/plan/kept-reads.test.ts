import { describe, expect, it } from 'vitest';
import type { KeptRead } from '../../../src/contract/agent/kept-reads.ts';
import { fitIntoPlan, fitIntoTurn, hasChanged, toKeptRead } from '../../../src/policy/plan/kept-reads.ts';

const KIB = 1_024;

function aRead(
  name: string,
  { text = 'open', keepsResults = true, ...more }: Partial<KeptRead> & { keepsResults?: boolean } = {},
): KeptRead {
  return toKeptRead({ tool: 'crm/show', input: { name }, timeMs: 0, ...more }, { outcome: 'read', text }, keepsResults);
}

const inSession = (session: number, ...names: string[]) => names.map((name) => aRead(name, { session }));

describe('a repeated read has changed', () => {
  it("if its result differs, even one that isn't kept", () => {
    const [before, same, other] = ['open', 'open', 'closed'].map((text) => aRead('a', { text, keepsResults: false }));

    expect(JSON.stringify(before)).not.toContain('open');
    expect(hasChanged(before!, same!)).toBe(false);
    expect(hasChanged(before!, other!)).toBe(true);
  });

  it('if only a redacted credential differs', () => {
    const [before, now] = ['a', 'b'].map((letter) => aRead('a', { text: `ghp_${letter.repeat(36)}` }));

    expect(before!.text === now!.text).toBe(true);
    expect(hasChanged(before!, now!)).toBe(true);
  });

  it('if it fails with the same words, or is refused again', () => {
    const refused = { ...aRead('a'), outcome: 'refused' } as const;

    expect(hasChanged(aRead('a'), { ...aRead('a'), outcome: 'failed' })).toBe(true);
    expect(hasChanged(refused, refused)).toBe(true);
  });
});

describe('a plan', () => {
  it.each([
    ['a failure', { ...aRead('a', { text: 'Internal Server Error' }), outcome: 'failed' as const }],
    ['an unmarked error', aRead('a', { text: 'Error: the database is locked' })],
  ])("doesn't replace an answer with %s", (_, later) => {
    expect(fitIntoPlan([aRead('a'), later])).toEqual([aRead('a'), later]);
  });

  it('drops the longest results first, and keeps their digests', () => {
    const reads = [1_600, 1, 1_200].map((size) => aRead(`r${size}`, { text: 'x'.repeat(size * KIB) }));
    const { text: _text, ...longest } = reads[0]!;

    expect(fitIntoPlan(reads)).toEqual([{ ...longest, notKept: 'size' }, reads[1], reads[2]]);
  });

  it('drops the longest arguments first', () => {
    const reads = [400, 200].map((size) => aRead('x'.repeat(size * KIB)));

    expect(fitIntoPlan(reads).map(({ input }) => input !== undefined)).toEqual([false, true]);
  });

  it("keeps the latest answer to a stateless server's call", () => {
    const reads = [aRead('a', { text: 'old' }), aRead('b'), aRead('a', { text: 'new' })];

    expect(fitIntoPlan(reads)).toEqual(reads.slice(1));
  });

  it('drops a session that a later one has repeated from its start', () => {
    const later = inSession(2, 'select anna', 'show', 'list');

    expect(fitIntoPlan([...inSession(1, 'select anna', 'show'), ...later])).toEqual(later);
  });

  it('keeps a session whose calls a later one has made about another account', () => {
    const reads = [...inSession(1, 'select anna', 'show'), ...inSession(2, 'select anna', 'select ben', 'show')];

    expect(fitIntoPlan(reads)).toEqual(reads);
  });
});

it('a full turn keeps no more results, and only short arguments', () => {
  const [short, long] = ['a', 'x'.repeat(2 * KIB)].map((name) => fitIntoTurn(aRead(name), 8 * KIB * KIB));

  expect(short).toMatchObject({ input: { name: 'a' }, notKept: 'size' });
  expect(short?.text).toBeUndefined();
  expect(long?.input).toBeUndefined();
});
