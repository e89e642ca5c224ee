import type { Action } from '../contract/action.ts';
import { parseRedirectScope } from '../contract/run/redirect-scope.ts';
import type { TargetPattern } from '../contract/target-pattern.ts';
import type { AgentRecord } from '../policy/agent/record.ts';
import { findRedirectViolation, type ScopeViolation } from '../policy/agent/tier.ts';
import type { Store } from '../store/open.ts';
import { asText } from '../values/own-value.ts';

export interface RedirectedScope {
  /** The ID of the instructions that set it. */
  readonly id: string;
  readonly targets: readonly TargetPattern[];
}

/** Returns the latest scope that an operator has given a stage. It applies in addition to the stage's own. */
export async function readRedirectedScope(
  runId: string,
  stage: string,
  { ledger }: Pick<Store, 'ledger'>,
): Promise<RedirectedScope | undefined> {
  const entries = await ledger.listEntries({ run: runId, type: 'plan.clarified' });
  // An overseer's instructions are the agent's entries. They mustn't lift what an operator has ordered.
  const orders = entries.filter(({ entryId, body }) => entryId.startsWith('run/') && body['stage'] === stage);
  const scopes = orders.flatMap(({ body }) => {
    // A stored scope may be in words, which only instruct the agent.
    const targets = parseRedirectScope(asText(body['scope']) ?? '');
    return targets === undefined ? [] : [{ id: asText(body['plan']) ?? '', targets }];
  });
  return scopes.at(-1);
}

/** An agent that hasn't received the scope yet is not to blame. Its action is stopped before the claim instead. */
export function findKnownViolation(
  scope: RedirectedScope | undefined,
  { acknowledged }: AgentRecord,
  action: Action,
): ScopeViolation | undefined {
  return scope !== undefined && acknowledged.includes(scope.id)
    ? findRedirectViolation(scope.targets, action)
    : undefined;
}
