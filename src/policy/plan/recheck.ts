// Before an approved plan's first step is proposed, an executor repeats the reads on which the plan rests:
//
//   reading ─ equal ──────────────────────────────▶ passed ─▶ step 1
//      │                                              ▲
//      └─ different ─▶ changed ─ the agent's turn ─ keep_plan
//                                       └─ anything else ─▶ withdrawn
//
// A pause, or five minutes, make `changed` and `passed` outdated, and the reads are repeated again. Only `passed` lets
// step 1 be proposed, so whatever fails or gets lost, the plan doesn't run unchecked. A withdrawal stops the plan at
// once, and nothing starts a stopped plan again.
//
// If step 1 has to wait after it was proposed, all of this happens again before it starts (first-step.ts).
//
// A plan that the rules allow hasn't waited for anyone, so it begins at `passed`, as of the agent's last read.
import type { JsonObject } from '../../contract/json.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { AgentLifecycle } from '../agent/agent-lifecycle.ts';
import { isAgentWorking, type AgentRecord } from '../agent/record.ts';
import { applyStall } from '../agent/stall.ts';
import { findCurrentStep, isStepProposed, stopPlan } from './progress.ts';
import {
  describeChanged,
  describeKept,
  describeStart,
  describeUnchanged,
  explainWithdrawnPlan,
} from './recheck-text.ts';
import type { Differences, Recheck } from './state.ts';

const VALID_MS = 5 * 60_000;

export function hasRecheck({ spec }: AgentRecord): boolean {
  const { plan, reads = [] } = spec.stage;
  return plan?.recheck ?? (spec.rechecksByDefault === true && plan?.replan === true && reads.length > 0);
}

/** Later steps need none, because the plan's own steps change what was read. */
export function awaitsRecheck(agent: AgentRecord): boolean {
  const { planProgress } = agent;
  return hasRecheck(agent) && planProgress?.lastDone === 0 && planProgress.recheck?.status !== 'passed';
}

/** Returns whether the agent's open or next turn is about changed reads. Withdrawing the plan doesn't end that turn. */
export function isRechecking({ planProgress }: AgentRecord): boolean {
  const { recheck, stop } = planProgress ?? {};
  return recheck?.status === 'changed' && (stop === undefined || stop.cause === 'withdrawn');
}

/** Returns whether an executor should still repeat the reads for this recheck. */
export function isReadingDue(agent: AgentRecord, recheckId: string): boolean {
  const { recheck, stop } = agent.planProgress ?? {};
  return isAgentWorking(agent) && stop === undefined && recheck?.status === 'reading' && recheck.id === recheckId;
}

export function isTooOld({ sinceMs }: Recheck, nowMs: number): boolean {
  return nowMs - sinceMs >= VALID_MS;
}

export function changeRecheck(changing: AgentLifecycle, change: Partial<Recheck>): void {
  const { planProgress } = changing.agent;
  if (planProgress?.recheck !== undefined) setRecheck(changing, { ...planProgress.recheck, ...change });
}

export function setRecheck(changing: AgentLifecycle, recheck: Recheck): void {
  const { planProgress } = changing.agent;
  if (planProgress !== undefined) changing.agent = { ...changing.agent, planProgress: { ...planProgress, recheck } };
}

export function startReading(changing: AgentLifecycle, start: Pick<Recheck, 'id' | 'sinceMs' | 'lastPause'>): void {
  const { stepList, planProgress } = changing.agent;
  const { kept, slowTurns } = planProgress?.recheck ?? {};
  const current = findCurrentStep(changing.agent);
  const openStep = current && isStepProposed(current, changing.agent) ? current.actionId : undefined;
  setRecheck(changing, { ...start, status: 'reading', ...omitUndefined({ kept, slowTurns, openStep }) });
  applyStall(changing, undefined);
  const reads = stepList?.reads?.count ?? 0;
  if (reads === 0) passUnchanged(changing, reads, start.sinceMs);
  else addRecheckFact(changing, 'recheck_started', { reads, message: describeStart(reads) });
}

export function passUnchanged(changing: AgentLifecycle, reads: number, nowMs: number): void {
  changeRecheck(changing, { status: 'passed', sinceMs: nowMs, obstacle: undefined });
  applyStall(changing, undefined);
  const message = describeUnchanged(reads);
  addRecheckFact(changing, 'plan_rechecked', { outcome: 'same', reads, changed: 0, tools: [], message });
}

export function recordDifferences(changing: AgentLifecycle, found: Differences, nowMs: number): void {
  changeRecheck(changing, { status: 'changed', sinceMs: nowMs, obstacle: undefined, found });
  applyStall(changing, undefined);
  const { set: readSet, reads, changed, tools } = found;
  const details = { outcome: 'changed', reads, changed, tools: [...tools], readSet };
  addRecheckFact(changing, 'plan_rechecked', { ...details, message: describeChanged(found) });
}

/** Returns whether the open turn has kept the plan, and hasn't withdrawn it. */
export function isPlanKept(agent: AgentRecord): boolean {
  const { recheck, stop } = agent.planProgress ?? {};
  return isRechecking(agent) && stop === undefined && recheck?.keptBecause !== undefined;
}

/** Lets the plan run, once the turn that has kept it has ended well. The reads are as old as before. */
export function passKept(changing: AgentLifecycle, recheck: Recheck, nowMs: number): void {
  const { found, keptBecause: reply = '', slowTurns = 0 } = recheck;
  if (found === undefined) return;
  const slow = isTooOld(recheck, nowMs) && { slowTurns: slowTurns + 1 };
  changeRecheck(changing, { status: 'passed', kept: { set: found.set, reason: reply }, ...slow });
  const { reads, changed, tools } = found;
  const details = { outcome: 'kept', reads, changed, tools: [...tools], reply };
  addRecheckFact(changing, 'plan_rechecked', { ...details, message: describeKept(reply) });
}

/** Does nothing unless the agent is judging changed reads. `isReturned` says that it has only replied. */
export function withdrawApprovedPlan(changing: AgentLifecycle, isReturned = false): void {
  const { agent } = changing;
  const current = findCurrentStep(agent);
  const found = agent.planProgress?.recheck?.found;
  if (!isRechecking(agent) || current === undefined || found === undefined) return;
  if (isReturned) changeRecheck(changing, { isReturned });
  stopPlan(changing, current, { cause: 'withdrawn', reason: explainWithdrawnPlan(found, isReturned) });
}

/** Ends the turn about changed reads. Unless it has settled the matter, the next one gets fresh differences. */
export function closeRecheckTurn(changing: AgentLifecycle): void {
  const isWithdrawn = changing.agent.planProgress?.stop !== undefined;
  changeRecheck(changing, { status: isWithdrawn ? 'withdrawn' : 'outdated', keptBecause: undefined });
}

function addRecheckFact(changing: AgentLifecycle, event: string, details: JsonObject): void {
  const { phase, planProgress } = changing.agent;
  changing.addFact('agent.event', { phase, event, planId: planProgress?.requestId ?? '', ...details });
}
