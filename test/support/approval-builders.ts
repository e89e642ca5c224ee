import type { z } from 'zod';
import type { Action } from '../../src/contract/action.ts';
import type { ApprovalTerms } from '../../src/contract/approval/terms.ts';
import { digestOf } from '../../src/contract/canonical.ts';
import { openApproval } from '../../src/policy/approval/opening.ts';
import type { ApprovalState } from '../../src/policy/approval/state.ts';

type Terms = z.input<typeof ApprovalTerms>;

export const COMMENT: Action = {
  kind: 'github_comment',
  target: { repo: 'example/site', issue: 12 },
  payload: { body: 'Ship it on Monday.' },
};

/** Terms for ana and ben to decide within an hour about an action of agent-7, requested by gus. */
export function aRequest(overrides: Partial<Terms> = {}): Terms {
  const action = overrides.action ?? COMMENT;
  return {
    requester: 'gus',
    actingAgent: 'agent-7',
    approvers: [{ id: 'ana' }, { id: 'ben' }],
    timeoutSeconds: 3600,
    action,
    digest: digestOf(action),
    ...overrides,
  };
}

/** The state of such a request, made at time 0. */
export function anApproval(overrides: Partial<Terms> = {}): ApprovalState {
  const opened = openApproval(aRequest(overrides), 0);
  if (!opened.ok) throw new Error(opened.message);
  return opened.state;
}
