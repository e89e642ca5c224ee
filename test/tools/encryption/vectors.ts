import { readFileSync } from 'node:fs';

interface Vectors {
  readonly payloads: Record<string, { metadata: Record<string, string>; data: string }>;
  readonly cases: readonly { name: string; keys: string; payload: string; expected: object }[];
  /** Each case offers the same input to the activity `pay`, once for each refusal. */
  readonly inputs: readonly {
    name: string;
    activity: { workflowId?: string; activityId: string };
    /** The metadata that is encrypted with each argument, or null for a plain one. */
    payloads: (Record<string, string> | null)[];
    /** A part of the error's message, or null if the activity runs. */
    refusals: (string | null)[];
  }[];
}

/** What the codecs of both languages must do. A case decodes a payload, and says which key would encrypt a new one. */
export const VECTORS_FILE = new URL('vectors.json', import.meta.url);
export const VECTORS = JSON.parse(readFileSync(VECTORS_FILE, 'utf8')) as Vectors;
