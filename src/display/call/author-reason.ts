import type { VerdictReason } from '../../contract/call/grounds.ts';

/** The key for a reason that a report prints. It's a symbol so that it stays out of the report's JSON. */
export const PRINTED_REASON: unique symbol = Symbol('printed reason');

/** Words the reason of a new verdict for someone who tests rules. Unlike `rewordReason`, it keeps technical details. */
export function rewordForAuthor({ because, grounds }: VerdictReason): string {
  const { code, prefix = '' } = grounds ?? {};
  if (code === 'rule_allows') return `${prefix}an allow rule matches this call`;
  if (code === 'rule_asks') return `${prefix}an ask rule matches this call`;
  if (code === 'rule_denies') return `${prefix}a deny rule matches this call`;
  if (code === 'no_rule') return 'no rule matches this call';
  if (code === 'invalid_rules') return 'the rules file is invalid';
  return because;
}
