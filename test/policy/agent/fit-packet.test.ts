import { expect, it } from 'vitest';
import type { EarlierAction } from '../../../src/contract/agent/protocol.ts';
import { countJsonBytes } from '../../../src/values/json-bytes.ts';
import { fitPacket } from '../../../src/policy/agent/fit-packet.ts';

const sized = (size: number) => ({ text: 'x'.repeat(size) });
const anAction = (size: number) => ({ kind: 'export', target: {}, payload: sized(size) });

function ran(payloadSize: number, receiptSize: number): EarlierAction {
  return { actionId: 'a1', action: anAction(payloadSize), status: 'completed', receipt: sized(receiptSize) };
}

it.each([
  ['nothing if it fits', 20_000, [false, false, false, false]],
  ['the largest receipt first', 12_000, [false, false, false, true]],
  ['every receipt before a payload', 9_500, [false, true, false, true]],
  ['the largest payload next', 5_000, [true, true, false, true]],
])('a packet loses %s', (_, maxBytes, noted) => {
  const packet = fitPacket({ earlier: [ran(6_000, 2_000), ran(2_000, 4_000)] }, maxBytes);
  const values = packet.earlier.flatMap(({ action, receipt = {} }) => [action.payload, receipt]);

  expect(countJsonBytes(packet)).toBeLessThanOrEqual(maxBytes);
  expect(values.map((value) => 'note' in value)).toEqual(noted);
});

it.each([
  ['completed actions go before any value is shortened', 'completed', true],
  ["the oldest actions go if notes aren't enough", 'cancelled', false],
] as const)('after 5,000 steps, %s', (_, status, isLastWhole) => {
  const steps = Array.from({ length: 5_000 }, (__, index) => ({ ...ran(300, 100), actionId: `a${index}`, status }));
  const failed: EarlierAction = { ...ran(2_000, 0), status: 'completed_with_error' };
  const earlier = isLastWhole ? [failed, ...steps] : steps;
  const packet = fitPacket<{ earlier: EarlierAction[]; moreEarlier?: number }>({ earlier }, 2 ** 20);

  expect(countJsonBytes(packet)).toBeLessThanOrEqual(2 ** 20);
  expect(packet.earlier.length + (packet.moreEarlier ?? 0)).toBe(earlier.length);
  expect(packet.earlier.at(-1)?.actionId).toBe('a4999');
  expect(packet.earlier.includes(failed)).toBe(isLastWhole);
  expect('note' in (packet.earlier.at(-1)?.action.payload ?? {})).toBe(!isLastWhole);
});
