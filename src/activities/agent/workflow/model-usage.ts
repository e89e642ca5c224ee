import { ApplicationFailure } from '@temporalio/activity';
import type { ModelOutcome, ModelRequest } from '../../../contract/agent/model-call.ts';
import type { ModelTokens } from '../../../contract/agent/model-cost.ts';
import type { ModelSettings } from '../../../contract/agent/model.ts';
import type { AgentLifecycle } from '../../../policy/agent/agent-lifecycle.ts';
import {
  countBudgetTokens,
  countModelCall,
  releaseModelCall,
  reserveModelCall,
  type BudgetAnswer,
} from '../../../policy/agent/model-budget.ts';
import type { Reservation } from '../../../policy/agent/record.ts';
import { failWorkflowTurn, TURN_ENDED } from '../../../policy/agent/workflow-turn.ts';
import type { Store } from '../../../store/open.ts';
import { countJsonBytes } from '../../../values/json-bytes.ts';
import { signalToContinue } from '../../run/continue-run.ts';
import type { ModelCall } from './model-call.ts';
import { createHold } from './model-holds.ts';

export interface UsageDeps {
  readonly store: Store;
  /** Returns the cost in US dollars, or undefined if it's unknown. */
  priceModelCall(settings: ModelSettings, tokens: ModelTokens, servedName?: string): Promise<number | undefined>;
  explainMissingPrice(settings: ModelSettings): Promise<string | undefined>;
}

// What today's models allow at most, for a reply whose limit isn't configured.
const LONGEST_REPLY_TOKENS = 128_000;
// A call gives up after ten minutes.
const RESERVATION_MS = 11 * 60_000;
const ROOM_CHECK_SECONDS = 5;
// Retention keeps the name, so a server mustn't be able to put any text there.
const MODEL_NAME = /^\w[\w.:/@+-]{0,199}$/;

/**
 * Reserves room for a call. Fails, so that Temporal tries again, if calls of other sub-agents may need all that's left.
 * If the budget is used up, it fails the stage and throws.
 */
export async function requireModelBudget(call: ModelCall, deps: UsageDeps, request: ModelRequest): Promise<void> {
  const { id, turnNumber, attempt, settings } = call;
  await requirePrice(call, deps);
  const worstCase = await estimateWorstCase(call, request, deps);
  const reservation = { ...worstCase, untilMs: Date.now() + RESERVATION_MS };
  const asked = { turnNumber, reservation, modelMaxTokens: settings.maxTokens };
  let answer = { is: 'reserved' } as BudgetAnswer;
  await deps.store.agents.update(id, (changing) => {
    answer = reserveModelCall(changing, asked, Date.now());
  });
  switch (answer.is) {
    case 'reserved':
      return;
    case 'turn_ended':
      throw ApplicationFailure.nonRetryable(TURN_ENDED);
    case 'spent':
      return endTurn(id, answer.problem);
    case 'taken_by_others': {
      const message = "The stage's other model calls may use up its budget, so this one waits for them.";
      throw createHold(message, Math.min(attempt, ROOM_CHECK_SECONDS));
    }
  }
}

/** Counts a call, even one that has failed, and ends its reservation. Safe to repeat for the same attempt. */
export async function recordModelUsage(call: ModelCall, outcome: ModelOutcome, deps: UsageDeps): Promise<void> {
  const { id, eventKey, attempt, settings } = call;
  if (outcome.tokens === undefined) return releaseModelBudget(call, deps);
  const tokens = toCounts(outcome.tokens);
  const model = [outcome.model, settings.name ?? ''].find((name) => MODEL_NAME.test(name)) ?? 'unnamed';
  const usd = await deps.priceModelCall(settings, tokens, model);
  await deps.store.agents.update(id, (changing) => {
    countModelCall(changing, { eventKey, attempt, model, tokens, usd });
  });
}

/** For a call that has used no tokens, as far as anyone knows. Never throws, because a reservation also lapses. */
export async function releaseModelBudget(call: ModelCall, { store }: UsageDeps): Promise<void> {
  const release = (changing: AgentLifecycle): void => releaseModelCall(changing, call);
  await store.agents.update(call.id, release).catch(() => undefined);
}

/** The run was admitted with a price, but the configuration may have changed since. */
async function requirePrice({ id, agent, settings }: ModelCall, deps: UsageDeps): Promise<void> {
  if (agent.spec.stage.agent.budget.maxUsd === undefined) return;
  const reason = await deps.explainMissingPrice(settings);
  if (reason === undefined) return;
  const problem = `can't keep to budget.maxUsd, because ${reason}.`;
  await deps.store.agents.update(id, (changing) => failWorkflowTurn(changing, problem));
  await endTurn(id, problem);
}

/** A token has at least one byte, and writing to a cache is the most expensive use of input. */
async function estimateWorstCase(
  { eventKey, attempt, settings }: ModelCall,
  request: ModelRequest,
  deps: UsageDeps,
): Promise<Omit<Reservation, 'untilMs'>> {
  const input = countJsonBytes(request);
  const tokens = { input, cacheRead: 0, cacheWrite: input, output: settings.maxOutputTokens ?? LONGEST_REPLY_TOKENS };
  const usd = (await deps.priceModelCall(settings, tokens)) ?? 0;
  return { eventKey, attempt, tokens: countBudgetTokens(tokens), usd };
}

async function endTurn(id: string, problem: string): Promise<never> {
  await signalToContinue(id);
  throw ApplicationFailure.nonRetryable(`This workflow ${problem}`, 'BudgetSpent');
}

/** A negative count would refill the budget, and a fraction would make the stage's usage unreadable. */
function toCounts({ input, cacheRead, cacheWrite, output }: ModelTokens): ModelTokens {
  const toCount = (value: number): number => (value > 0 ? Math.min(Math.ceil(value), 1e9) : 0);
  const cached = { cacheRead: toCount(cacheRead), cacheWrite: toCount(cacheWrite) };
  return { input: Math.max(toCount(input), cached.cacheRead + cached.cacheWrite), ...cached, output: toCount(output) };
}
