import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { loadCodingAgentRules } from '../../config/agent-rules.ts';
import type { AskGit } from '../../judge/context.ts';
import { decideCall } from '../../judge/hook/decide.ts';
import type { Decision } from '../../judge/hook/decide.ts';
import type { HookCall } from '../../judge/hook/message.ts';
import { createLocalContext, MAX_GIT_MS, QUIET_GIT } from '../../judge/local-context.ts';
import type { RuleSet } from '../../judge/rule-set.ts';

const run = promisify(execFile);

export interface JudgedCall {
  readonly decision: Decision;
  readonly rules: RuleSet;
  /** The mistakes in the rules file. The built-in rules apply until they are corrected. */
  readonly faults?: string | undefined;
}

/**
 * Judges a call by the rules of its project. Other sessions must not wait for git, so the judge's questions to it are
 * answered in the background, and the call is then judged again.
 */
export async function judgeCallInProject(call: HookCall): Promise<JudgedCall> {
  const context = createLocalContext(call.folder, true);
  const { rules, faults } = loadCodingAgentRules(context.project);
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
    if (open.size === 0 || Date.now() >= deadline) return { decision, rules, faults };
    for (const [key, [folder, args]] of open) answers.set(key, await runGit(folder, args, deadline - Date.now()));
    open.clear();
  }
}

async function runGit(cwd: string, args: readonly string[], timeout: number): Promise<string | undefined> {
  try {
    return timeout > 0 ? (await run('git', [...QUIET_GIT, ...args], { cwd, timeout })).stdout : undefined;
  } catch {
    return undefined;
  }
}
