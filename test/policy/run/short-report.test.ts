import { expect, it } from 'vitest';
import { shortenReport, buildReport } from '../../../src/policy/run/report.ts';

const EMPTY = buildReport([]);

it('a long report is shortened to the size of a workflow result, and counts the omissions', () => {
  const violation = { agentId: 'a', type: 'X', severity: 'low', response: 'warn', message: '漢'.repeat(1_000) };
  const violations = Array.from({ length: 5_000 }, () => violation);
  const short = shortenReport({ ...EMPTY, inputs: { large: 'x'.repeat(3_000_000), small: 1 }, violations });

  expect(Buffer.byteLength(JSON.stringify(short))).toBeLessThan(2 ** 20);
  expect(short.violations.length + (short.leftOut ?? 0)).toBe(5_000 + 2);
});

it.each([
  [18, 60_000],
  [100, 10_000],
  [200, 65_000],
])('a report lists all of %i effects whose receipts have %i bytes', (length, size) => {
  const effect = { kind: 'export', title: 'Export '.repeat(28), status: 'completed', receipt: { id: 7 } } as const;
  const receipt = { rows: 'x'.repeat(size) };
  const large = Array.from({ length }, (_, index) => ({ ...effect, draftId: `${index}`.padEnd(24, '-'), receipt }));
  const short = shortenReport({ ...EMPTY, effects: [...large, { ...effect, draftId: 'small' }] });

  expect(short.effects).toHaveLength(length + 1);
  expect(short.leftOut).toBeUndefined();
  expect(short.effects[0]?.receipt).toEqual({ size: size + 11, note: expect.stringContaining('mandate show 0-') });
  expect(short.effects.at(-1)?.receipt).toEqual({ id: 7 });
});

it.each([
  [500, 500],
  [5_000, 1_000],
])('a report of %i steps keeps at least %i, and a late failure in its place', (length, kept) => {
  const effects = Array.from({ length }, (_, index) => ({
    draftId: `${index}`.padEnd(24, '-'),
    kind: 'send',
    title: 'Email '.repeat(length === 500 ? 100 : 30),
    status: index === length - 1 ? ('completed_with_error' as const) : ('completed' as const),
  }));
  const short = shortenReport({ ...EMPTY, effects });

  expect(short.effects.length).toBeGreaterThanOrEqual(kept);
  expect(short.effects.length + (short.leftOut ?? 0)).toBe(length);
  expect(short.effects.at(-1)).toEqual(effects.at(-1));
  expect(Buffer.byteLength(JSON.stringify(short))).toBeLessThan(2 ** 19);
});

it('a short report is complete', () => {
  expect(shortenReport(EMPTY)).toBe(EMPTY);
});

it('long summaries are truncated before any stage is left out', () => {
  const stage = { path: 'stages[0]', name: 'work', kind: 'agent', status: 'completed' } as const;
  const talkative = Array.from({ length: 100 }, () => ({ ...stage, summary: '漢"'.repeat(5_000) }));
  const { stages } = shortenReport({ ...EMPTY, stages: [...talkative, { ...stage, summary: 'Done.' }] });

  expect(Buffer.byteLength(JSON.stringify(stages))).toBeLessThan(2 ** 18);
  expect(stages[0]?.summary).toMatch(/^漢.*…$/);
  expect(stages[100]?.summary).toBe('Done.');
});
