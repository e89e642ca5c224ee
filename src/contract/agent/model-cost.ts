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
