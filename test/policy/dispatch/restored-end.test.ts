import { expect, it } from 'vitest';
import { DispatchInput } from '../../../src/contract/dispatch/dispatch.ts';
import { createEmptyChanges } from '../../../src/policy/approval/request-state.ts';
import { DraftLifecycle } from '../../../src/policy/dispatch/draft-lifecycle.ts';
import { restoreDraftEnd, restoreDraftStart } from '../../../src/policy/dispatch/draft-restore.ts';
import { createDraft, toDispatchOutcome } from '../../../src/policy/dispatch/draft-state.ts';
import { isAllowed } from '../../../src/policy/request-row.ts';

const draftId = 'a'.repeat(24);
const action = { kind: 'webhook', target: { url: 'https://example.com' }, payload: {} };
const request = DispatchInput.parse({
  draftId,
  action,
  agent: 'packer',
  run: 'one',
  requester: 'gus',
  approval: 'none',
});

it.each([
  ['ran without an approval', 'completed', false, true],
  ['ran with an approval', 'completed', true, false],
  ['was refused', 'rejected', false, false],
] as const)('tells the report whether a restored action that %s was allowed', (_name, status, wasAsked, expected) => {
  const restored = new DraftLifecycle(createDraft(request, 0), createEmptyChanges());

  restoreDraftEnd(restored, toDispatchOutcome({ ...restored.draft, status }, wasAsked));

  expect(isAllowed({ requestId: draftId, workflowId: '', createdAtMs: 0, draft: restored.draft })).toBe(expected);
});

it("restores the digest of an edited action that has started, by which Temporal's activity is found", () => {
  const restored = new DraftLifecycle(createDraft(request, 0), createEmptyChanges());
  const digests = [...restored.draft.digests, 'sha256:edited'];

  restoreDraftStart(
    restored,
    toDispatchOutcome({ ...restored.draft, status: 'executing', digests }, true),
    'Restored.',
    0,
  );

  expect(restored.draft).toMatchObject({ status: 'needs_reconciliation', digests });
});
