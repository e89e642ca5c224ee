import { expect, it } from 'vitest';
import { statusText, type ShownStatus } from '../../src/cli/status-text.ts';

it('calls no agent working while Mandate is not running', () => {
  const now = new Date().toISOString();
  const counts = { allowed: 1, denied: 0, asked: 0, approved: 0 };
  const status: Omit<ShownStatus, 'server'> = {
    requests: [],
    sessions: [{ sessionId: 'claude/abc', client: 'claude', folder: '', startedAt: now, lastCallAt: now, ...counts }],
    runs: [],
    pauses: [],
    unknowns: 0,
    outages: [],
    rules: { isShadow: false },
    agents: [],
    clients: [],
  };

  expect(statusText({ ...status, server: 'running' })).toMatch(/^working +claude/m);
  expect(statusText({ ...status, server: 'stopped' })).toMatch(/^last seen +claude/m);
  expect(statusText({ ...status, server: 'stopped' })).not.toContain('working');
});
