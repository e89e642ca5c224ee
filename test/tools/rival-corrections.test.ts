import { expect, it } from 'vitest';
import { selectRivals } from '../../packages/tools/shared/rival-corrections.ts';

const HOUR_MS = 3_600_000;
const made = (hour: number, input: object) => ({ input, madeAtMs: hour * HOUR_MS, order: hour });
const sentBack = (input: object) => ({ ...made(0, input), sentBackAt: 1 });

it.each([
  [20, 1],
  [30, 0],
])('at hour %i, finds %i other corrections', (hour, count) => {
  const others = [sentBack({ order: 7, amount: 90 }), made(2, { order: 7, amount: 9 })];

  expect(selectRivals(made(hour, { order: 7, amount: 19 }), others)).toHaveLength(count);
});

it('finds a correction that has changed another argument', () => {
  const first = made(2, { guest: 'lea', room: 2, at: '09:00' });
  const others = [sentBack({ guest: 'lea', room: 1, at: '09:00' }), first];

  expect(selectRivals(made(3, { guest: 'lea', room: 1, at: '10:00' }), others)).toEqual([first]);
});

it('takes a shared currency for no sign of a correction', () => {
  const others = [
    sentBack({ order: 7, amount: 90, currency: 'EUR' }),
    made(2, { order: 7, amount: 9, currency: 'EUR' }),
  ];

  expect(selectRivals(made(3, { order: 8, amount: 9, currency: 'EUR' }), others)).toEqual([]);
});

it('allows one correction for each of two drafts that fit equally well', () => {
  const others = [sentBack({ amount: 90 }), sentBack({ amount: 80 }), made(2, { amount: 9 })];

  expect(selectRivals(made(3, { amount: 8 }), others)).toEqual([]);
});

it('ignores calls from before the draft was sent back', () => {
  const others = [sentBack({ order: 7, amount: 90 }), made(0.5, { order: 7, amount: 9 })];

  expect(selectRivals(made(2, { order: 7, amount: 19 }), others)).toEqual([]);
});
