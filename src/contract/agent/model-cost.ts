import { z } from 'zod';

/** `input` includes the tokens that were read from the provider's cache or written to it. */
export const ModelTokens = z.object({ input: z.int(), cacheRead: z.int(), cacheWrite: z.int(), output: z.int() });
export type ModelTokens = z.infer<typeof ModelTokens>;

const Rate = z.number().min(0);

/** In US dollars for a million tokens. Cached tokens cost as much as other input, unless they have a price. */
export const ModelPrice = z.strictObject({
  input: Rate,
  output: Rate,
  cacheRead: Rate.optional(),
  cacheWrite: Rate.optional(),
});
export type ModelPrice = z.infer<typeof ModelPrice>;

/** The calls to one model. `usd` is an estimate, and is missing unless each of them had a price. */
export const ModelUsage = z.object({
  /** As its provider has named it. */
  model: z.string(),
  calls: z.int(),
  ...ModelTokens.shape,
  usd: z.number().exactOptional(),
});
export type ModelUsage = Readonly<z.infer<typeof ModelUsage>>;

/** The estimated cost of what agents have used, in US dollars. */
export const Cost = z.object({
  /** Missing if any price is unknown. */
  usd: z.number().exactOptional(),
  /** Instead of `usd`: the part that is known, if only some prices are. */
  partialUsd: z.number().exactOptional(),
  /** Input and output, without what was read from a provider's cache. */
  tokens: z.number(),
  /** How many of `tokens` have no known price. */
  unpricedTokens: z.number(),
  /** The calls that Mandate made itself. Other agents only report their totals. */
  models: z.array(ModelUsage).readonly(),
});
export type Cost = Readonly<z.infer<typeof Cost>>;
