import type { Action } from '../../contract/action.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { RunWarning } from '../../contract/run/run.ts';
import type { AgentRecord, WithheldAction } from './record.ts';

/** Records that enforcement withheld an action. Further tries with the same kind and target count once. */
export function markWithheld(agent: AgentRecord, action: Action): AgentRecord {
  const { withheld = [] } = agent;
  if (findSameTarget(withheld, action) !== undefined) return agent;
  return { ...agent, withheld: [...withheld, { kind: action.kind, targetDigest: digestOf(action.target) }] };
}

/** An accepted action corrects one withheld action of its kind. The target may differ, since it's often the mistake. */
export function markCorrected(agent: AgentRecord, accepted: Action): AgentRecord {
  const { withheld } = agent;
  if (withheld === undefined) return agent;
  const corrected = findSameTarget(withheld, accepted) ?? withheld.findLast(({ kind }) => kind === accepted.kind);
  return { ...agent, withheld: withheld.filter((each) => each !== corrected) };
}

function findSameTarget(withheld: readonly WithheldAction[], { kind, target }: Action): WithheldAction | undefined {
  const digest = digestOf(target);
  return withheld.find((each) => each.kind === kind && each.targetDigest === digest);
}

/** Lists the work that a finished agent may have left undone. */
export function listAgentWarnings({ spec, abandoned, withheld = [] }: AgentRecord): RunWarning[] {
  const stage = spec.stage.name;
  const warnings: RunWarning[] = [];
  if (abandoned !== undefined) {
    const text = `The agent in stage ${stage} was interrupted while it waited for a decision, so any later steps didn't run.`;
    warnings.push({ code: 'agent_interrupted', stage, text });
  }
  if (withheld.length > 0) {
    const kinds = [...new Set(withheld.map(({ kind }) => kind))].join(', ');
    const actions = withheld.length === 1 ? 'an action' : `${withheld.length} actions`;
    const text = `Mandate withheld ${actions} (${kinds}) that the agent in stage ${stage} never corrected.`;
    warnings.push({ code: 'action_withheld', stage, text });
  }
  return warnings;
}
