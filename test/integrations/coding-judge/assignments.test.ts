import { expect, it } from 'vitest';
import { createExampleContext } from '../../../src/integrations/coding-judge/corpus.ts';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';

function findRule(command: string): string {
  return judgeCall({ tool: 'Bash', input: { command } }, createExampleContext({})).rule;
}

it.each([
  'find ~/Documents -type f | while IFS= read -r f; do rm "$f"; done',
  `find ~/Documents -print0 | while IFS= read -r -d '' f; do rm "$f"; done`,
  `while IFS= read -rd '' f; do rm "$f"; done < <(find ~/Documents -print0)`,
  'echo "old,$HOME/Documents" | while IFS=, read -r age folder; do rm -r "$folder"; done',
  'CDPATH= cd ~/Documents && rm -r taxes',
  'enter() { cd ~/Documents; }; QUIET=1 enter; rm -r taxes',
])('keeps the effect of a command that starts with an assignment: %s', (command) => {
  expect(findRule(command)).toBe('delete-outside-project');
});

it.each(['HUSKY=0 npm ci && git commit', 'DIR=/tmp/out; DIR=~/Documents ls; rm -r "$DIR"'])(
  'forgets the assignment after that command: %s',
  (command) => {
    expect(findRule(command)).toBe('');
  },
);

it.each([
  'while IFS=, read -r name folder; do rm -rf "$folder/cache"; done < packages.csv',
  'list-packages | while IFS=: read -r name folder; do rm -rf "$folder/cache"; done',
  'ls | while IFS=_ read -r name folder; do rm -rf "$folder/cache"; done',
])("doesn't assume that a field of unknown input is empty: %s", (command) => {
  expect(findRule(command)).toBe('');
});
