import { z } from 'zod';
import { ApproverGroup } from '../approval/terms.ts';

const LineKind = z.enum(['rule', 'run', 'tool', 'write', 'read']);

const LineBudget = z.object({
  sum: z.string().exactOptional(),
  by: z.string().exactOptional(),
  max: z.number(),
  per: z.string(),
  seconds: z.number(),
});

/** The parts of a line that decide about a call. Titles and links only serve the page, and may contain secrets. */
export const LaptopLine = z.object({
  verdict: z.enum(['allow', 'ask', 'deny']),
  kind: LineKind,
  text: z.string(),
  except: z
    .array(z.object({ kind: LineKind, text: z.string() }))
    .readonly()
    .exactOptional(),
  line: z.number().exactOptional(),
  isBare: z.literal(true).exactOptional(),
  because: z.string().exactOptional(),
  isIrreversible: z.boolean().exactOptional(),
  when: z.string().exactOptional(),
  facts: z.array(z.array(z.string()).readonly()).readonly().exactOptional(),
  budget: z.union([LineBudget, z.array(LineBudget)]).exactOptional(),
  terms: z
    .object({
      approvers: z.array(z.union([z.object({ id: z.string() }), ApproverGroup])).exactOptional(),
      quorum: z.number().exactOptional(),
      timeoutSeconds: z.number().exactOptional(),
    })
    .exactOptional(),
});

/** What a laptop receives of the rules that an operator has applied for it. */
export const LaptopRules = z.object({
  /** The digest of the rules file. Empty if none is applied. */
  version: z.string(),
  /** The setting `version` of the file. Missing without lines, and in a laptop's stored copy of a file that had none. */
  format: z.literal(2).exactOptional(),
  lines: z.array(LaptopLine).readonly(),
});
export type LaptopRules = z.infer<typeof LaptopRules>;

/** What a laptop keeps, so that it holds while the server is unreachable. */
export const CopyUpdate = z.object({
  /** When the server began to read this. It orders the answers to parallel hooks. */
  readAt: z.string(),
  /** All stops, pauses and revocations that name the laptop. */
  stops: z
    .array(
      z.object({
        rule: z.enum(['stopped', 'paused']),
        because: z.string(),
        message: z.string(),
        agent: z.string().optional(),
        tool: z.string().optional(),
      }),
    )
    .readonly(),
  /** Missing if the laptop keeps the rules that it has. */
  rules: LaptopRules.exactOptional(),
});
export type CopyUpdate = z.infer<typeof CopyUpdate>;
