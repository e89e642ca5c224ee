import { existsSync } from 'node:fs';
import type { HookRules } from '../coding-judge/hook/faults.ts';
import { createLocalContext } from '../coding-judge/local-context.ts';
import { DEFAULT_RULES } from '../../judge/default-rules.ts';
import type { CallRequest } from '../../policy/call/call-request.ts';
import { readRepeatedCall } from '../../policy/call/repeated-call.ts';
import { decideInProjects } from '../project-rules/decide-in-projects.ts';
import type { CallDeps } from './deps.ts';
import type { Ruling } from './ruling.ts';

interface RulesReader {
  /** Returns undefined if the rules of a project are faulty or gone. */
  ofFolder(folder: string): HookRules | undefined;
}

/** Returns whether an agent has asked with a reason, because it knows that its call is denied. */
export function isAppeal({ question }: CallRequest): boolean {
  return question?.subject.context['reason'] !== undefined;
}

/** Returns the current version of each rules file that has judged a call in several projects. */
export function readCurrentVersions({ draft }: CallRequest, reader: RulesReader): (string | undefined)[] {
  return Object.keys(draft.call.rulesVersions ?? {}).map((folder) => reader.ofFolder(folder)?.version);
}

/** Returns whether one of these files has changed since the request was made. */
export function hasEditedRules(request: CallRequest, reader: RulesReader): boolean {
  const before = Object.values(request.draft.call.rulesVersions ?? {});
  return readCurrentVersions(request, reader).some((version = '', index) => version !== before[index]);
}

/**
 * Judges the stored call of a hook that acts in another project than that of its session. Returns undefined while the
 * rules of one project are faulty or gone, because its approvers would then be missing.
 */
export function judgeStoredVisit(request: CallRequest, reader: RulesReader, deps: CallDeps): Ruling | undefined {
  const { rulesVersions = {}, isVisitor } = request.draft.call;
  const call = readRepeatedCall(request);
  if (call === undefined || !existsSync(call.folder)) return undefined;
  const isLost = ([folder, version]: [string, string]): boolean => {
    const loaded = reader.ofFolder(folder);
    return loaded === undefined || (loaded.version === undefined && version !== '');
  };
  if (Object.entries(rulesVersions).some(isLost)) return undefined;
  const context = createLocalContext(call.folder, true);
  const input = isAppeal(request) ? { ...call.input, command: `${call.command} # ask: as before` } : call.input;
  const load = (project: string): HookRules => reader.ofFolder(project) ?? { rules: DEFAULT_RULES };
  const judged = decideInProjects({ ...call, input }, context, { dataFolder: deps.dataFolder, isVisitor, load });
  const { verdict, rule, line, lines, because, grounds, budget, terms = {} } = judged.decision;
  const { source } = judged;
  return { verdict, rule, line, lines, because, grounds, budget, terms, source };
}
