import { expect, it } from 'vitest';
import { progressText, usageText } from '../../../src/display/review/phrases.ts';

it("shows a workflow's tokens without a number of calls, which nobody has counted", () => {
  const usage = { tokens: 2_405, calls: 0 };

  expect(usageText(usage)).toBe('2,405 tokens without a price');
  expect(progressText({ usage })).toBe('2,405 tokens');
  expect(usageText({ ...usage, calls: 2 })).toBe('2,405 tokens without a price, 2 calls');
});
