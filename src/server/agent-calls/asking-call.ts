import { basename } from 'node:path';
import { askAboutCall, type AskingDeps } from '../../integrations/calls/hook/ask-people.ts';
import { createCallTitle } from '../../integrations/tasks/calls/describe-call.ts';
import {
  APPROVAL_ANSWER,
  NO_OBJECTION,
  formatRefusalAnswer,
  type HookCall,
} from '../../integrations/coding-judge/hook/message.ts';
import { findProjectFolder } from '../../integrations/coding-judge/local-context.ts';
import { displayNameOfCodingAgent } from '../../policy/approval/agent-call-request.ts';
import { listDefaultApprovers, type DefaultApprovers } from '../../policy/approval/default-approvers.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { requestPath } from '../approval/request-summary.ts';
import type { Hook } from './hook.ts';
import type { JudgedCall } from './judge-call.ts';

export interface AskingOptions extends DefaultApprovers {
  readonly calls?: AskingDeps['calls'] | undefined;
  readonly store: AskingDeps['store'];
}

// Clients end a hook after 15 minutes.
const LONGEST_WAIT_SECONDS = 14 * 60;

/** Asks the approvers of the rules file about a call, and returns the answer for its hook. */
export async function answerAskingCall(
  call: HookCall,
  { decision, rules, judgeAgain }: JudgedCall,
  options: AskingOptions,
  hook: Hook,
): Promise<string> {
  const { calls, store } = options;
  if (calls === undefined) throw new Error('This server does not govern the calls of tools.');
  const approvers = listDefaultApprovers(options);
  const linkTo = (requestId: string): string => `${hook.pageUrl}${requestPath(requestId)}`;
  const onWaiting = (requestId: string): void => {
    const heading = `${displayNameOfCodingAgent(call.client)} is waiting for approval in ${call.repository ?? basename(decision.otherProject ?? findProjectFolder(call.folder))}`;
    hook.notify({
      heading: escapeControls(heading),
      call: escapeControls(createCallTitle(call)),
      link: linkTo(requestId),
    });
  };
  const waitSeconds = Math.min(rules.waitSeconds, LONGEST_WAIT_SECONDS);
  let isApproved = false;
  const terms = {
    approvers,
    waitSeconds,
    totalWaitSeconds: hook.totalWaitSeconds,
    onWaiting,
    onApproved: () => void (isApproved = true),
    judgeAgain,
    checkCaller: hook.checkCaller,
  };
  const answer = await askAboutCall(call, decision, terms, { calls, store }, hook.signal);
  if (answer.verdict === 'allow') return isApproved && hook.takesApproval === true ? APPROVAL_ANSWER : NO_OBJECTION;
  if (answer.verdict === 'waiting') hook.onStillWaiting?.();
  const link =
    answer.verdict === 'waiting' ? ` Tell the person who runs you to decide at ${linkTo(answer.requestId)}` : '';
  return formatRefusalAnswer(hook.client, `${answer.reason}${link}`);
}
