import { expect, it } from 'vitest';
import { findProject } from '../../src/contract/approval/inbox-row.ts';
import { nameRun, nameSession, nameTool } from '../../src/policy/display-names.ts';
import { anInboxItem } from '../support/inbox-items.ts';

it.each([
  ['claude/3f2a1b9c-7d4e', '/srv/shop', 'Claude Code in shop'],
  ['mcp/mcp-7850dd9b27b9', '/srv/shop', 'MCP client in shop'],
  ['support/chat-2291', '', 'support in chat-2291'],
])('names the session %s in %j', (sessionId, folder, name) => {
  expect(nameSession({ sessionId, folder })).toBe(name);
});

it.each([
  ['its first line', 'Round the total\n\nSee the log.', 'Round the total'],
  ['the start of a long line', 'x'.repeat(300), `${'x'.repeat(99)}…`],
  ['its pipeline if the task is a template', 'Fix {{inputs.issue}}', 'fix-issue'],
])('names a task by %s', (_, objective, title) => {
  expect(nameRun('fix-issue', { objective, folder: '/srv/shop' }).title).toBe(title);
});

it.each([
  ['mcp__github__create_issue', 'github/create_issue'],
  ['mcp__a__b; rm x', 'mcp__a__b; rm x'],
])('names the tool %s', (tool, name) => {
  expect(nameTool(tool)).toBe(name);
});

it('leaves a credential out of the name of a task', () => {
  const token = `ghp_${'a1B2'.repeat(9)}`;

  expect(nameRun('rotate', { objective: `Replace ${token}`, folder: '' }).title).not.toContain(token);
});

it.each([
  ['git@github.com:kestrel/storefront.git', 'storefront'],
  ['/srv/git/origin.git', undefined],
  ['origin', undefined],
])('takes the remote %s for the project %s', (remote, project) => {
  const action = { kind: 'git_push', target: { remote }, payload: {} };

  expect(findProject(anInboxItem({ action, context: {} }))).toBe(project);
});

it.each(['repo', 'repository', 'remote'])("doesn't take the target field %s of another kind for a project", (field) => {
  const action = { kind: 'archive_repo', target: { [field]: 'kestrel/storefront' }, payload: {} };

  expect(findProject(anInboxItem({ action, context: {} }))).toBeUndefined();
});
