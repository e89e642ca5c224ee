import { expect, it } from 'vitest';
import { statusText, type ShownStatus } from '../../src/cli/status-text.ts';

const now = new Date().toISOString();
const counts = { allowed: 1, denied: 0, asked: 0, approved: 0 };
const status: ShownStatus = {
  server: 'running',
  requests: [],
  sessions: [{ sessionId: 'claude/abc', client: 'claude', folder: '', startedAt: now, lastCallAt: now, ...counts }],
  runs: [],
  pauses: [],
  unknowns: 0,
  unusedApprovals: { count: 0, oldest: [] },
  outages: [],
  rules: { isShadow: false },
  agents: [],
  clients: [],
};

it('calls no agent working while Mandate is not running', () => {
  expect(statusText(status)).toMatch(/^working +claude/m);
  expect(statusText({ ...status, server: 'stopped' })).toMatch(/^last seen +claude/m);
  expect(statusText({ ...status, server: 'stopped' })).not.toContain('working');
});

it("doesn't claim that Codex runs a hook that is only installed", () => {
  const withHook = (client: string): string => statusText({ ...status, clients: [{ client, hasHook: true }] });

  expect(withHook('codex')).toMatch(/^hooks +installed for Codex.*\n.*unless you've trusted the hook/m);
  expect(withHook('claude')).not.toContain('trusted');
});

it("lists a run that waits with what it waits for, and doesn't call it working", () => {
  const run = { runId: 'r1', pipeline: 'offboard', status: 'running', startedAt: now, stages: [] } as const;
  const waiting = { ...run, runId: 'r2', waits: [{ cause: 'decision', people: ['fay'] }] } as const;

  const text = statusText({ ...status, sessions: [], runs: [run, waiting] });

  expect(text).toMatch(/^working +run r1 of offboard\nwaiting +run r2 of offboard: Waiting for a decision from fay$/m);
});

it('puts an invalid rules file and errors last', () => {
  const rules = { file: 'rules.yaml', isShadow: false, faults: 'a typo' };

  expect(statusText({ ...status, rules, error: 'Down' })).toMatch(/\nproblem +rules\.yaml is invalid.*\nerror +Down$/);
});

it('counts unused approvals, with the remedy and the cause of the oldest', () => {
  const call = { actionId: 'a1', agent: 'shop', title: 'refund 90', since: now, expiresAt: now, isAsked: true };
  const oldest = [{ ...call, isLater: true, error: 'There is no tool "refund".' }];

  const text = statusText({ ...status, unusedApprovals: { count: 3, oldest } });

  expect(text).toMatch(/^unused approvals +3 approved calls .*runApproved/m);
  expect(text).toMatch(/refund 90: mandate show a1\n +shop, .*There is no tool "refund"\.\n +2 more$/m);
  expect(statusText(status)).not.toContain('unused');
});

it("only leads to hooks once they've been set up on this machine", () => {
  expect(statusText(status)).not.toContain('mandate init');
  expect(statusText(status, new Map(), { hasHookFiles: true })).toMatch(/^hooks +none active/m);
});
