import type { DispatchInput } from '../../contract/dispatch/dispatch.ts';
import type { Draft } from '../../contract/dispatch/draft.ts';
import type { ActionApproval } from '../../contract/run/pipeline.ts';
import { toActionError } from '../dispatch/action-error.ts';
import type { DraftState, PlanApproval } from '../dispatch/draft-state.ts';
import type { ActionRuling } from '../dispatch/ruling.ts';
import { REMOVED } from '../retention.ts';
import { emptyAction } from './action.ts';
import { emptyCall } from './call.ts';
import { eraseFields, type Erasure } from './fields.ts';

const REMOVED_ERROR = toActionError('other', REMOVED);

const DRAFT: Erasure<DraftState> = {
  request: (request) => ({ ...eraseFields(request, INPUT), title: REMOVED }),
  expiresAtMs: 'keep',
  status: 'keep',
  summary: 'drop',
  edited: emptyAction,
  adjustments: 'drop',
  digests: 'keep',
  approvedBy: 'keep',
  default: 'keep',
  mandate: 'keep',
  step: ({ planId, number }) => ({ planId, number, title: REMOVED }),
  isSetAside: 'keep',
  planApproval: (approval) => eraseFields(approval, PLAN_APPROVAL),
  outdatedRecheck: 'keep',
  notCoveredBy: 'keep',
  result: 'keep',
  receipt: () => ({}),
  error: () => REMOVED,
  errorCause: ({ code }) => ({ code }),
  isGivenBack: 'keep',
  hasErred: 'keep',
  attemptError: 'drop',
  deferred: (deferred) => ({ ...deferred, reason: REMOVED }),
  waits: 'keep',
  begunAtMs: 'keep',
  looks: 'keep',
  lookAtMs: 'keep',
  call: emptyCall,
  ruling: (ruling) => eraseFields(ruling, RULING),
  finalRuling: (ruling) => eraseFields(ruling, RULING),
  origin: 'keep',
  restoredFrom: 'keep',
  confirmedGapUntil: 'keep',
  isKeyConfirmed: 'keep',
  correction: (correction) => ({ ...correction, reason: REMOVED, receipt: {} }),
  key: 'keep',
  gists: 'keep',
  parsedDigest: 'keep',
  inputsDigest: 'keep',
  acceptedRepeats: 'keep',
  charges: 'drop',
  claimedAt: 'keep',
};

const INPUT: Erasure<DispatchInput> = {
  draftId: 'keep',
  action: emptyAction,
  agent: 'keep',
  run: 'keep',
  requester: 'keep',
  title: () => REMOVED,
  stage: 'keep',
  reason: 'drop',
  concern: 'drop',
  found: 'drop',
  confidence: 'keep',
  declared: 'keep',
  approval: (approval) => (typeof approval === 'string' ? approval : eraseFields(approval, APPROVAL)),
  ttlSeconds: 'keep',
  hasDefaultTtl: 'keep',
  timeoutSeconds: 'keep',
};

const APPROVAL: Erasure<ActionApproval> = {
  title: 'drop',
  approvers: 'keep',
  rule: 'keep',
  timeoutSeconds: 'keep',
  onTimeout: 'keep',
  escalation: 'keep',
  reminders: 'keep',
  channels: 'keep',
  priority: 'keep',
  risk: 'drop',
  editable: 'keep',
};

const PLAN_APPROVAL: Erasure<PlanApproval> = {
  by: 'keep',
  forRules: 'keep',
  expiresAtMs: 'keep',
  wasReversible: 'keep',
  terms: 'keep',
  despite: 'keep',
};

const RULING: Erasure<ActionRuling> = {
  verdict: 'keep',
  rule: 'keep',
  line: 'keep',
  lines: 'keep',
  rulesVersion: 'keep',
  rules: 'drop',
  contextDigest: 'drop',
  shownFacts: 'keep',
  converted: () => ({}),
};

export function emptyDraft(draft: DraftState): DraftState {
  // With their codes alone, a rejection and the error of a call would be explained without their reasons.
  const needsValues = draft.status === 'rejected' || (draft.call !== undefined && draft.error !== undefined);
  return { ...eraseFields(draft, DRAFT), ...(needsValues && REMOVED_ERROR) };
}

/** Empties the action in a claim. The digest of a pushed bundle stays, because it shows that a clone may be deleted. */
export function emptySignedDraft({ adjustments: _adjustments, ...draft }: Draft): Draft {
  const { bundle } = draft.payload;
  const isPush = draft.kind === 'git_push' && bundle !== undefined;
  return { ...draft, ...emptyAction(draft), ...(isPush && { payload: { bundle } }) };
}
