import type { PauseView } from '../../contract/pause.ts';
import { describeTarget } from '../../policy/pause.ts';
import { getStopStanding, type StopStanding } from './stop-standing.ts';

/** Returns how the global stop among these pauses stands, if there is one. */
export function findStopStanding(pauses: readonly PauseView[]): StopStanding | undefined {
  const stop = pauses.find(({ scope }) => scope === 'everything');
  return stop && toStanding(stop);
}

/** Names what a pause holds, for operators. */
export function describePausedScope(pause: PauseView): string {
  const { scope, run = '', tool, agent = '' } = pause;
  switch (scope) {
    case 'everything':
      return toStanding(pause).subject;
    case 'run':
      return describeTarget({ scope, run });
    case 'agent':
      return describeTarget({ scope, agent });
    case 'tool':
      return describeTarget(tool === undefined ? { scope } : { scope, tool, agent: agent || undefined });
    case 'executors':
      return describeTarget({ scope });
  }
}

function toStanding({ by, reason, since, still = [] }: PauseView): StopStanding {
  return getStopStanding({ by, reason, since, still });
}
