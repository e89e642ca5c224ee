import { TOOL_CALL } from '../../contract/call/call.ts';
import { includesSubject, isHookCall, subjectOf, type Aimed } from '../../contract/dispatch/subject.ts';
import type { PauseView } from '../../contract/pause.ts';
import { isHeldByStop, type StopPart } from '../../policy/stop-holds.ts';
import { nameToolInWords } from '../../values/label.ts';

interface HeldAction {
  readonly action: Aimed;
  readonly run: string | undefined;
  readonly agent: string | undefined;
  /** What it counts as in a global stop. Default: an approved action, or the work of an agent for a tool call. */
  readonly part?: StopPart;
}

/** Returns the oldest pause that keeps an action from starting. */
export function findHoldingPause(held: HeldAction, pauses: readonly PauseView[]): PauseView | undefined {
  const { action, run, agent, part = action.kind === TOOL_CALL ? 'agents' : 'approvedActions' } = held;
  return pauses.find((each) => {
    // A hook's call is only held by a pause that names its tool, agent or run.
    const isOfAllTools = each.scope === 'tool' && (each.tool ?? action.kind) === action.kind;
    if ((each.scope === 'executors' || isOfAllTools) && isHookCall(action)) return false;
    switch (each.scope) {
      case 'everything':
        return isHeldByStop(each, part);
      case 'executors':
        return true;
      case 'run':
        return each.run === run;
      case 'agent':
        return each.agent === agent;
      case 'tool':
        return includesSubject([each.tool ?? action.kind], subjectOf(action)) && (each.agent ?? agent) === agent;
    }
  });
}

/** Completes "until an operator resumes". */
export function namePaused({ scope, tool }: PauseView): string {
  if (scope === 'run') return 'its run';
  if (scope === 'agent') return 'the agent';
  return scope === 'tool' && tool !== undefined
    ? `“${nameToolInWords(tool.replace(/^tool:/, ''))}”`
    : 'approved actions';
}
