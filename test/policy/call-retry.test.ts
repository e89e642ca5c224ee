import { expect, it } from 'vitest';
import { Limits } from '../../src/contract/dispatch/limits.ts';
import type { CallDraft } from '../../src/policy/call/call-request.ts';
import { planTurnEndMs } from '../../src/policy/call/later-call.ts';
import { planRetry } from '../../src/policy/call/retry.ts';
import { recordCallResultInBreaker } from '../../src/policy/dispatch/breaker.ts';

const aDraft = (call: object, expiresAtMs = Infinity) => ({ call, expiresAtMs }) as CallDraft;

it('waits longer after each failed attempt, and plans none after the sixth', () => {
  const delays = [0, 1, 2, 3, 4, 5].map((failedAttempts) => planRetry(aDraft({ failedAttempts }), 0)?.retryAtMs);

  expect(delays).toEqual([1_000, 4_000, 16_000, 64_000, 256_000, undefined]);
});

it('plans no attempt after the approval has expired', () => {
  expect(planRetry(aDraft({}, 1_000), 0)).toBeUndefined();
});

it('lets a call hold up later ones for five minutes after an error, unless its tool is missing', () => {
  expect(planTurnEndMs(false, 0)).toBe(300_000);
  expect(planTurnEndMs(true, 0)).toBe(0);
});

it('opens the circuit breaker again if its probe was a retry that failed', () => {
  const probe = { lease: 'retry', untilMs: 5_000 };
  const halfOpen = { status: 'open', epoch: 1, consecutive: 3, retryAtMs: 0, probe } as const;
  const result = { lease: 'retry', outcome: 'failed again' } as const;
  const { breaker } = recordCallResultInBreaker(halfOpen, Limits.parse({}).breaker!, result, 1_000);

  expect(breaker).toMatchObject({ status: 'open', consecutive: 3, retryAtMs: 301_000, probe: null });
});
