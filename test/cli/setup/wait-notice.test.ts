import { expect, it, onTestFinished, vi } from 'vitest';
import { createWaitNotice } from '../../../src/cli/setup/wait-notice.ts';

it('explains a long wait once, and a short one never', () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  const explainWait = createWaitNotice('Waiting for the server');

  const counts = [9_000, 11_000, 60_000].map((ms) => {
    now.mockReturnValue(ms);
    explainWait();
    return write.mock.calls.length;
  });

  expect(counts).toEqual([0, 1, 1]);
});
