import { ensureEndPunctuation } from '../../values/plain-text.ts';
import type { AgentRecord, ServiceOutage } from './record.ts';

export function listLastingOutages({ outages = [] }: AgentRecord): ServiceOutage[] {
  return outages.filter(({ isOver }) => !isOver);
}

export function explainLastingOutages(agent: AgentRecord): string[] {
  return listLastingOutages(agent).map((each) => `${describeOutage(each)}: ${ensureEndPunctuation(each.reason)}`);
}

function describeOutage({ server }: ServiceOutage): string {
  return server === undefined ? "The rules couldn't be applied" : `The agent couldn't read from ${server}`;
}
