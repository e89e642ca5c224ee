import { dirname } from 'node:path';
import { explainDenial, type RuleDecision } from '../../judge/hook/decide.ts';
import { explainFaults } from '../../judge/hook/faults.ts';
import { decideJointly, type FurtherRules } from '../../judge/hook/further-rules.ts';
import {
  canModelReceiveContext,
  formatKeepWorkingAnswer,
  formatNoObjectionAnswer,
  NO_OBJECTION,
  type HookCall,
  type HookEvent,
} from '../../judge/hook/message.ts';
import { addMoves } from '../../judge/hook/moves.ts';
import { findSessionStart } from '../../judge/hook/session-start.ts';
import { createLocalContext, findProjectFolder, MAX_GIT_MS, runGit } from '../../judge/local-context.ts';
import type { RuleSet } from '../../judge/rule-set.ts';
import { loadRulesThroughCache } from './cached-rules.ts';
import { takeUntold } from './told-faults.ts';

/** A call that the hook's own program has judged. */
interface JudgedHere {
  readonly project: string;
  readonly rules: RuleSet;
  readonly decision: RuleDecision;
  /** The further rules whose line the decision cites, if those of the session have not decided. */
  readonly decidedBy: FurtherRules | undefined;
  /** What the model reads if the call is denied. */
  readonly denial: string;
  /** Returns the answer for a call that may run. It tells each session once about mistakes in the rules file. */
  readonly answerAllowed: () => string;
}

interface JudgeOptions {
  /** Set if the server of a team chooses the approvers. */
  readonly isTeam?: boolean;
  /** Rules whose restrictions hold too, such as those of the team's operator. */
  readonly further?: readonly FurtherRules[];
}

/** Judges a call by the rules of its project, without a server. */
export async function judgeHere(call: HookCall, hookFolder: string, options: JudgeOptions = {}): Promise<JudgedHere> {
  const { isTeam = false, further = [] } = options;
  const local = addMoves(createLocalContext(call.folder), process.env, { MANDATE_DATA: dirname(hookFolder) });
  const session = await findSessionStart(call, local, hookFolder, (folder, args) => runGit(folder, args, MAX_GIT_MS));
  const context = { ...local, session };
  const loaded = await loadRulesThroughCache(context.project, hookFolder);
  const { approvers: _approvers, ...withoutApprovers } = loaded.rules;
  const { decision, decidedBy } = decideJointly(call, context, isTeam ? withoutApprovers : loaded.rules, further);
  const faults = explainFaults(loaded);
  return {
    project: context.project,
    rules: loaded.rules,
    decision,
    decidedBy,
    denial: explainDenial(decision, call, faults),
    answerAllowed() {
      if (faults === undefined || call.session === '') return NO_OBJECTION;
      if (canModelReceiveContext(call.client))
        return takeUntold(hookFolder, call.session, faults) ? formatNoObjectionAnswer(faults) : NO_OBJECTION;
      // With this record, the hook's script starts the program at the end of the turn.
      takeUntold(hookFolder, '', '');
      return NO_OBJECTION;
    },
  };
}

/** Returns the answer to an event. It reaches the clients that show their model nothing beside an allowed call. */
export async function answerEventHere(
  { event, client, session, folder }: HookEvent,
  hookFolder: string,
): Promise<string> {
  if (event !== 'turn ended' || folder === undefined) return NO_OBJECTION;
  const faults = explainFaults(await loadRulesThroughCache(findProjectFolder(folder), hookFolder));
  return faults !== undefined && takeUntold(hookFolder, session, faults)
    ? formatKeepWorkingAnswer(client, faults)
    : NO_OBJECTION;
}
