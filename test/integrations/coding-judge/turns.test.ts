import { expect, it } from 'vitest';
import type { Context } from '../../../src/judge/context.ts';
import { Authors } from '../../../src/integrations/coding-judge/session/authors.ts';
import {
  listEditsByFile,
  listTurns,
  type CallEntry,
  type TurnEntry,
} from '../../../src/integrations/coding-judge/session/turns.ts';

const call = (seconds: number, turn?: string, rest?: Partial<CallEntry>): TurnEntry => ({
  kind: 'call',
  atMs: seconds * 1_000,
  turn,
  ...rest,
});
const stop = (seconds: number, turn?: string): TurnEntry => ({ kind: 'turn ended', atMs: seconds * 1_000, turn });
const question = (seconds: number): TurnEntry => ({ kind: 'question', atMs: seconds * 1_000 });
const SUBAGENT = { subagent: 'x' };

it.each<[string, TurnEntry[], string]>([
  ['at its reported end', [call(1, 'a'), call(900, 'a'), stop(950, 'a'), call(990, 'b')], '1-950 990-Infinity'],
  ['with its last call after Escape', [call(1, 'a'), call(5, 'a'), call(50, 'b')], '1-5 50-Infinity'],
  ['with its last call if the next turn only talks', [call(1, 'a'), call(5, 'a'), stop(50, 'b')], '1-5'],
  ['with its last call if the person quits', [call(1), call(5), { kind: 'session ended', atMs: 50_000 }], '1-5'],
  ['after a silence if it has no id', [call(1), call(100), call(300), stop(900)], '1-130 300-330'],
  ['at a question', [call(1, 'a'), call(5, 'a'), question(5), call(900, 'a'), stop(950, 'a')], '1-5 900-950'],
  [
    'at its reported end if a subagent goes on after a question',
    [call(1, 'a'), question(5), call(9, undefined, SUBAGENT), call(500, undefined, SUBAGENT), stop(900, 'a')],
    '1-5 9-900',
  ],
  ['only once for parallel hooks', [call(1), stop(5), call(9), stop(5), call(10)], '1-5 9-Infinity'],
  ['not at the call of a subagent', [call(1, 'a'), call(500, undefined, SUBAGENT), stop(600, 'a')], '1-600'],
  [
    'at the next prompt if a subagent has begun it',
    [call(1, undefined, SUBAGENT), call(9, undefined, SUBAGENT), call(20, 'b')],
    '1-9 20-Infinity',
  ],
])('ends a turn %s', (_, entries, expected) => {
  const turns = listTurns(entries).map(({ startMs, endMs }) => `${startMs / 1_000}-${endMs / 1_000}`);

  expect(turns.join(' ')).toBe(expected);
});

it('gives an edit the time until the next call of the same agent, and a few seconds after Escape', () => {
  const edit = { edits: [{ path: '/a', wasClean: true }] };
  const entries = [call(1, 'a', edit), call(2, undefined, SUBAGENT), call(3, 'a'), call(4, 'a', edit), call(60, 'b')];

  expect(listEditsByFile(listTurns(entries)).get('/a')).toMatchObject([
    { startMs: 1_000, endMs: 3_000 },
    { startMs: 4_000, endMs: 9_000 },
  ]);
});

/** Returns a context in which every file has last changed at that time. */
function changedAt(seconds: number): Context {
  const timeMs = seconds * 1_000;
  const times = { bornMs: 0, writtenMs: timeMs, changedMs: timeMs, isExecutable: false };
  return { project: '/', home: '/home', branch: 'main', isDirty: true, readTimes: () => times };
}

it("does not take a change long after a command's start for its edit", () => {
  const authors = new Authors([call(1, 'a', { edits: [{ path: '/a', wasClean: true }] }), call(300, 'a')], () => []);

  expect(authors.findAuthor('/a', true, changedAt(2))).toBe('agent');
  expect(authors.findAuthor('/a', true, changedAt(200))).toBe('unknown');
});

it('finds the authors of many files after a long session in little time', () => {
  const entries = Array.from({ length: 5_000 }, (_, index) =>
    call(index, 'a', { edits: [{ path: `/edited/${index}`, wasClean: true }] }),
  );
  const authors = new Authors(entries, () => [entries]);
  const start = process.cpuUsage();
  for (let index = 0; index < 3_000; index += 1) authors.findAuthor(`/other/${index}`, true, changedAt(2));

  expect(process.cpuUsage(start).user / 1_000).toBeLessThan(500);
});
