import { expect, it } from 'vitest';
import { NO_REASON } from '../../../src/policy/pause.ts';
import { endWithReason, readReason } from '../../../src/server/frame/message.tsx';

it('records an empty reason the same way as the CLI', () => {
  expect(readReason(' ')).toBe(NO_REASON);
});

it('hides the placeholder for an empty reason', async () => {
  expect(String(await endWithReason(NO_REASON))).toBe('.');
});
