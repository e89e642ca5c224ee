import { expect, it } from 'vitest';
import { NO_REASON } from '../../../src/policy/pause.ts';
import { endWithReason, readReason } from '../../../src/server/frame/message.tsx';

it('records an empty reason the same way as the CLI', () => {
  expect(readReason(' ')).toBe(NO_REASON);
});

it.each([NO_REASON, 'from the page'])('hides the placeholder "%s"', async (reason) => {
  expect(String(await endWithReason(reason))).toBe('.');
});
