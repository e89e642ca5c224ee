import { expect, it } from 'vitest';
import { readLocalTime } from '../../../src/integrations/adapters/codex/task.ts';

const NOW = new Date(2027, 0, 1, 9, 30);

it.for([
  ["You've hit your usage limit. Try again at 3:45 PM.", new Date(2027, 0, 1, 15, 46).getTime()],
  ['… or try again at Jan 2nd, 2027 12:05 AM.', new Date(2027, 0, 2, 0, 6).getTime()],
  ["You've hit your usage limit. Try again later.", undefined],
] as const)('reads the end of a limit of Codex from "%s"', ([message, expected]) => {
  expect(readLocalTime(message, NOW)).toBe(expected);
});
