import type { CodedReason, Grounds, VerdictReason } from '../contract/call/grounds.ts';
import { redactSecretsIn } from '../values/secrets.ts';

const DEFAULT_CODES: readonly Grounds['code'][] = ['rule_allows', 'rule_asks', 'rule_denies'];

/** Returns the reason of a new judgement as it's stored or sent. Without grounds, its entry would be read like one of 0.5.0. */
export function toCodedReason({ because, grounds = { code: 'other' } }: VerdictReason): CodedReason {
  return { because, grounds };
}

export function redactReason(reason: VerdictReason): CodedReason {
  return redactSecretsIn(toCodedReason(reason));
}

export function prefixReason(prefix: string, { because, grounds }: VerdictReason): CodedReason {
  const isDefault = grounds !== undefined && DEFAULT_CODES.includes(grounds.code);
  return {
    because: prefix + because,
    grounds: isDefault ? { code: grounds.code, prefix: prefix + (grounds.prefix ?? '') } : { code: 'other' },
  };
}

/** Changes the end of a reason, which for a failed condition is the rule's own `because`. */
export function extendReason({ because, grounds }: VerdictReason, extend: (text: string) => string): CodedReason {
  if (grounds?.code !== 'condition_failed') return toCodedReason({ because: extend(because) });
  const { code, assumed } = grounds;
  return { because: extend(because), grounds: assumed === undefined ? grounds : { code, assumed: extend(assumed) } };
}

export const MAY_BE_DUPLICATE: CodedReason = {
  because: 'the rules allow this call, but it may be a repeat',
  grounds: { code: 'possible_duplicate' },
};

export function citeApprovalRules(where: readonly string[]): CodedReason {
  return { because: `an approval is required by ${where.join(' and ')}`, grounds: { code: 'approval_rule' } };
}
