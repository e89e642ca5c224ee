import { ApplicationFailure } from '@temporalio/activity';
import type { ModelOutcome } from '../../../contract/agent/model-call.ts';
import { addUsage, recordUsage, usageOf } from '../../../policy/agent/budget.ts';
import type { Store } from '../../../store/open.ts';
import type { ModelCall } from './model-call.ts';

export interface UsageDeps {
  readonly store: Store;
}

export async function requireModelBudget({ agent, settings }: ModelCall, _deps: UsageDeps): Promise<void> {
  const { budget } = agent.spec.stage.agent;
  const limit = Math.min(budget.maxTokens ?? Infinity, settings.maxTokens);
  const { tokens } = usageOf(agent);
  if (tokens < limit) return;
  const field = limit < settings.maxTokens ? "the pipeline's budget.maxTokens" : "the model's maxTokens";
  throw ApplicationFailure.nonRetryable(`It has used ${tokens} tokens, and ${field} allows ${limit}.`, 'BudgetSpent');
}

export async function recordModelUsage({ id }: ModelCall, { tokens }: ModelOutcome, deps: UsageDeps): Promise<void> {
  if (tokens === undefined) return;
  await deps.store.agents.update(id, (changing) => {
    // As for coding agents, tokens from the provider's cache don't count.
    addUsage(changing, { tokens: tokens.input - tokens.cacheRead + tokens.output });
    recordUsage(changing);
  });
}
