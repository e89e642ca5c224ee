import { expect, it } from 'vitest';
import type { ExecutionResult } from '../../src/kinds/define-kind.ts';
import { normalizeResult } from '../../src/kinds/execution-result.ts';

const normalize = (returned: unknown): ExecutionResult => normalizeResult(returned as ExecutionResult, 'refund');

it.each([null, false, undefined])('reads a failure with happened: %s as a failure', (happened) => {
  expect(normalize({ happened, failed: 'refused' })).toStrictEqual({ failed: 'refused' });
});

it('never retries a failure that comes with a receipt', () => {
  expect(normalize({ happened: { id: 7 }, failed: 'busy', temporary: true })).toStrictEqual({ happened: { id: 7 } });
});

it('reads an empty receipt without a failure as a success', () => {
  expect(normalize({ happened: null })).toStrictEqual({ happened: { note: expect.any(String) } });
});
