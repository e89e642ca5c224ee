import { expect, it } from 'vitest';
import type { JsonObject } from '../../../src/contract/json.ts';
import { readFileEdit } from '../../../src/display/review/file-edit.ts';

const path = 'cart.ts';
const edit = { oldText: 'a', newText: 'b' };

it.each<[JsonObject, string, JsonObject]>([
  [
    { file_path: path, old_string: 'a\n', new_string: 'b\n', content: 'c' },
    '-a\n+b',
    { file_path: path, content: 'c' },
  ],
  [{ filePath: path, oldString: 'a\n', newString: 'a' }, '-a\n-\n+a', { filePath: path }],
  [{ path, content: 'a\nb\n' }, '+a\n+b', { path }],
  [{ path, edits: [edit, edit], dryRun: false }, '-a\n+b\n…\n-a\n+b', { path, dryRun: false }],
])('shows %j as a diff, and keeps the other arguments', (input, diff, others) => {
  expect(readFileEdit(input)).toEqual({ diff, others });
});

it.each<JsonObject>([
  { content: 'a' },
  { path, content: '' },
  { path, content: 'a', diff: 'b' },
  { path, edits: [{ ...edit, replaceAll: true }] },
  { path, edits: [edit, null] },
])('shows no diff for %j, which would hide something', (input) => {
  expect(readFileEdit(input)).toBeUndefined();
});
