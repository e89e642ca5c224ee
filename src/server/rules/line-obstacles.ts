import { dirname } from 'node:path';
import { TOOL_CALL } from '../../contract/call/call.ts';
import type { Aimed } from '../../contract/dispatch/subject.ts';
import { listRuledActions } from '../../contract/rules.ts';
import { namesTool, type RuleLine } from '../../judge/rule-line.ts';
import { isClientTool, isMcpTool } from '../../judge/tool-names.ts';
import { minimumRuleForCall, minimumRuleForRuledKind } from '../../policy/approval/approval-rules.ts';
import type { ServerOptions } from '../routes.ts';
import type { ShownRules } from './rule-sets.ts';
import { findServerTool } from './try-coding-call.ts';

/** For how many of the tools that a rule names something applies. */
type Extent = 'all' | 'some' | undefined;

/** What keeps the calls of an `allow` rule from running, whatever their arguments. */
export interface LineObstacles {
  readonly needsApproval: Extent;
  readonly isPaused: Extent;
}

type Sources = Pick<ServerOptions, 'agentCalls' | 'approvalRules' | 'store'>;

export async function createObstacleFinder(
  shown: ShownRules,
  sources: Sources,
): Promise<(line: RuleLine) => Promise<LineObstacles>> {
  const { store, approvalRules = {} } = sources;
  const hasPauses = (await store.pauses.list()).length > 0;
  const agent = shown.sort === 'agent' ? shown.id : '';
  const needsApproval = (aimed: Aimed): boolean =>
    !(
      aimed.kind === TOOL_CALL
        ? minimumRuleForCall(approvalRules, aimed)
        : minimumRuleForRuledKind(approvalRules, aimed.kind)
    ).allowNone;
  const isPaused = async (aimed: Aimed): Promise<boolean> =>
    hasPauses &&
    (await store.claims.findStopOfEffects({ ...aimed, agent, run: '', part: 'allowedActions' }))?.kind === 'paused';

  return async (line) => {
    const subjects = line.verdict === 'allow' && line.kind === 'tool' ? listSubjects(line, shown, sources) : [];
    return {
      needsApproval: toExtent(subjects.map(needsApproval)),
      isPaused: toExtent(await Promise.all(subjects.map(isPaused))),
    };
  };
}

function listSubjects(line: RuleLine, { sort, id, kinds }: ShownRules, sources: Sources): Aimed[] {
  if (kinds !== undefined) return listRuledActions(kinds).flatMap((kind) => (namesTool(line, kind) ? { kind } : []));
  const tools = line.text.split(/[|,]/).map((name) => name.trim());
  if (sort === 'agent') return tools.map((tool) => ({ kind: TOOL_CALL, target: { tool } }));
  // A client's own tools never reach the gate once they're allowed.
  return tools
    .filter((tool) => isMcpTool(tool) || !isClientTool(tool))
    .map((tool) => {
      const isWrapped = findServerTool(tool, dirname(id), sources)?.isWrapped === true;
      return { kind: TOOL_CALL, target: { tool, ...(!isWrapped && { client: '' }) } };
    });
}

function toExtent(applies: readonly boolean[]): Extent {
  if (!applies.includes(true)) return undefined;
  return applies.includes(false) ? 'some' : 'all';
}
