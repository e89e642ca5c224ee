import { expect, it } from 'vitest';
import { sumTreeKib } from '../../bench/tree-memory.ts';

const TABLE = ['  1   0 9000', '  7  30    3', ' 20   1  100', ' 30  20   20', ' 40   1 5000'].join('\n');

it('counts a process with its children and grandchildren, and no others', () => {
  expect(sumTreeKib(TABLE, 20)).toBe(123);
});

it('refuses to report a process that has ended as using no memory', () => {
  expect(() => sumTreeKib(TABLE, 21)).toThrow('21');
});
