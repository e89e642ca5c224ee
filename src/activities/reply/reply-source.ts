import type { DecisionAnswer } from '../../contract/approval/request.ts';
import type { AnswerToSender, ReplyRefusal } from '../../contract/reply.ts';
import type { MailDecision } from '../../store/notification/mails.ts';

/** What an approver's answer is: a stored decision, or the reason why it is not one. */
export type ReplyJudgement = {
  /** The run whose ledger records it. */
  readonly run: string;
} & (
  | ({ readonly kind: 'decision' } & MailDecision)
  | {
      readonly kind: 'refused';
      readonly why: ReplyRefusal;
      readonly requestId: string | null;
      readonly messageId: string | null;
      /** The sender that the answer names, or null if it does not name exactly one. */
      readonly from: string | null;
    }
);

/** Mail, or the buttons of other channels: each authenticates its answers and replies in its own way. */
export interface ReplySource {
  judge(
    input: unknown,
    now: string,
  ): Promise<{
    readonly via: string;
    readonly judged: ReplyJudgement;
    /** Returns the reply to the sender, if there is one. `answer` is that of the request to a decision. */
    readonly replyTo: (
      answer: DecisionAnswer | undefined,
    ) => Promise<AnswerToSender | undefined> | AnswerToSender | undefined;
  }>;
  send(reply: AnswerToSender): Promise<void>;
}
