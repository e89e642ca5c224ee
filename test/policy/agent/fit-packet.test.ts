import { expect, it } from 'vitest';
import type { EarlierAction } from '../../../src/contract/agent/protocol.ts';
import { countJsonBytes } from '../../../src/values/json-bytes.ts';
import { fitPacket } from '../../../src/policy/agent/fit-packet.ts';
import { describeApprovedPlans } from '../../../src/policy/plan/history-prompt.ts';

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

it('a prompt shortens the oldest of nine full plans, and keeps the latest', () => {
  const step = { title: 'Export', action: anAction(180_000), irreversible: false, warnings: [] };
  const stop = { step: 1, cause: 'redirected', reason: 'An operator gave the agent new instructions.' } as const;
  const plans = Array.from({ length: 9 }, (_, index) => {
    const steps = [{ ...step, digest: `${index}` }];
    return { number: index + 1, requestId: `${index}`, steps, skip: [], lastDone: 0, actionIds: [], stop };
  });
  const paragraphs = describeApprovedPlans({ plans, actions: [], refusals: [] });

  expect(countJsonBytes(paragraphs)).toBeLessThan(2 ** 19);
  expect(paragraphs[0]).toContain(stop.reason);
  expect(paragraphs[8]).toContain(JSON.stringify(step.action));
});
