/** How long an approved action stays valid, unless its `ttlSeconds` is set. */
export const DEFAULT_TTL_SECONDS = 86_400;

interface TtlFields {
  readonly ttlSeconds?: number | undefined;
  readonly hasDefaultTtl?: true | undefined;
}

/** Returns the `ttlSeconds` that the user has set. A program may have changed it in a loaded pipeline, and left the mark. */
export function readExplicitTtl({ ttlSeconds, hasDefaultTtl }: TtlFields): number | undefined {
  return hasDefaultTtl === true && ttlSeconds === DEFAULT_TTL_SECONDS ? undefined : ttlSeconds;
}

/** Programs expect a number in a loaded pipeline. The mark keeps it from becoming explicit when they start a run. */
export function fillDefaultTtl<Rule extends TtlFields>(rule: Rule): Rule {
  return rule.ttlSeconds === undefined ? { ...rule, ttlSeconds: DEFAULT_TTL_SECONDS, hasDefaultTtl: true } : rule;
}
