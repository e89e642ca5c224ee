import { join } from 'node:path';
import type { Context } from '../../judge/context.ts';
import type { HookRules } from '../coding-judge/hook/faults.ts';
import { HOOK_FOLDER } from '../../files/hook/folder.ts';
import { decideJointly, type JointDecision } from '../coding-judge/hook/further-rules.ts';
import {
  NO_RULES,
  surveyCall,
  type ProjectRules,
  type ProjectSource,
} from '../coding-judge/projects/other-projects.ts';
import type { ClientToolCall } from '../../judge/tool-names.ts';
import { loadHookRules } from './hook-rules.ts';

export interface ProjectsDecision extends JointDecision<ProjectRules> {
  /** The rules whose line the decision cites. */
  readonly source: ProjectSource;
  /** The rules of the session. A visitor has none. */
  readonly own: ProjectSource | undefined;
  readonly others: readonly ProjectRules[];
}

interface ProjectsOptions {
  readonly dataFolder: string | undefined;
  readonly isVisitor?: boolean | undefined;
  /** Returns the rules of a project. Default: those that a hook would load now. */
  readonly load?: (project: string) => HookRules;
  /** Rules whose restrictions hold too, such as those of the team's operator. */
  readonly further?: readonly ProjectRules[];
}

/** Judges a call by the rules of its session's project, and by those of each other project in which it acts. */
export function decideInProjects(call: ClientToolCall, context: Context, options: ProjectsOptions): ProjectsDecision {
  const { dataFolder, isVisitor = false, load = (project) => loadHookRules(project, dataFolder) } = options;
  const hookFolder = dataFolder === undefined ? undefined : join(dataFolder, HOOK_FOLDER);
  const session = { folder: context.project, loaded: isVisitor ? { rules: NO_RULES } : load(context.project) };
  const { commands, projects } = surveyCall(call, context, { hookFolder, isVisitor });
  const others = projects.map(({ folder, restrict }) => restrict(load(folder)));
  const joint = decideJointly(call, context, session.loaded.rules, [...others, ...(options.further ?? [])], commands);
  const { folder, loaded } = joint.decidedBy ?? session;
  return { ...joint, source: { folder, loaded }, own: isVisitor ? undefined : session, others };
}

export function listSources({ own, others }: ProjectsDecision): readonly ProjectSource[] {
  return own === undefined ? others : [own, ...others];
}
