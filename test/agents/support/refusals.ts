import type { CodingAdapter } from '../../../src/contract/run/pipeline.ts';
import type { Refusal } from './model.ts';

export const BAD_LOGIN: Refusal = {
  status: 401,
  body: { type: 'error', error: { type: 'authentication_error', code: 401, message: 'invalid key' } },
};

/** Returns the answer of a client's provider whose usage limit ends some seconds after the request. */
export function usageLimit(adapter: CodingAdapter, seconds: number): Refusal {
  const resetsAt = (): number => Math.round(Date.now() / 1_000) + seconds;
  const details = [
    { '@type': 'type.googleapis.com/google.rpc.QuotaFailure', violations: [{ quotaId: 'RequestsPerDay' }] },
  ];
  return {
    status: 429,
    get headers() {
      if (adapter === 'opencode') return { 'retry-after': String(seconds) };
      if (adapter !== 'claude') return {};
      return {
        'anthropic-ratelimit-unified-status': 'rejected',
        'anthropic-ratelimit-unified-reset': String(resetsAt()),
        'anthropic-ratelimit-unified-representative-claim': 'five_hour',
        'retry-after': '7200',
      };
    },
    get body() {
      const message = 'limit reached';
      if (adapter === 'codex')
        return { error: { type: 'usage_limit_reached', message, plan_type: 'plus', resets_at: resetsAt() } };
      return {
        type: 'error',
        error: { type: 'rate_limit_error', code: 429, status: 'RESOURCE_EXHAUSTED', message, details },
      };
    },
  };
}
