import { basename } from 'node:path';
import { appliesToSession, readDecision } from '../../tasks/calls/decision-validity.ts';
import { createCallTitle, toSessionId } from '../../tasks/calls/describe-call.ts';
import { ALLOWED_FOR } from '../../../contract/agent/agent-call.ts';
import type { JsonObject } from '../../../contract/json.ts';
import { redactReason } from '../../../judge/grounds.ts';
import { omitUndefined } from '../../../values/omit-undefined.ts';
import { toValidTitle } from '../../../contract/text.ts';
import type { RuleDecision } from '../../coding-judge/hook/decide.ts';
import type { HookCall } from '../../coding-judge/hook/message.ts';
import { findProjectFolder } from '../../coding-judge/local-context.ts';
import type { CallQuestion } from '../../../policy/call/call-state.ts';
import { redactSecrets } from '../../../values/secrets.ts';
import type { Entrance } from '../call.ts';
import { placeBudgets, type Ruling } from '../ruling.ts';

/** The decision about a hook's call, with the state of the rules that made it. */
export type HookDecision = RuleDecision &
  Pick<Ruling, 'source' | 'isFaulty' | 'hookTerms' | 'sources' | 'isVisitor'> & {
    /** The folder of the project whose line has decided, if that is not the project of the session. */
    readonly otherProject?: string | undefined;
  };

/**
 * Returns the entrance of a coding agent's hook, in a session or in a task. `judge` returns the decision by the
 * current rules; without it, the first one stays.
 */
export function createHookEntrance(
  call: HookCall,
  first: HookDecision,
  question: Partial<CallQuestion>,
  judge: () => Promise<HookDecision> = async () => first,
): Entrance {
  const sessionId = toSessionId(call);
  return {
    judge: async () => toHookRuling(await judge()),
    describe: () => ({
      sessionId,
      folder: first.otherProject ?? call.folder,
      target: { ...toPlace(call, question), client: call.client },
      question: {
        requester: `${call.client} ${call.session.slice(0, 8)}`.trim(),
        irreversible: first.isIrreversible === true,
        // With the session as its run, a rejection would last longer than a day.
        run: undefined,
        ...question,
        title: toValidTitle(createCallTitle(call)),
        editable: [ALLOWED_FOR],
        context: {
          repository: call.repository ?? basename(first.otherProject ?? findProjectFolder(call.folder)),
          ...question.context,
          ...(first.reason !== undefined && { reason: redactSecrets(first.reason) }),
        },
      },
    }),
    isDecidedFor(request) {
      const result = readDecision(request);
      return result === undefined || appliesToSession(result, sessionId);
    },
    isSessionApproval(request) {
      const result = readDecision(request);
      return result?.status === 'approved' && result.action.payload[ALLOWED_FOR] === sessionId;
    },
  };
}

/** Returns where a decision applies: in a folder, and for a task only in its run. */
export function toPlace({ folder }: HookCall, { run }: Partial<CallQuestion>): JsonObject {
  return { folder, ...omitUndefined({ run }) };
}

function toHookRuling(decision: HookDecision): Ruling {
  const { verdict, rule, line, lines, source, budget, hookTerms, sources, isVisitor, isFaulty = false } = decision;
  const { editable: _editable, ...terms } = decision.terms ?? {};
  return {
    // A hook passes a call with a budget on as one that asks, because only the server knows what is left.
    verdict: verdict === 'ask' && budget !== undefined ? 'allow' : verdict,
    rule,
    line,
    lines,
    source,
    ...redactReason(decision),
    terms,
    budget: placeBudgets(budget, source),
    hookTerms,
    sources,
    isVisitor,
    isFaulty,
  };
}
