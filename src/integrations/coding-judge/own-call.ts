import type { Context } from '../../judge/context.ts';
import type { LoadedRules, RuleSet } from '../../judge/loaded-rules.ts';
import type { ClientToolCall } from '../../judge/tool-names.ts';
import { judgeTool, type ToolJudgement } from '../../judge/tool-rules.ts';
import { mayHaveCode } from './arguments.ts';
import { judgeWithBuiltIn } from './built-in.ts';
import { explainCall, explainTool, type LineNote } from './explain.ts';
import type { JudgedCommand } from './judge.ts';
import { judgeInTime } from './rule-set.ts';
import { findCallFolder } from './tools.ts';

// The tool runs on a machine that Mandate can't see. Writing a file there is ordinary work, so none counts as existing.
const UNSEEN: Context = {
  platform: 'linux',
  project: '/home/user/project',
  home: '/home/user',
  branch: undefined,
  isDirty: true,
  exists: () => false,
};

/** Judges a call to an application's own tool, or an action of a kind. `commands` saves reading the call again. */
export function judgeOwnCall(call: ClientToolCall, loaded: LoadedRules, commands = readOwnCall(call)): ToolJudgement {
  if (commands.length === 0) return judgeTool(call, loaded);
  return judgeWithBuiltIn(call, loaded, { call: { ...call, isOwn: true }, context: locateOwnCall(call), commands });
}

/** Returns what the arguments of a call would run. It's empty if they have no SQL, command or risky request. */
export function readOwnCall(call: ClientToolCall): readonly JudgedCommand[] {
  return mayHaveCode(call.input) ? judgeInTime({ ...call, isOwn: true }, locateOwnCall(call)) : [];
}

/** Explains each line that matches such a call. */
export function explainOwnCall(call: ClientToolCall, rules: RuleSet): LineNote[] {
  const commands = readOwnCall(call);
  const notes = explainCall({ ...call, isOwn: true }, locateOwnCall(call), rules, commands);
  const named = explainTool(call, rules);
  const isNamed = ({ line }: LineNote): boolean => named.some((each) => each.line === line);
  return notes.every(isNamed) ? named : notes;
}

/** The folder that a call names is its project, unless that would put a home folder or the whole machine at its disposal. */
export function locateOwnCall(call: ClientToolCall): Context {
  const folder = findCallFolder(call, UNSEEN);
  const isShared = /^\/(?:(?:home|Users)(?:\/[^/]+)?|root|etc|usr|var)?$/.test(folder);
  const isInProject = `${folder}/`.startsWith(`${UNSEEN.project}/`);
  return isShared || isInProject ? UNSEEN : { ...UNSEEN, project: folder };
}
