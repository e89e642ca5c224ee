import { askAboutCall } from '../../activities/agent/calls/ask-people.ts';
import type { AskingDeps } from '../../activities/agent/calls/ask-people.ts';
import type { Mandate } from '../../client.ts';
import type { Decision } from '../../judge/hook/decide.ts';
import { NO_OBJECTION, formatRefusalAnswer } from '../../judge/hook/message.ts';
import type { HookCall } from '../../judge/hook/message.ts';
import type { RuleSet } from '../../judge/rule-set.ts';

export interface AskingOptions {
  readonly mandate: Pick<Mandate, 'ask'>;
  readonly store: AskingDeps['store'];
  /** The person who runs the agents. */
  readonly user?: string | undefined;
}

// Clients end a hook after 15 minutes.
const LONGEST_WAIT_SECONDS = 14 * 60;

/** Asks the approvers of the rules file about a call, and returns the answer for its hook. */
export async function answerAskingCall(
  call: HookCall,
  decision: Decision,
  rules: RuleSet,
  { mandate, store, user }: AskingOptions,
  signal: AbortSignal,
): Promise<string> {
  const approvers = (rules.approvers ?? (user === undefined ? [] : [user])).map((id) => ({ id }));
  if (approvers.length === 0) {
    return formatRefusalAnswer(
      call.client,
      `A person must approve this call (rule ${decision.rule}), but mandate.rules.yaml names no approvers. Ask the person who runs you to add approvers to the file.`,
    );
  }
  const terms = { approvers, waitSeconds: Math.min(rules.waitSeconds, LONGEST_WAIT_SECONDS) };
  const ask: AskingDeps['ask'] = (request, options) => mandate.ask(request, options);
  const answer = await askAboutCall(call, decision, terms, { ask, store }, signal);
  return answer.verdict === 'allow' ? NO_OBJECTION : formatRefusalAnswer(call.client, answer.reason);
}
