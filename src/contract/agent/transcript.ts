import { z } from 'zod';
import { JsonValue } from '../json.ts';
import { ModelTokens } from './model-cost.ts';

const Told = z.object({
  from: z.enum(['system', 'user', 'tool']),
  tool: z.string().exactOptional(),
  /** Missing if it wasn't kept. */
  text: z.string().exactOptional(),
  /** In the store: the digest of the kept read that has the text. It's never shown. */
  read: z.string().exactOptional(),
});
export type Told = z.infer<typeof Told>;

/** What a model was told before a call, or what came of one attempt at that call. */
export const TranscriptEntry = z.object({
  stage: z.string(),
  turn: z.int(),
  time: z.string(),
  told: z.array(Told).exactOptional(),
  /** With a turn's first prompt: the names of the tools. */
  tools: z.array(z.string()).exactOptional(),
  attempt: z.int().exactOptional(),
  model: z.string().exactOptional(),
  ms: z.int().exactOptional(),
  tokens: ModelTokens.exactOptional(),
  text: z.string().exactOptional(),
  calls: z.array(z.object({ name: z.string(), input: JsonValue })).exactOptional(),
  error: z.string().exactOptional(),
  /** Set if its texts didn't fit into the turn's transcript. */
  isCut: z.literal(true).exactOptional(),
});
export type TranscriptEntry = z.infer<typeof TranscriptEntry>;
