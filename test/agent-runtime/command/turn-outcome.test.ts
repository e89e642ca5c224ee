import { expect, it } from 'vitest';
import { createTurnFailure, describeTurnFailure } from '../../../src/agent-runtime/command/turn-outcome.ts';

it.each([
  [
    'not sent: the shop is closed\nIt opens at 9\n',
    'not sent: the shop is closed | It opens at 9. Technical details: gone',
  ],
  [
    'connecting\nnot sent: the shop is closed\nIt opens at 9\n',
    'not sent: the shop is closed | It opens at 9. Technical details: gone Last log lines: connecting',
  ],
  [
    'connecting\nsh: 1: publish: not found',
    'sh: 1: publish: not found. Technical details: gone Last log lines: connecting',
  ],
  ['connecting\nno answer', 'no answer. Technical details: gone Last log lines: connecting'],
  ['', 'gone'],
])('a failure begins with the last message of the log: %j', (stderrTail, text) => {
  expect(describeTurnFailure({ ...createTurnFailure('exited', 'gone'), stderrTail })).toBe(text);
});

const EXITED = createTurnFailure('exited', 'exited with code 1', { exitCode: 1 });

it('says that an agent stopped on purpose after fail()', () => {
  expect(describeTurnFailure({ ...EXITED, stderrTail: 'The shop is closed\n' }, 'The shop is closed')).toBe(
    'The shop is closed. Technical details: The agent reported this error and stopped.',
  );
});

it('keeps the exit code if an agent crashes after it reported an error', () => {
  expect(describeTurnFailure({ ...EXITED, stderrTail: 'TypeError: oops\n' }, 'The shop is closed')).toContain(
    EXITED.message,
  );
});
