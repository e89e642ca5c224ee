import { join } from 'node:path';
import { gitBytes } from '../../git/git.ts';
import type { HookDecision } from '../../integrations/calls/entrances/hook.ts';
import { placeBudgets } from '../../integrations/calls/ruling.ts';
import { readsBranch } from '../../judge/conditions.ts';
import {
  decideInProjects,
  listSources,
  type ProjectsDecision,
} from '../../integrations/project-rules/decide-in-projects.ts';
import { loadHookRules } from '../../integrations/project-rules/hook-rules.ts';
import type { Env } from '../../files/client-places.ts';
import type { AskGit, Context } from '../../judge/context.ts';
import type { ClientToolCall } from '../../judge/tool-names.ts';
import { explainFaults, type HookRules } from '../../integrations/coding-judge/hook/faults.ts';
import { HOOK_FOLDER } from '../../files/hook/folder.ts';
import type { HookCall } from '../../integrations/coding-judge/hook/message.ts';
import { addMoves } from '../../integrations/coding-judge/hook/moves.ts';
import { describeInvalidRules } from '../../integrations/coding-judge/hook/warning.ts';
import { logCall, logWait, STARTS_NOW } from '../../integrations/coding-judge/session/log-call.ts';
import { createLocalContext, MAX_GIT_MS } from '../../integrations/coding-judge/local-context.ts';
import { explainAllFaults, type ProjectSource } from '../../integrations/coding-judge/projects/other-projects.ts';
import type { LoadedRules, RuleSet } from '../../judge/loaded-rules.ts';
import { readsTime } from '../../integrations/coding-judge/rule-set.ts';
import type { AgentCallSettings } from '../routes.ts';

// The limit that Node sets for the hook's own calls of git.
const MAX_GIT_BYTES = 1_024 * 1_024;

export interface JudgedCall {
  readonly decision: HookDecision;
  readonly rules: RuleSet;
  /** What the agent reads about the mistakes in the rules file. */
  readonly faults?: string | undefined;
  /** What the user sees about them. A hook on another machine adds its own. */
  readonly warning?: string | undefined;
  /** Whether another project than that of the session asks about the call or denies it. */
  readonly isRestrictedElsewhere?: boolean;
  /** Returns the decision by the rules as they are then, for a call that waits. */
  readonly judgeAgain: () => Promise<HookDecision>;
}

/** Judges a call by the current rules, and later again if they have changed or read the time or the branch. */
export async function followRules(
  load: () => HookRules | Promise<HookRules>,
  judge: (loaded: LoadedRules) => HookDecision | Promise<HookDecision>,
): Promise<JudgedCall> {
  let loaded = await load();
  const decide = async (): Promise<HookDecision> => ({
    ...(await judge(loaded)),
    isFaulty: loaded.faults !== undefined,
  });
  let decision = await decide();
  const judgeAgain = async (): Promise<HookDecision> => {
    const before = loaded;
    loaded = await load();
    if (mayJudgeDifferently(before, loaded)) decision = await decide();
    return decision;
  };
  return { decision, rules: loaded.rules, faults: explainFaults(loaded), judgeAgain };
}

function mayJudgeDifferently(before: HookRules, now: HookRules): boolean {
  const isChanged = now.version !== before.version || now.faults !== before.faults || now.goneFile !== before.goneFile;
  return isChanged || readsTime(now.rules) || now.rules.lines.some(readsBranch);
}

/** Judges a call by the rules of its session's project, and of each other one in which it acts. */
export async function judgeCallInProject(
  call: HookCall,
  { dataFolder, env = {} }: Pick<AgentCallSettings, 'dataFolder' | 'env'>,
  variables: Env = {},
): Promise<JudgedCall> {
  const local = addMoves(createLocalContext(call.folder, true), variables, { MANDATE_DATA: dataFolder });
  const session =
    dataFolder === undefined
      ? STARTS_NOW
      : await logCall(call, local, join(dataFolder, HOOK_FOLDER), (folder, args) =>
          runGit(folder, args, env, MAX_GIT_MS),
        );
  const decide = (branch: string | undefined): Promise<ProjectsDecision> =>
    decideWithGit(env, (askGit) =>
      decideInProjects(call, { ...local, session, branch, askGit }, { dataFolder, isVisitor: call.isVisitor }),
    );
  let judged = await decide(local.branch);
  if (dataFolder !== undefined) logWait(call, judged.decision, join(dataFolder, HOOK_FOLDER));
  const judgeAgain = async (): Promise<HookDecision> => {
    const isOutdated = ({ folder, loaded }: ProjectSource): boolean =>
      mayJudgeDifferently(loaded, loadHookRules(folder, dataFolder));
    // Someone may have switched branches while the call waited.
    if (listSources(judged).some(isOutdated)) judged = await decide(local.findRepository?.(local.project)?.branch);
    return toHookDecision(judged);
  };
  return {
    decision: toHookDecision(judged),
    rules: judged.source.loaded.rules,
    faults: explainAllFaults(judged.own?.loaded, judged.others),
    warning: describeInvalidRules(listSources(judged)),
    isRestrictedElsewhere: judged.restricting.some((each) => each !== undefined),
    judgeAgain,
  };
}

/** Judges the first call of a new session, and records nothing. `load` returns the rules of a project. */
export async function judgeTrialCall(
  call: ClientToolCall,
  place: Context,
  { dataFolder, env = {} }: Pick<AgentCallSettings, 'dataFolder' | 'env'>,
  load: (project: string) => HookRules,
): Promise<HookDecision> {
  const context = { ...addMoves(place, {}, { MANDATE_DATA: dataFolder }), session: STARTS_NOW };
  return toHookDecision(
    await decideWithGit(env, (askGit) => decideInProjects(call, { ...context, askGit }, { dataFolder, load })),
  );
}

function toHookDecision(judged: ProjectsDecision): HookDecision {
  const { decision, source, decidedBy, own, others } = judged;
  // The budgets of other projects name their folder, so the rest belong to the session's.
  const budget = decision.budget && placeBudgets(decision.budget, own);
  return {
    ...decision,
    ...(budget && { budget }),
    source,
    isFaulty: listSources(judged).some(({ loaded }) => loaded.faults !== undefined),
    sources: own === undefined || others.length > 0 ? listSources(judged) : undefined,
    isVisitor: own === undefined || undefined,
    otherProject: decidedBy?.folder,
  };
}

/** Other sessions must not wait for git, so it answers in the background, and the call is then judged again. */
async function decideWithGit(env: Env, decide: (askGit: AskGit) => ProjectsDecision): Promise<ProjectsDecision> {
  const answers = new Map<string, string | undefined>();
  const open = new Map<string, Parameters<AskGit>>();
  const askGit: AskGit = (folder, args) => {
    const key = [folder, ...args].join('\0');
    if (!answers.has(key)) open.set(key, [folder, args]);
    return answers.get(key);
  };
  const deadline = Date.now() + MAX_GIT_MS;
  for (;;) {
    const decision = decide(askGit);
    if (open.size === 0 || Date.now() >= deadline) return decision;
    for (const [key, [folder, args]] of open) answers.set(key, await runGit(folder, args, env, deadline - Date.now()));
    open.clear();
  }
}

async function runGit(cwd: string, args: readonly string[], env: Env, timeout: number): Promise<string | undefined> {
  if (timeout <= 0) return undefined;
  try {
    const call = { cwd, env, asUser: true, maxBytes: MAX_GIT_BYTES, signal: AbortSignal.timeout(timeout) };
    return (await gitBytes(args, call)).toString();
  } catch {
    return undefined;
  }
}
