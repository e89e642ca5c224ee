import { z } from 'zod';
import { Digest, canCanonicalize } from '../canonical.ts';
import { JsonObject } from '../json.ts';
import { Adjustments } from './adjustments.ts';

/** A valid UTC time with milliseconds, such as `2026-03-01T09:00:00.000Z`. */
export const Instant = z.string().refine(isExactTimestamp, 'a time must be in UTC, like 2026-03-01T09:00:00.000Z');
export type Instant = z.infer<typeof Instant>;

/** A dated action to execute. Its signature is stored separately. */
export const Draft = z
  .strictObject({
    id: z.string().min(1),
    kind: z.string().min(1),
    target: JsonObject,
    payload: JsonObject,
    /** What the schemas of a configured kind have added and dropped. */
    adjustments: Adjustments.exactOptional(),
    /** The workflow ID of the agent that is planning this action. Only set until its plan is complete. */
    plannedBy: z.string().exactOptional(),
    agent: z.string().min(1),
    run: z.string().min(1),
    createdAt: Instant,
    expiresAt: Instant,
    digest: Digest,
    keyId: z.string().min(1),
  })
  .refine(canCanonicalize, 'a draft must be JSON data whose text is valid Unicode');
export type Draft = z.infer<typeof Draft>;

/** Identifies a draft without its action. */
export type DraftIdentity = Pick<Draft, 'id' | 'kind' | 'run' | 'agent'>;

/** A draft with the executor's signature: HMAC-SHA-256 in lower-case hex. */
export const SignedDraft = z.strictObject({
  draft: Draft,
  signature: z.string().regex(/^[0-9a-f]{64}$/, 'a signature must be 64 lower-case hex digits'),
});
export type SignedDraft = z.infer<typeof SignedDraft>;

function isExactTimestamp(text: string): boolean {
  const ms = Date.parse(text);
  return /^\d{4}-/.test(text) && !Number.isNaN(ms) && new Date(ms).toISOString() === text;
}
