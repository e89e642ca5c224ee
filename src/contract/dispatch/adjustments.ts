import { z } from 'zod';
import { JsonObject } from '../json.ts';

/**
 * What a kind's schemas add to an action and drop from it. This is stored beside the action, because retries and
 * rejections are matched by the digest of what was proposed.
 */
export const Adjustments = z.strictObject({
  /**
   * Nested like the action, so that redaction finds secrets by their names. A list's entries are keyed by their index:
   * `{ payload: { lines: { 0: { quantity: 1 } } } }`.
   */
  added: JsonObject,
  /** Paths, such as `['payload', 'note']`. */
  dropped: z.array(z.array(z.string())),
  /** The digest of the schemas' whole output, if they've added anything. */
  outputDigest: z.string().exactOptional(),
  /** The run's inputs that an activity kind or an MCP tool adds. They bypass the schemas, so that no value of the agent affects them. */
  inputs: JsonObject.exactOptional(),
  /** For an MCP tool: the digest of its pinned definition, which is part of what approvers agree to. */
  pinDigest: z.string().exactOptional(),
});
export type Adjustments = z.infer<typeof Adjustments>;
