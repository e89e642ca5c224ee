import type { InboxRow } from '../contract/approval/inbox-row.ts';
import type { KnownAccount } from '../contract/rules.ts';
import { explainUnableApprover } from '../rules/lint/lint-approvers.ts';
import type { Needs } from '../policy/approval/quorum.ts';

export interface UndecidableRequest extends Pick<InboxRow, 'requestId' | 'title'> {
  /** Why, and the command that fixes it. */
  readonly cause: string;
}

const TOO_FEW =
  'too few of its approvers are left; add people to its group with: mandate people change ID --group NAME';

/** Returns the open requests that need more approvals than existing, active people can give. */
export function listUndecidable(rows: readonly InboxRow[], accounts: readonly KnownAccount[]): UndecidableRequest[] {
  const active = new Set(accounts.flatMap(({ id, state }) => (state === 'active' ? [id] : [])));
  return rows.flatMap(({ requestId, title, summary = title, approvers, barred, votes, needs }) => {
    const undecided = approvers.filter((id) => !barred.includes(id) && !votes.some(({ by }) => by === id));
    const { sets = [], approvals: missing } = needs as Needs;
    const short = [...sets, { approvals: missing, from: undecided }].find(
      ({ approvals, from }) => from.filter((id) => active.has(id)).length < approvals,
    );
    if (short === undefined) return [];
    const [cause = TOO_FEW] = short.from.flatMap((id) => explainUnableApprover(id, accounts) ?? []);
    return [{ requestId, title: summary, cause }];
  });
}
