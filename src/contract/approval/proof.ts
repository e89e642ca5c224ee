import type { IncomingDecision } from './decision.ts';
import type { Edits, Refusal, Verdict } from './terms.ts';

/** How the author of a decision was verified. */
export type ProvenBy =
  /** Temporal's access control for the namespace, if the operator configured it as sufficient. */
  | { readonly kind: 'namespace' }
  /** A personal token, by id. */
  | { readonly kind: 'token'; readonly token: string }
  /** A reply to a message that Mandate sent, by that message's id. */
  | { readonly kind: 'mail'; readonly messageId: string }
  /** An answer over another channel, such as a button in Slack, by the account in that channel. */
  | { readonly kind: 'channel'; readonly channel: string; readonly account: string; readonly messageId: string };

/** A decision whose author must be verified. Times are ISO 8601 in UTC. */
export interface VerifyInput {
  readonly requestId: string;
  readonly createdAt: string;
  /** When the workflow received the decision. */
  readonly arrivedAt: string;
  readonly decision: IncomingDecision;
}

/** The verified author, or the reason why verification failed. */
export type AuthorVerification = (
  | {
      readonly ok: true;
      readonly by: string;
      readonly provenBy: ProvenBy;
      readonly decisionId?: string;
      /** The digest that the person saw, if the channel knows it more reliably than the message. */
      readonly digest?: string;
      /** The possible duplicates that the person was warned of, if the channel knows them. */
      readonly despite?: string[];
      /** When a trusted gateway received the decision. */
      readonly attestedAt?: string;
    }
  | {
      readonly ok: false;
      readonly outcome: Extract<Refusal, 'NotAnApprover' | 'SelfApproval' | 'Invalid'>;
      readonly message: string;
    }
) & {
  /** Set if the proof is valid for exactly this decision. It is then used up, even if the decision is refused. */
  readonly genuine?: true;
};

/** Content of a proof that gives access to the API. */
export interface ProvenAccess {
  readonly to: 'api';
}

/** Content of a proof for a request that starts a workflow. */
export interface ProvenRequest {
  readonly order: 'request';
  readonly workflowId: string;
  /** Digest of the workflow's input. */
  readonly digest: string;
}

/** Content of a proof for a decision, besides the token and the time. */
export interface ProvenDecision {
  readonly requestId: string;
  readonly decisionId: string;
  readonly verdict: Verdict;
  readonly digest: string;
  readonly reason?: string;
  readonly group?: string;
  readonly edits?: Edits;
  readonly despite?: string[];
}
