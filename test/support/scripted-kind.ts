import { onTestFinished } from 'vitest';
import { z } from 'zod';
import type { DispatchRequest } from '../../src/contract/dispatch/dispatch.ts';
import type { RetryPolicy } from '../../src/contract/dispatch/limits.ts';
import { defineKind, type ExecutionResult } from '../../src/kinds/define-kind.ts';
import { replaceConfiguredKinds } from '../../src/kinds/table.ts';
import { aDispatch } from './dispatches.ts';

export const BUSY = { failed: 'The bank is busy.', temporary: true } as const;
export const PAID = { happened: { paid: true } } as const;

/**
 * Configures the kind `pay` until the test ends. `script` returns the result of each call of `execute`, counted from 1.
 * Returns the start times of those calls.
 */
export function configurePayKind(
  script: (number: number) => ExecutionResult | Promise<ExecutionResult>,
  retry: Partial<RetryPolicy> = { initialSeconds: 0 },
): readonly number[] {
  const starts: number[] = [];
  const definition = defineKind({
    target: z.strictObject({ bank: z.string() }),
    payload: z.strictObject({}),
    undo: 'yes',
    retry,
    summarize: () => 'Pay',
    execute: async () => script(starts.push(Date.now())),
  });
  replaceConfiguredKinds([{ name: 'pay', undo: { possible: 'yes', how: '' }, definition }]);
  onTestFinished(() => replaceConfiguredKinds([]));
  return starts;
}

export function aPayment(overrides: Partial<DispatchRequest> = {}): DispatchRequest {
  return aDispatch('', {
    action: { kind: 'pay', target: { bank: 'north' }, payload: {} },
    approval: 'none',
    ...overrides,
  });
}
