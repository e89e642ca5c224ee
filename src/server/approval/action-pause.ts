import type { InboxItem } from '../../contract/approval/request.ts';
import { includesSubject, subjectOf, isHookCall } from '../../contract/dispatch/subject.ts';
import type { PauseView } from '../../contract/pause.ts';
import { nameToolInWords } from '../../values/label.ts';
import { findAgentNamedInRequest } from './request-summary.ts';

export function describePauseDelayingAction(item: InboxItem, pauses: readonly PauseView[]): string | undefined {
  const agent = findAgentNamedInRequest(item);
  const pause = pauses.find((each) => {
    // A hook's call is only held by a pause that names its tool, agent or run.
    const isGeneral = each.scope === 'executors' || (each.scope === 'tool' && (each.tool ?? item.kind) === item.kind);
    if (isGeneral && isHookCall(item.action)) return false;
    switch (each.scope) {
      case 'everything':
        return each.still?.includes('effects') === true;
      case 'executors':
        return true;
      case 'run':
        return each.run === item.runId;
      case 'agent':
        return each.agent === agent;
      case 'tool':
        return includesSubject([each.tool ?? item.kind], subjectOf(item.action)) && (each.agent ?? agent) === agent;
    }
  });
  if (pause?.scope === 'run') return 'its run';
  if (pause?.scope === 'agent') return 'the agent';
  if (pause?.scope === 'tool' && pause.tool !== undefined)
    return `“${nameToolInWords(pause.tool.replace(/^tool:/, ''))}”`;
  return pause && 'approved actions';
}
