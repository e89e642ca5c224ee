import type { KeptRead, ReadChange } from '../../contract/agent/kept-reads.ts';
import type { JsonObject } from '../../contract/json.ts';
import { abridgeReadInput } from './abridge-input.ts';
import { compareReads } from './compare-reads.ts';
import { createComparisonWriter } from './write-comparison.ts';

// Nothing in this folder knows a field's name or meaning. Only the agent judges what matters.

// About 8,000 tokens for all reads.
const MAX_CHARACTERS = 32_000;
const MIN_ROOM = 300;
// Each version of a text may be this much of the previous one's length.
const SHRINKING = 0.8;
// 1,000 of these fit.
const NOT_SHOWN = 'NOT SHOWN. Read it again.';
const NOT_CHECKED = 'NOT CHECKED.';

export type ReadPair = readonly [before: KeptRead, now: KeptRead];

interface Entry {
  readonly tool: string;
  readonly input: JsonObject | undefined;
  /** Longest first. */
  readonly versions: readonly string[];
  text: string;
}

/**
 * Describes how each of up to 1,000 reads has changed, in 32,000 characters for all texts and inputs. Whatever is left
 * out is marked NOT SHOWN. `pause` is awaited between the steps, so that other work can run.
 */
export async function describeChanges(pairs: readonly ReadPair[], pause: () => Promise<void>): Promise<ReadChange[]> {
  // In the order of the reads, each gets its input and its shortest text, for as long as there is room.
  let left = MAX_CHARACTERS - pairs.length * NOT_SHOWN.length;
  const entries: Entry[] = [];
  for (const [before, now] of pairs) {
    const fullInput = now.input ?? before.input;
    const input = fullInput && abridgeReadInput(fullInput);
    const inputLength = input === undefined ? 0 : JSON.stringify(input).length;
    if (inputLength + MIN_ROOM - NOT_SHOWN.length <= left) {
      const versions = await writeVersions(before, now, pause);
      const text = versions.at(-1) ?? NOT_SHOWN;
      entries.push({ tool: now.tool, input, versions, text });
      left -= inputLength + text.length - NOT_SHOWN.length;
    } else {
      const text = now.outcome === 'refused' ? NOT_CHECKED : NOT_SHOWN;
      entries.push({ tool: now.tool, input: undefined, versions: [], text });
    }
    await pause();
  }
  shareRoom(entries, left);
  return entries.map(({ tool, input, text }) => ({ tool, ...(input && { input }), text }));
}

/** Returns false if there was no room for any of a change. */
export function isChangeShown({ text }: ReadChange): boolean {
  return text !== NOT_SHOWN;
}

/** A read's share is only known at the end, and keeping every parsed result until then would take too much memory. */
async function writeVersions(before: KeptRead, now: KeptRead, pause: () => Promise<void>): Promise<string[]> {
  const write = createComparisonWriter(await compareReads(before, now, pause));
  let text = write(MAX_CHARACTERS);
  const versions = [text];
  while (text.length > MIN_ROOM) {
    await pause();
    text = write(Math.max(MIN_ROOM, Math.floor(text.length * SHRINKING)));
    versions.push(text);
  }
  return versions;
}

/** Replaces texts by longer versions. The shortest go first, and leave what they don't need to the others. */
function shareRoom(entries: readonly Entry[], spare: number): void {
  const measureWhole = ({ versions }: Entry): number => versions[0]?.length ?? 0;
  const shortened = entries.filter(({ versions }) => versions.length > 1);
  shortened.sort((a, b) => measureWhole(a) - measureWhole(b));
  let left = spare;
  for (const [index, entry] of shortened.entries()) {
    const room = entry.text.length + Math.floor(left / (shortened.length - index));
    const text = entry.versions.find(({ length }) => length <= room) ?? entry.text;
    left -= text.length - entry.text.length;
    entry.text = text;
  }
}
