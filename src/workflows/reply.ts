import { isCancellation, log } from '@temporalio/workflow';
import type { ReplyOutcome } from '../contract/reply.ts';
import { answerSender, judgeReply } from './shared/activities.ts';
import { refuseCronRepeat } from './shared/cron.ts';

/** Reads the decision in a mail that answers a notification, and replies to its sender with the result. */
export async function reply(input: unknown): Promise<ReplyOutcome> {
  refuseCronRepeat();
  const { outcome, toSender } = await judgeReply(input);
  if (toSender === undefined) return outcome;
  try {
    await answerSender(toSender);
  } catch (error) {
    if (isCancellation(error)) throw error;
    log.warn('cannot answer the sender of a mail; the decision in the mail is kept', { error: String(error) });
  }
  return outcome;
}
