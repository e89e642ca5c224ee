import { join } from 'node:path';
import { gitBytes } from '../../git/git.ts';
import type { HookDecision } from '../../calls/entrances/hook.ts';
import { loadHookRules } from '../../rules/hook-rules.ts';
import type { Env } from '../../files/client-places.ts';
import type { AskGit, Context } from '../../judge/context.ts';
import { decideCall } from '../../judge/hook/decide.ts';
import { explainFaults, type HookRules } from '../../judge/hook/faults.ts';
import { HOOK_FOLDER } from '../../judge/hook/folder.ts';
import type { HookCall } from '../../judge/hook/message.ts';
import { addMoves } from '../../judge/hook/moves.ts';
import { findSessionStart, STARTS_NOW } from '../../judge/hook/session-start.ts';
import { createLocalContext, MAX_GIT_MS } from '../../judge/local-context.ts';
import { readsTime, type LoadedRules, type RuleSet } from '../../judge/rule-set.ts';
import type { AgentCallSettings } from '../routes.ts';

// The limit that Node sets for the hook's own calls of git.
const MAX_GIT_BYTES = 1_024 * 1_024;

export interface JudgedCall {
  readonly decision: HookDecision;
  readonly rules: RuleSet;
  /** What the agent reads about the mistakes in the rules file. */
  readonly faults?: string | undefined;
  /** Returns the decision by the rules as they are then, for a call that waits. */
  readonly judgeAgain: () => Promise<HookDecision>;
}

/** Judges a call by the current rules, and later again if they have changed or read the time. */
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
    const isChanged =
      loaded.version !== before.version || loaded.faults !== before.faults || loaded.goneFile !== before.goneFile;
    if (isChanged || readsTime(loaded.rules)) decision = await decide();
    return decision;
  };
  return { decision, rules: loaded.rules, faults: explainFaults(loaded), judgeAgain };
}

/** Judges a call by the rules of its project. */
export async function judgeCallInProject(
  call: HookCall,
  { dataFolder, env = {} }: Pick<AgentCallSettings, 'dataFolder' | 'env'>,
  variables: Env = {},
): Promise<JudgedCall> {
  const local = addMoves(createLocalContext(call.folder, true), variables, { MANDATE_DATA: dataFolder });
  const session =
    dataFolder === undefined
      ? STARTS_NOW
      : await findSessionStart(call, local, join(dataFolder, HOOK_FOLDER), (folder, args) =>
          runGit(folder, args, env, MAX_GIT_MS),
        );
  const context = { ...local, session };
  return followRules(
    () => loadHookRules(context.project, dataFolder),
    async (loaded) => ({
      ...(await decideWithGit(call, context, loaded.rules, env)),
      source: { loaded, folder: context.project },
    }),
  );
}

/** Other sessions must not wait for git, so it answers in the background, and the call is then judged again. */
async function decideWithGit(call: HookCall, context: Context, rules: RuleSet, env: Env): Promise<HookDecision> {
  const answers = new Map<string, string | undefined>();
  const open = new Map<string, Parameters<AskGit>>();
  const askGit: AskGit = (folder, args) => {
    const key = [folder, ...args].join('\0');
    if (!answers.has(key)) open.set(key, [folder, args]);
    return answers.get(key);
  };
  const deadline = Date.now() + MAX_GIT_MS;
  for (;;) {
    const decision = decideCall(call, { ...context, askGit }, rules);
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
