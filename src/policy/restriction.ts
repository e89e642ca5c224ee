import type { Gap } from '../contract/global-stop.ts';
import { ALL_AGENTS } from '../contract/rules.ts';
import { describeTarget, type PartTarget } from './pause.ts';
import { shortenVersion } from './rule-source.ts';

/** What a restriction is about. Of all changes to one subject, only the last one counts after a restore. */
export type RestrictionSubject =
  | { readonly kind: 'stop' }
  | { readonly kind: 'pause'; readonly target: PartTarget }
  | { readonly kind: 'runEnd'; readonly run: string; readonly as: 'revoked' | 'cancelled' }
  | { readonly kind: 'agent' | 'promotion'; readonly agent: string }
  | { readonly kind: 'agentInRun'; readonly agent: string; readonly run: string; readonly stage: string }
  | { readonly kind: 'correction'; readonly id: string; readonly run: string }
  | { readonly kind: 'rules'; readonly owner: string }
  | { readonly kind: 'standingApproval' | 'token'; readonly id: string }
  | { readonly kind: 'person' | 'keyHolder' | 'email'; readonly id: string }
  | { readonly kind: 'group'; readonly id: string; readonly group: string }
  | { readonly kind: 'account'; readonly id: string; readonly issuer: string; readonly account: string }
  | { readonly kind: 'address'; readonly id: string; readonly channel: string };

/** A change that takes a permission away, or that lifts such a change. */
export interface RecordedRestriction {
  readonly subject: RestrictionSubject;
  /** A restore lifts nothing. It only leaves out the earlier restrictions of this subject. */
  readonly isLifted?: boolean;
  /** Null for Mandate itself. */
  readonly by: string | null;
  readonly reason?: string | undefined;
  readonly time: string;
  /** Missing if the applied rules were removed, which may put a stricter file in force. */
  readonly rules?: { readonly file: string | null; readonly version: string; readonly text: string };
  /** Of the only address that the person still has. */
  readonly emailDigest?: string;
}

/** A restriction with its place among the changes of its subject. */
export interface RestrictionChange {
  /** A digest of the subject. */
  readonly key: string;
  /** Grows with each change of the subject, even if a clock goes back. */
  readonly changedAt: string;
  readonly restriction: RecordedRestriction;
}

export function describeRestriction({ subject, rules }: RecordedRestriction): string {
  switch (subject.kind) {
    case 'stop':
      return 'everything is stopped';
    case 'pause':
      return `pause of ${describeTarget(subject.target)}`;
    case 'runEnd':
      return `run ${subject.run} is ${subject.as}`;
    case 'agent':
      return `agent ${subject.agent} is revoked`;
    case 'promotion':
      return `the promotion of agent ${subject.agent} has ended`;
    case 'agentInRun':
      return `agent ${subject.agent} is revoked in run ${subject.run}`;
    case 'correction':
      return `action ${subject.id} did not happen`;
    case 'rules': {
      const what = rules === undefined ? 'no rules are' : `rules ${shortenVersion(rules.version)} are`;
      return `${what} applied for ${subject.owner === ALL_AGENTS ? 'all agents' : subject.owner}`;
    }
    case 'standingApproval':
      return `standing approval ${subject.id} is withdrawn`;
    case 'token':
      return `token or key ${subject.id} is revoked`;
    case 'person':
    case 'keyHolder':
      return `${subject.id} is disabled`;
    case 'email':
      return `the earlier e-mail address of ${subject.id} is removed`;
    case 'group':
      return `${subject.id} has left the group ${subject.group}`;
    case 'account':
      return `the account of ${subject.id} at ${subject.issuer} is unlinked`;
    case 'address':
      return `the earlier ${subject.channel} address of ${subject.id} is unlinked`;
  }
}

/** What Temporal shows about the restrictions of a lost database. */
export interface CopyEvidence {
  /** The database's last mark. It was written after all restrictions until then had their copies. */
  readonly markedAt: string | undefined;
  /** Since when Mandate has made copies. Earlier releases made none. */
  readonly copiedSince: string | undefined;
  /** The time of the first copy that cannot be read or verified. */
  readonly unverifiedAt: string | undefined;
}

/** Returns the moment from which restrictions may be missing after a restore. */
export function findUnknownSince(lost: Gap, gap: Gap | undefined, evidence: CopyEvidence): string {
  const { markedAt, copiedSince, unverifiedAt = lost.until } = evidence;
  // A mark after the loss is that of another process of the restored database.
  if (markedAt === undefined || markedAt > lost.until || copiedSince === undefined || copiedSince > lost.from)
    return lost.from;
  const [first = markedAt] = [markedAt, unverifiedAt, gap?.from ?? markedAt].toSorted();
  return first > lost.from ? first : lost.from;
}
