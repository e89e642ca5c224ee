import type { PackedPart } from '../contract/parts.ts';
import type { ReadActivities, ReadPartQuery } from '../contract/read-activities.ts';
import { packPart } from '../lib/pack-parts.ts';
import { countJsonBytes } from '../values/json-bytes.ts';

type AnyRead = (input: unknown) => Promise<unknown>;

const MAX_ANSWER_BYTES = 1_500_000;

/** For answers that pass through Temporal. A large one gives way to its first part, and `readPart` has the others. */
export function answerInParts(reads: ReadActivities): Record<string, (input: never) => Promise<unknown>> {
  const limited = Object.entries(reads).map(([name, read]: [string, AnyRead]): [string, AnyRead] => [
    name,
    async (input) => {
      const answer = await read(input);
      return countJsonBytes(answer ?? null) <= MAX_ANSWER_BYTES ? answer : packPart(answer, 0);
    },
  ]);
  const readPart = async ({ name, input, index }: ReadPartQuery): Promise<PackedPart> =>
    packPart(await (reads[name] as AnyRead)(input), index);
  return { ...Object.fromEntries(limited), readPart };
}
