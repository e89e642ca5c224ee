import { expect, it } from 'vitest';
import { createTurnFailure, describeTurnFailure } from '../../../src/agent-runtime/command/turn-outcome.ts';

it.each([
  [
    'not sent: the shop is closed\nIt opens at 9\n',
    'not sent: the shop is closed | It opens at 9. EXECUTE failed: gone',
  ],
  [
    'connecting\nnot sent: the shop is closed\nIt opens at 9\n',
    'not sent: the shop is closed | It opens at 9. EXECUTE failed: gone Last log lines: connecting',
  ],
  [
    'connecting\nsh: 1: publish: not found',
    'sh: 1: publish: not found. EXECUTE failed: gone Last log lines: connecting',
  ],
  ['connecting\nno answer', 'no answer. EXECUTE failed: gone Last log lines: connecting'],
  ['', 'EXECUTE failed: gone'],
])('a failure begins with the last message of the log: %j', (stderrTail, text) => {
  expect(describeTurnFailure({ ...createTurnFailure('exited', 'gone'), stderrTail }, 'EXECUTE')).toBe(text);
});
