import type { KeptRead, ReadChange } from '../../contract/agent/kept-reads.ts';
import type { JsonObject } from '../../contract/json.ts';
import { abridgeReadInput } from './abridge-input.ts';
import { compareReads } from './compare-reads.ts';
import { writeComparison } from './write-comparison.ts';

// Nothing in this folder knows a field's name or meaning. Only the agent judges what matters.

// About 8,000 tokens for all reads.
const MAX_CHARACTERS = 32_000;
const MIN_ROOM = 300;
// 1,000 of these fit.
const NOT_SHOWN = 'NOT SHOWN. Read it again.';
const NOT_CHECKED = 'NOT CHECKED.';

type ReadPair = readonly [before: KeptRead, now: KeptRead];

interface Entry {
  readonly pair: ReadPair;
  input: JsonObject | undefined;
  text: string;
  /** How many characters its text may have. */
  room: number;
}

/**
 * Describes how each of up to 1,000 reads has changed, in 32,000 characters for all texts and inputs. Whatever is left
 * out is marked NOT SHOWN. `pause` is awaited between the steps, so that other work can run.
 */
export async function describeChanges(pairs: readonly ReadPair[], pause: () => Promise<void>): Promise<ReadChange[]> {
  const write = async ([before, now]: ReadPair, room: number): Promise<string> => {
    const comparison = await compareReads(before, now, pause);
    const text = writeComparison(comparison, room);
    await pause();
    return text;
  };

  // In the order of the reads, each gets its input and a minimum of room, for as long as there is any.
  let left = MAX_CHARACTERS - pairs.length * NOT_SHOWN.length;
  const entries: Entry[] = [];
  for (const pair of pairs) {
    const [before, now] = pair;
    const fullInput = now.input ?? before.input;
    const input = fullInput && abridgeReadInput(fullInput);
    const inputLength = input === undefined ? 0 : JSON.stringify(input).length;
    if (inputLength + MIN_ROOM - NOT_SHOWN.length > left) {
      entries.push({
        pair,
        input: undefined,
        text: now.outcome === 'refused' ? NOT_CHECKED : NOT_SHOWN,
        room: Infinity,
      });
      await pause();
      continue;
    }
    const text = await write(pair, MAX_CHARACTERS);
    const room = Math.min(text.length, MIN_ROOM);
    entries.push({ pair, input, text, room });
    left -= inputLength + room - NOT_SHOWN.length;
  }

  // The shortest go first, and leave what they don't need to the longer ones.
  const long = entries.filter(({ text, room }) => text.length > room).sort((a, b) => a.text.length - b.text.length);
  for (const [index, entry] of long.entries()) {
    const room = entry.room + Math.floor(left / (long.length - index));
    // Comparing it again is cheaper than keeping every parsed result in memory.
    if (entry.text.length > room) entry.text = await write(entry.pair, room);
    left -= entry.text.length - entry.room;
  }
  return entries.map(({ pair: [, { tool }], input, text }) => ({ tool, ...(input && { input }), text }));
}
