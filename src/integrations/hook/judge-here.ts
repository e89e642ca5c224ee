import { dirname } from 'node:path';
import type { Authorship } from '../../judge/context.ts';
import { explainDenial, type RuleDecision } from '../coding-judge/hook/decide.ts';
import { explainFaults } from '../coding-judge/hook/faults.ts';
import { decideJointly, type FurtherRules, type JointDecision } from '../coding-judge/hook/further-rules.ts';
import {
  canModelReceiveContext,
  formatKeepWorkingAnswer,
  formatNoObjectionAnswer,
  NO_OBJECTION,
  type HookCall,
  type HookEvent,
} from '../coding-judge/hook/message.ts';
import { addWarning, describeInvalidRules } from '../coding-judge/hook/warning.ts';
import { addMoves } from '../coding-judge/hook/moves.ts';
import { logCall, logWait } from '../coding-judge/session/log-call.ts';
import { createLocalContext, findProjectFolder, MAX_GIT_MS, runGit } from '../coding-judge/local-context.ts';
import {
  explainAllFaults,
  NO_RULES,
  surveyCall,
  type ProjectRules,
  type ProjectSource,
} from '../coding-judge/projects/other-projects.ts';
import type { RuleSet } from '../../judge/loaded-rules.ts';
import { loadOtherRules, loadRulesThroughCache } from './cached-rules.ts';
import { takeUntold } from './told-faults.ts';

/** A call that the hook's own program has judged. */
interface JudgedHere {
  /** The project whose rules have decided: that of the session, or another one in which the call acts. */
  readonly project: string;
  readonly rules: RuleSet;
  /** Whether another project asks about the call or denies it. */
  readonly isRestrictedElsewhere: boolean;
  readonly decision: RuleDecision;
  /** The decision as the ledger records it, with the version and the project of the rules that it cites. */
  readonly cause: RuleDecision & { readonly source?: ProjectSource; readonly otherProject?: string | undefined };
  /** The further rules whose line the decision cites, if those of the session have not decided. */
  readonly decidedBy: FurtherRules | undefined;
  readonly session: Authorship;
  /** What the model reads if the call is denied. */
  readonly denial: string;
  /** Returns the answer for a call that may run. It tells each session once about mistakes in the rules file. */
  readonly answerAllowed: () => string;
  /** Adds the user's warning about invalid rules files to the final answer. */
  readonly withWarning: (answer: string) => string;
}

interface JudgeOptions {
  /** Set if the server of a team chooses the approvers. */
  readonly isTeam?: boolean;
  /** Rules whose restrictions hold too, such as those of the team's operator. */
  readonly further?: readonly FurtherRules[];
  /** Set if the call is judged once more, and so is in the log of its session already. */
  readonly session?: Authorship;
}

/** Judges a call by the rules of its session's project and of each other one in which it acts, without a server. */
export async function judgeHere(call: HookCall, hookFolder: string, options: JudgeOptions = {}): Promise<JudgedHere> {
  const { isTeam = false, further = [] } = options;
  const local = addMoves(createLocalContext(call.folder), process.env, { MANDATE_DATA: dirname(hookFolder) });
  const session =
    options.session ?? (await logCall(call, local, hookFolder, (folder, args) => runGit(folder, args, MAX_GIT_MS)));
  const context = { ...local, session };
  const { isVisitor } = call;
  const loaded: ProjectSource['loaded'] = isVisitor
    ? { rules: NO_RULES }
    : await loadRulesThroughCache(context.project, hookFolder);
  const { commands, projects } = surveyCall(call, context, { hookFolder, isVisitor });
  const others: ProjectRules[] = [];
  for (const { folder, restrict } of projects) others.push(restrict(await loadOtherRules(folder, hookFolder)));
  const decide = (own: RuleSet, ofProjects: readonly ProjectRules[]): JointDecision =>
    decideJointly(call, context, own, [...ofProjects, ...further], commands);
  const joint = isTeam ? decideForTeam(loaded.rules, others, decide) : decide(loaded.rules, others);
  const { decision, decidedBy } = joint;
  logWait(call, decision, hookFolder);
  const other = findDecidingProject(joint, others);
  const source = other ?? { folder: context.project, loaded };
  const faults = explainAllFaults(loaded, others);
  const warning = describeInvalidRules([{ folder: context.project, loaded }, ...others]);
  return {
    project: source.folder,
    rules: source.loaded.rules,
    isRestrictedElsewhere: joint.restricting.some((each) => each?.project !== undefined),
    decision,
    cause: isByTeam(joint) ? decision : { ...decision, source, otherProject: other?.folder },
    decidedBy,
    session,
    denial: explainDenial(decision, call, faults),
    withWarning: (answer) => addWarning(answer, warning, call, hookFolder),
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

/** Leaves the approvers of a file to the server. It takes those of only one file, so those of several become terms. */
function decideForTeam(
  own: RuleSet,
  others: readonly ProjectRules[],
  decide: (own: RuleSet, others: readonly ProjectRules[]) => JointDecision,
): JointDecision {
  const dropApprovers = ({ approvers: _approvers, ...rules }: RuleSet): RuleSet => rules;
  const withoutApprovers = others.map((each) => ({ ...each, rules: dropApprovers(each.rules) }));
  const joint = decide(dropApprovers(own), withoutApprovers);
  const files = joint.restricting.filter((each) => each === undefined || each.project !== undefined);
  return files.length > 1 && joint.decision.verdict === 'ask' ? decide(own, others) : joint;
}

function isByTeam({ decidedBy }: JointDecision): boolean {
  return decidedBy !== undefined && decidedBy.project === undefined;
}

/** Returns undefined for the project of the session. */
function findDecidingProject(joint: JointDecision, others: readonly ProjectRules[]): ProjectRules | undefined {
  // A line of the team leaves the approvers and the wait to the project that asks too.
  const deciding = isByTeam(joint) ? joint.restricting[0] : joint.decidedBy;
  return others.find(({ project }) => project === deciding?.project);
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
