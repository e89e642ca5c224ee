import type { Insertable, Updateable } from 'kysely';
import { canonicalize } from '../../contract/canonical.ts';
import type { SignedDraft } from '../../contract/dispatch/draft.ts';
import { tryParseJson, type JsonObject } from '../../contract/json.ts';
import { omitNull, replaceNullCharacters } from '../database/rows.ts';
import type { Tables } from '../database/tables.ts';

/** The permission to execute a draft. A draft has at most one claim, ever. */
export interface Claim extends Omit<ClaimRequest, 'provider' | 'signed'> {
  readonly signed: SignedDraft | undefined;
  readonly settlement: Settlement | null;
}

export interface ClaimRequest {
  readonly draftId: string;
  /** The digest of the action. */
  readonly digest: string;
  readonly kind: string;
  /** The provider of the action if its kind has several. Not stored. */
  readonly provider?: string | undefined;
  readonly run: string;
  readonly agent: string;
  /** The process that executes the draft. */
  readonly worker: string;
  readonly time: string;
  /** The latest end of the attempt. */
  readonly dueAt: string;
  /** The signed draft, which a lookup needs to find its outcome. */
  readonly signed: SignedDraft;
}

export interface Settlement {
  readonly outcome: 'completed' | 'completed_with_error';
  readonly receipt?: JsonObject | undefined;
  readonly error?: string | undefined;
  readonly by: string;
  readonly time: string;
}

export function toClaimRow({
  provider: _provider,
  time,
  signed,
  ...claim
}: ClaimRequest): Insertable<Tables['effect_claims']> {
  const { draft, signature } = signed;
  return { ...claim, claimedAt: time, draft: canonicalize(draft), signature };
}

export function toSettlementColumns({
  outcome,
  receipt,
  error,
  by,
  time,
}: Settlement): Updateable<Tables['effect_claims']> {
  return {
    outcome,
    receipt: receipt === undefined ? null : canonicalize(receipt),
    error: replaceNullCharacters(error),
    settledBy: by,
    settledAt: time,
  };
}

export function toClaim(row: Tables['effect_claims']): Claim {
  const { claimedAt, draft, signature, outcome, receipt, error, settledBy, settledAt, ...claim } = row;
  // The signature is verified before use, which also detects a changed row.
  const read = tryParseJson(draft) as SignedDraft['draft'] | undefined;
  const settlement = settledAt === null ? null : omitNull({ outcome, error, by: settledBy, time: settledAt });
  return {
    ...claim,
    time: claimedAt,
    signed: read && { draft: read, signature },
    settlement:
      settlement && ({ ...settlement, ...(receipt !== null && { receipt: JSON.parse(receipt) }) } as Settlement),
  };
}
