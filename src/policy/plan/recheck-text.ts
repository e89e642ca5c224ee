// What people read about a recheck. The ledger and messages get these sentences, so none quotes a read.
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { toOneLine } from '../agent/questions.ts';
import type { Differences } from './state.ts';

const MAX_TOOLS = 5;

export function describeStart(reads: number): string {
  return `Repeating the agent's ${nameReads(reads)} before the plan runs.`;
}

export function describeUnchanged(reads: number): string {
  if (reads === 0) return 'The agent read nothing for this plan, so there was nothing to repeat.';
  return `Nothing in the agent's ${nameReads(reads)} had changed since its last look.`;
}

export function describeChanged({ reads, changed, tools, hasUnrepeated }: Differences): string {
  const names = [...tools.slice(0, MAX_TOOLS), ...(tools.length > MAX_TOOLS ? ['…'] : [])].join(', ');
  const count = reads === 1 ? "The agent's only read" : `${changed} of the agent's ${reads} reads`;
  return `${count} had changed${hasUnrepeated ? " or couldn't be repeated" : ''} (${names}).`;
}

export function describeKept(reason: string): string {
  return `The agent kept its plan, and said: ${quoteAgent(reason)}`;
}

export function explainWithdrawnPlan(found: Differences, isReturned: boolean): string {
  const decision = isReturned ? "The agent didn't confirm the plan" : 'The agent decided against the plan';
  return `${describeChanged(found)} ${decision}, so none of it ran.`;
}

function nameReads(count: number): string {
  return count === 1 ? 'only read' : `${count} reads`;
}

/** One line, so that the agent's words can't imitate Mandate's. */
export function quoteAgent(words: string): string {
  return `“${ensureEndPunctuation(toOneLine(words))}”`;
}
