import { newId } from '../../src/lib/new-id.ts';
import type {
  GrantedStandingApproval,
  StandingApproval,
  StandingApprovalScope,
} from '../../src/contract/standing-approval.ts';
import { createEmptyChanges } from '../../src/policy/approval/request-state.ts';
import type { Store } from '../../src/store/open.ts';

/** Allows agent-1 to post to the hooks of example.com ten times within an hour. */
export function aMandate(
  overrides: Partial<StandingApproval> = {},
  scope: Partial<StandingApprovalScope> = {},
): StandingApproval {
  return {
    id: newId(),
    scope: {
      kinds: ['webhook'],
      targets: [{ url: 'https://example.com/hooks/*' }],
      agents: ['agent-1'],
      maxAmounts: {},
      ...scope,
    },
    maxUses: 10,
    expiresAt: new Date(Date.now() + 3_600_000).toISOString(),
    reason: 'the same note every Monday',
    ...overrides,
  };
}

/** The same, granted by ana. */
export function granted(mandate: StandingApproval): GrantedStandingApproval {
  return { ...mandate, requestId: mandate.id, grantedBy: ['ana'], grantedAt: '2026-01-31T12:00:00.000Z' };
}

/** Stores a standing approval as if its request had been approved. */
export async function grantIn(
  { requests }: Pick<Store, 'requests'>,
  mandate: StandingApproval,
): Promise<StandingApproval> {
  const { id } = mandate;
  const state = { requestId: id, workflowId: `approval/${id}`, createdAtMs: 0 };
  const happened = { ...createEmptyChanges(), standingApprovals: [granted(mandate)] };
  await requests.upsertRequest({ id, call: id, execution: id, given: '', nowMs: 0 }, (existing) => ({
    state: existing?.state ?? state,
    changes: happened,
    createCallerAnswer: () => null,
  }));
  return mandate;
}

/** Withdraws a standing approval like `mandate standing withdraw`. Afterwards no action can use it. */
export async function withdraw({ standingApprovals }: Pick<Store, 'standingApprovals'>, id: string): Promise<void> {
  const time = new Date().toISOString();
  await standingApprovals.withdraw({ id, by: 'olga', reason: 'enough', time });
}
