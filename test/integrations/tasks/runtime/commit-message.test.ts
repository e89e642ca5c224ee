import { expect, it } from 'vitest';
import { readCommitMessage } from '../../../../src/integrations/tasks/runtime/commit-message.ts';

it.each([
  ['a marked message', 'Done.\n<commit-message>\nfix: round\nWhy.\n</commit-message>', 'fix: round\n\nWhy.', 'Done.'],
  ['a fence around the marks', 'Done.\n```\n<commit-message>Round</commit-message>\n```', 'Round', 'Done.'],
  [
    'a fence inside the marks',
    '<commit-message>\n```text\nRound\n\nWhy.\n```\n</commit-message>',
    'Round\n\nWhy.',
    'Why.',
  ],
  [
    'a mark that is only mentioned',
    'See <commit-message>. <commit-message>Round</commit-message>',
    'Round',
    'See <commit-message>.',
  ],
  ['a subject without marks', '**Round to cents**\nWhy.', 'Round to cents\n\nWhy.', '**Round to cents**\nWhy.'],
  [
    'an introduction',
    'All tests pass now. Here is a summary:',
    'the task\n\nAll tests pass now. Here is a summary:',
    'All tests pass now. Here is a summary:',
  ],
  ['a heading', '## Summary', 'the task\n\n## Summary', '## Summary'],
  ['nothing', '', 'the task', ''],
])('finds the message of a commit in %s', (_, text, message, summary) => {
  expect(readCommitMessage(text, 'the task\nin detail')).toEqual({ message, summary });
});
