import { z } from 'zod';
import type { ProvenDecision } from '../../contract/approval/proof.ts';
import type { LedgerEntry, LedgerEntryType } from '../../contract/ledger.ts';
import type { SignatureCounts, UncheckedReason } from '../../contract/verification.ts';
import { parseTokenProof } from '../../policy/approval/token.ts';
import {
  followTrail,
  inheritTrail,
  isSignedFor,
  type ActionTrail,
  type TrailFault,
} from '../../policy/audit/action-trail.ts';
import { PlanLinks } from '../../policy/audit/plan-links.ts';
import { isContentErased, toShownEntry } from '../../policy/ledger-content.ts';
import { NO_REASON } from '../../policy/pause.ts';
import type { Lookup } from '../../policy/verify-ledger.ts';
import { asText } from '../../values/own-value.ts';
import { isRedacted } from '../../values/secrets.ts';
import { isValidProof } from './decision-proof.ts';

const IssuedToken = z.object({ token: z.string(), publicKey: z.string(), principal: z.string() });
type IssuedToken = z.infer<typeof IssuedToken>;

const ByToken = z.object({ provenBy: z.object({ kind: z.literal('token'), token: z.string() }) });

const Said = z.object({
  requestId: z.string(),
  decisionId: z.string(),
  verdict: z.string(),
  reason: z.string().optional(),
  group: z.string().optional(),
});
const SignedDecision = Said.extend({ by: z.string(), proof: z.string(), proven: Said.loose() });
type SignedDecision = z.infer<typeof SignedDecision>;

const ABOUT_ACTION: ReadonlySet<LedgerEntryType> = new Set([
  'draft.created',
  'approval.requested',
  'approval.edited',
  'approval.decision',
  'approval.ended',
  'effect.claimed',
]);

type Judgement = { readonly is: 'valid' | 'unsigned' | UncheckedReason } | { readonly error: string };

/**
 * Verifies the signatures of decisions with the public keys in the ledger, entry by entry. A signature must be its
 * approver's, and must be for the action that the request's entries show and that was then started. For an exact plan,
 * that means its ticked steps.
 */
export class LedgerProofs {
  readonly counts: SignatureCounts = { valid: 0, unsigned: 0, unchecked: {} };
  private readonly tokens: Lookup<IssuedToken>;
  private readonly trails: Lookup<ActionTrail>;
  /** The IDs of each request's decisions that count as valid. */
  private readonly signed: Lookup<readonly string[]>;
  private readonly planLinks: PlanLinks;

  constructor(createLookup: <Value>(name: string) => Lookup<Value> = () => new Map()) {
    this.tokens = createLookup('tokens');
    this.trails = createLookup('trails');
    this.signed = createLookup('signed');
    this.planLinks = new PlanLinks(createLookup);
  }

  get verified(): number {
    return this.counts.valid;
  }

  /** Takes the next entry, in either form. Returns an error if it has an invalid signature, or contradicts one. */
  checkEntry(given: LedgerEntry): string | undefined {
    if (given.type === 'token.issued') {
      const { data: token } = IssuedToken.safeParse(given.body);
      if (token !== undefined) this.tokens.set(token.token, token);
    }
    if (!ABOUT_ACTION.has(given.type)) return undefined;
    const entry = toShownEntry(given);
    const id = asText(entry.body[entry.type.startsWith('approval.') ? 'requestId' : 'draftId']) ?? '';
    const before = this.trails.get(id);
    const trail = this.findInheritedTrail(entry) ?? followTrail(before, entry);
    if (trail !== undefined) this.trails.set(id, trail);
    const error =
      (entry.type === 'approval.decision' ? this.checkDecision(id, entry, before) : undefined) ??
      this.planLinks.checkEntry(id, entry, before);
    return error ?? (trail?.fault === undefined ? undefined : this.applyFault(trail.approvedIn ?? id, trail.fault));
  }

  private findInheritedTrail(entry: LedgerEntry): ActionTrail | undefined {
    const approvedIn = entry.type === 'draft.created' ? asText(entry.body['approvedIn']) : undefined;
    // A plan's step is another action than its plan, and may get signatures of its own.
    if (approvedIn === undefined || entry.body['step'] !== undefined) return undefined;
    const approved = this.trails.get(approvedIn);
    return approved && inheritTrail(approved.approvedIn ?? approvedIn, approved, entry);
  }

  private checkDecision(id: string, entry: LedgerEntry, trail: ActionTrail | undefined): string | undefined {
    const judged = this.judgeDecision(entry, trail);
    if ('error' in judged) return judged.error;
    this.count(judged.is, 1);
    if (judged.is !== 'valid') return undefined;
    const [decisionId = '', earlier = []] = [asText(entry.body['decisionId']), this.signed.get(id)];
    if (earlier.includes(decisionId)) return `the signed decision ${decisionId} is recorded twice`;
    this.signed.set(id, [...earlier, decisionId]);
    return undefined;
  }

  /** A signature that was valid so far no longer is, if a later entry may be about another action. */
  private applyFault(id: string, fault: TrailFault): string | undefined {
    const { length } = this.signed.get(id) ?? [];
    if (length === 0) return undefined;
    if (fault === 'changed') return `the entry names another action than the one that was signed for request ${id}`;
    this.count('valid', -length);
    this.count(fault, length);
    this.signed.set(id, []);
    return undefined;
  }

  private judgeDecision(entry: LedgerEntry, trail: ActionTrail | undefined): Judgement {
    const { body } = entry;
    const named = ByToken.safeParse(body).data?.provenBy.token;
    if (named === undefined && body['proof'] === undefined) return { is: 'unsigned' };
    if (isContentErased(entry)) return { is: 'erased' };
    const name = `decision ${asText(body['decisionId'])}`;
    const { data: decision } = SignedDecision.safeParse(body);
    if (decision === undefined) {
      // The first release recorded no proofs, public keys or arrival times.
      const isOld =
        body['proof'] === undefined && body['at'] === undefined && this.tokens.get(named ?? '') === undefined;
      return isOld ? { is: 'earlier_version' } : { error: `${name} was made with a token, but its proof is missing` };
    }

    const proven = decision.proven as unknown as ProvenDecision;
    const proof = parseTokenProof(decision.proof);
    const token = proof && this.tokens.get(proof.token);
    // The ledger contains redacted text, but the original was signed.
    const failUnlessRedacted = (error: string): Judgement =>
      isRedacted([decision, token]) ? { is: 'redacted' } : { error };
    const isForged = token !== undefined && proof !== undefined && !isValidProof(proof, proven, token.publicKey);
    if (proof === undefined || isForged || (token !== undefined && token.principal !== decision.by))
      return failUnlessRedacted(`the proof of ${name} was not made by ${decision.by}`);
    if (!saysTheSame(decision)) return failUnlessRedacted(`${name} differs from what ${decision.by} signed`);

    if (trail?.fault !== undefined && trail.fault !== 'changed') return { is: trail.fault };
    if (trail === undefined || trail.fault === 'changed' || !isSignedFor(trail, proven))
      return failUnlessRedacted(`${decision.by} signed ${name} for another action than the one that the ledger shows`);
    return { is: token === undefined ? 'no_key' : 'valid' };
  }

  private count(kind: Extract<Judgement, { is: string }>['is'], number: number): void {
    const { counts } = this;
    if (kind === 'valid' || kind === 'unsigned') counts[kind] += number;
    else counts.unchecked[kind] = (counts.unchecked[kind] ?? 0) + number;
  }
}

/** Mandate fills in the group of an approver who has only one, and the reason of a signalled rejection. */
function saysTheSame({ proven, ...recorded }: SignedDecision): boolean {
  const isFilledIn = recorded.reason === NO_REASON && !/\S/.test(proven.reason ?? '');
  return (
    (['requestId', 'decisionId', 'verdict'] as const).every((name) => proven[name] === recorded[name]) &&
    (proven.reason === recorded.reason || isFilledIn) &&
    (proven.group === undefined || proven.group === recorded.group)
  );
}
