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
