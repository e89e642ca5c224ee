import { z } from 'zod';

const Pattern = z
  .string()
  .min(1)
  .max(500)
  .refine(
    (pattern) => !/\*\*(?!$)/.test(pattern),
    'a pattern must have ** only at the end: * matches within one segment, ** matches the rest',
  );

/** Rejects a member named `__proto__`. A record would drop it silently, and with it a limit on what is approved. */
export const TextRecord = z.custom<Record<string, string>>(
  (value) => typeof value === 'object' && value !== null && !Object.hasOwn(value, '__proto__'),
  { error: 'must be an object of strings without a field named __proto__', params: { expected: 'object' } },
);

/** Patterns for fields of the target. Fields that are not named may have any value. */
export const TargetPattern = TextRecord.pipe(
  z
    .record(z.string().min(1).max(100), Pattern)
    .refine((fields) => Object.keys(fields).length > 0, 'a target pattern must name at least one field of the target'),
);
export type TargetPattern = z.infer<typeof TargetPattern>;
