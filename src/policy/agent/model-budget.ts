// The budget for the model calls that Mandate makes for a workflow agent. A call's size is only known afterwards, so the
// stage fails at the first call after the limit. Sub-agents can call at once, so each call reserves its worst case, and
// another only starts if the budget has room besides. That keeps a stage to one call over its limit.
import type { ModelTokens } from '../../contract/agent/model-cost.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { AgentLifecycle } from './agent-lifecycle.ts';
import { formatAmount } from './amount.ts';
import { addUsage, recordUsage, usageOf } from './budget.ts';
import type { AgentRecord, Reservation } from './record.ts';
import { changeTurn, failWorkflowTurn, isTurnOpen } from './workflow-turn.ts';

/** One attempt to call a model. */
export type ModelAttempt = Pick<Reservation, 'eventKey' | 'attempt'>;

export interface BudgetRequest {
  readonly turnNumber: number;
  readonly reservation: Reservation;
  /** The model's own limit for a stage. */
  readonly modelMaxTokens: number;
}

export interface FinishedCall extends ModelAttempt {
  readonly model: string;
  readonly tokens: ModelTokens;
  /** Undefined if the price is unknown. */
  readonly usd: number | undefined;
}

export type BudgetAnswer =
  { readonly is: 'reserved' | 'turn_ended' | 'taken_by_others' } | { readonly is: 'spent'; readonly problem: string };

// A call is only counted again while its own record is being retried, so old keys aren't needed.
const MAX_COUNTED_CALLS = 200;

/** Reserves room for a call, or fails the stage if its budget is used up. A workflow can't catch that. */
export function reserveModelCall(changing: AgentLifecycle, request: BudgetRequest, nowMs: number): BudgetAnswer {
  const { turnNumber, reservation, modelMaxTokens } = request;
  const { agent } = changing;
  if (!isTurnOpen(agent, turnNumber)) return { is: 'turn_ended' };

  const { usd = 0, tokens } = usageOf(agent);
  const problem = explainSpentBudget(agent, { usd, tokens }, modelMaxTokens);
  if (problem !== undefined) {
    failWorkflowTurn(changing, problem);
    return { is: 'spent', problem };
  }

  const { reservations = [] } = agent.workflowTurn ?? {};
  const others = reservations.filter(({ eventKey, untilMs }) => eventKey !== reservation.eventKey && untilMs > nowMs);
  const atWorst = {
    usd: others.reduce((sum, each) => sum + each.usd, usd),
    tokens: others.reduce((sum, each) => sum + each.tokens, tokens),
  };
  if (explainSpentBudget(agent, atWorst, modelMaxTokens) !== undefined) return { is: 'taken_by_others' };
  changing.agent = changeTurn(agent, { reservations: [...others, reservation] });
  return { is: 'reserved' };
}

export function releaseModelCall(changing: AgentLifecycle, { eventKey, attempt }: ModelAttempt): void {
  const { reservations = [] } = changing.agent.workflowTurn ?? {};
  const others = reservations.filter((each) => each.eventKey !== eventKey || each.attempt !== attempt);
  if (others.length < reservations.length) changing.agent = changeTurn(changing.agent, { reservations: others });
}

/** Adds a call to the usage of the stage. Safe to repeat for the same attempt. */
export function countModelCall(changing: AgentLifecycle, call: FinishedCall): void {
  const key = `${call.eventKey}/${call.attempt}`;
  const { countedCalls = [], clock } = changing.agent.workflowTurn ?? {};
  if (countedCalls.includes(key)) return;
  releaseModelCall(changing, call);
  changing.agent = changeTurn(changing.agent, { countedCalls: [...countedCalls, key].slice(-MAX_COUNTED_CALLS) });

  const price = omitUndefined({ usd: call.usd });
  addUsage(changing, {
    ...price,
    tokens: countBudgetTokens(call.tokens),
    models: [{ model: call.model, calls: 1, ...call.tokens, ...price }],
  });
  // The turn has closed during the call, so its entry in the ledger lacks these tokens.
  if (clock === undefined) recordUsage(changing);
}

/** The ledger gets one entry for all the model calls of a turn. */
export function recordUsageOfTurn(changing: AgentLifecycle): void {
  if (changing.agent.workflowTurn?.countedCalls !== undefined) recordUsage(changing);
}

/** As for coding agents, tokens from the provider's cache don't count. */
export function countBudgetTokens({ input, cacheRead, output }: ModelTokens): number {
  return input - cacheRead + output;
}

/** The result completes a sentence about the workflow. */
function explainSpentBudget(
  { spec }: AgentRecord,
  { usd, tokens }: Record<'usd' | 'tokens', number>,
  modelMaxTokens: number,
): string | undefined {
  const { maxUsd = Infinity, maxTokens = Infinity } = spec.stage.agent.budget;
  const explain = (used: string, limit: string, setting: string): string =>
    `has used ${used}, and its budget is ${limit}. Raise ${setting}, or divide the work into smaller jobs.`;
  if (usd >= maxUsd) {
    const used = `about ${formatAmount('maxUsd', usd)}`;
    return explain(used, formatAmount('maxUsd', maxUsd), 'budget.maxUsd in the pipeline');
  }
  const limit = Math.min(maxTokens, modelMaxTokens);
  if (tokens < limit) return undefined;
  const setting =
    maxTokens < modelMaxTokens ? 'budget.maxTokens in the pipeline' : "the model's maxTokens in the configuration file";
  return explain(formatAmount('maxTokens', tokens), formatAmount('maxTokens', limit), setting);
}
