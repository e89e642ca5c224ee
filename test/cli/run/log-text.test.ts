import { expect, it } from 'vitest';
import { findAddedText } from '../../../src/cli/run/log-text.ts';

it.each([
  ['a new log', '', 'one\n', 'one\n'],
  ['an unchanged log', 'one\n', 'one\n', ''],
  ['a repeated line', 'one\n', 'one\none\n', 'one\n'],
  ['a full log that has lost its start', 'one\ntwo\nten\n', 'two\nten\nend\n', 'end\n'],
  ['a log that has been replaced', 'one\n', 'six\n', 'six\n'],
])('finds what has been added to %s', (_name, before, now, added) => {
  expect(findAddedText(before, now)).toBe(added);
});
