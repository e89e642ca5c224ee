import { setImmediate } from 'node:timers/promises';
import type { KeptRead } from '../src/contract/agent/kept-reads.ts';
import { describeChanges } from '../src/policy/read-diff/describe-changes.ts';
import type { Figure } from './figure.ts';

const CHARACTERS = 50_000;

function fill(writePart: (index: number) => string, separator: string): string {
  const parts: string[] = [];
  for (let length = 0; length < CHARACTERS - 200; length += (parts.at(-1)?.length ?? 0) + separator.length)
    parts.push(writePart(parts.length));
  return parts.join(separator);
}

/** Each writes version 0 or 1 of a result. */
const SHAPES: Readonly<Record<string, (version: number) => string>> = {
  'JSON rows': (v) => `[${fill((n) => `{"id":${n},"title":"Issue ${n}","updated_at":"2020-01-0${v + 1}T${n}"}`, ',')}]`,
  'CSV rows': (v) => `id,name,seen\n${fill((n) => `${n},customer ${n},${n + v}`, '\n')}`,
  'YAML items': (v) => fill((n) => `- id: ${n}\n  hold: false\n  seen: t${v}-${n}`, '\n'),
  'deep nesting': (v) => `${'['.repeat(CHARACTERS / 2)}${v}${']'.repeat(CHARACTERS / 2)}`,
  'nested lists': (v) => `${'['.repeat(30)}${fill((n) => `${n * 2 + v}`, ',')}${']'.repeat(30)}`,
  'equal lines': (v) => fill(() => `${v}`, '\n'),
  'no unique values': (v) => `[${fill((n) => `{"a":${n % 2},"b":${(n % 3) + v * 3}}`, ',')}]`,
  'tiny items': (v) => `[${fill((n) => `${(n % 5) + v * 5}`, ',')}]`,
  'many fields': (v) => `{${fill((n) => `"field${n}":${v}`, ',')}}`,
};

function readProcessorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

async function compareResults(write: (version: number) => string, count: number) {
  const toRead = (version: number): KeptRead => ({
    tool: 'data/list',
    input: {},
    outcome: 'read',
    text: write(version),
    digest: `${version}`,
    timeMs: 0,
  });
  const pair = [toRead(0), toRead(1)] as const;
  const start = readProcessorMs();
  let resumed = start;
  let longestMs = 0;
  const pause = async (): Promise<void> => {
    longestMs = Math.max(longestMs, readProcessorMs() - resumed);
    await setImmediate();
    resumed = readProcessorMs();
  };
  await describeChanges(
    Array.from({ length: count }, () => pair),
    pause,
  );
  await pause();
  return { totalMs: readProcessorMs() - start, longestMs };
}

/** The processor time to compare 100 changed results of 50 KB. Bare is the time for ten. */
export async function measureReadDiff(): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const [shape, write] of Object.entries(SHAPES)) {
    await compareResults(write, 3);
    const few = await compareResults(write, 10);
    const many = await compareResults(write, 100);
    const name = `compare 100 results with ${shape}`;
    figures.push(
      { name, unit: 'ms', bare: few.totalMs, mandate: many.totalMs, goal: { atMost: 12 } },
      { name: `${name}: longest stretch without a pause`, unit: 'ms', bare: undefined, mandate: many.longestMs },
    );
  }
  return figures;
}
