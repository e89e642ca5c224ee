import { describe, expect, it } from 'vitest';
import type { InboxItem } from '../../../src/contract/approval/request.ts';
import { findRepeatScope } from '../../../src/policy/standing-approval/repeat-scope.ts';

const ACTION = { kind: 'github_comment', target: { repo: 'acme/site', issue: 7 }, payload: { body: 'Hello' } };

function allowed(overrides: Partial<InboxItem> = {}) {
  const item = {
    requestId: 'd1',
    workflowId: 'action/d1',
    action: ACTION,
    context: { agent: 'packer' },
    runId: 'run-1',
    needs: { approvals: 1 },
    votes: [],
  };
  return findRepeatScope({ ...item, ...overrides } as unknown as InboxItem);
}

describe('an approval may hold for the same again', () => {
  it('by this agent, to this target, in this run', () => {
    expect(allowed()).toEqual({
      kinds: ['github_comment'],
      targets: [{ repo: 'acme/site', issue: '7' }],
      agents: ['packer'],
      run: 'run-1',
      maxAmounts: {},
    });
  });

  it.each([
    ['an irreversible action', { action: { ...ACTION, kind: 'webhook', target: { url: 'https://example.com/' } } }],
    ['a restricted action', { context: { agent: 'packer', nonDelegable: ['legal_action'] } }],
    ['what another program asks in the name of an agent', { workflowId: 'approval/d1' }],
    ['what no agent wants', { context: {} }],
    ['a target that reads as a pattern', { action: { ...ACTION, target: { repo: 'acme/*', issue: 7 } } }],
    ['a target that no pattern can name', { action: { ...ACTION, target: { repo: ['acme/site'] } } }],
    ['what several people decide', { needs: { approvals: 2 } }],
    [
      'an action that several people approved',
      { votes: [{ by: 'ben', verdict: 'approve' as const, at: '2026-01-01T00:00:00.000Z' }] },
    ],
    ['a kind that Mandate does not carry out', { action: { ...ACTION, kind: 'refund' } }],
  ])('but never for %s', (_, overrides) => {
    expect(allowed(overrides)).toBeUndefined();
  });
});
