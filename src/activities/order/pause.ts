import { listKindNames } from '../../contract/dispatch/kinds.ts';
import { namesSubject, toSubjectPattern } from '../../contract/dispatch/subject.ts';
import type { OrderAnswer } from '../../contract/orders.ts';
import { describeStopStanding, getStopStanding } from '../../display/operations/stop-standing.ts';
import {
  describeTarget,
  findRunningWork,
  resumeCommand,
  toPauseTarget,
  type CallsTarget,
  type Pause,
} from '../../policy/pause.ts';
import { STEP_EFFECTS } from '../../policy/stop-holds.ts';
import type { Store } from '../../store/open.ts';
import type { Pauses, ResumeOrder } from '../../store/run/pauses.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { signalToContinue } from '../run/continue-run.ts';
import type { Verified } from './handler.ts';

/** Pauses or resumes actions in all runs. */
export async function changePause(
  { order, executors, tool, agent, by, reason, time }: Verified<'orderPause'>,
  { pauses }: Store,
): Promise<OrderAnswer<'orderPause'>> {
  const target: CallsTarget = executors ? { scope: 'executors' } : toPauseTarget({ tool, agent });
  if (order === 'resume') return resume(target, { by, reason, time }, pauses);
  const name = describeTarget(target);
  const { first, pause } = await pauses.pause(target, { by, reason, time });
  return {
    outcome: first ? 'accepted' : 'unchanged',
    message: `Paused ${name}${first ? '' : ` already, ${authorText(pause)}`}. Resume with: ${resumeCommand(target)}`,
    changed: first,
    pause,
    goesOn: findRunningWork(target, await pauses.list()),
  };
}

async function resume(target: CallsTarget, order: ResumeOrder, pauses: Pauses): Promise<OrderAnswer<'orderPause'>> {
  const name = describeTarget(target);
  const other = await findOtherSpelling(target, pauses);
  const own = await pauses.resume(target, order);
  const synonym = other?.isSynonym === true ? await pauses.resume(other.target, order) : undefined;
  const pause = own ?? synonym;
  const remaining =
    other?.isSynonym === false
      ? ` Still paused: ${describeTarget(other.target)}. Resume with: ${resumeCommand(other.target)}`
      : '';
  if (pause !== undefined) {
    const message = `Resumed ${name}; paused ${authorText(pause)}.${remaining}`;
    return { outcome: 'accepted', message, changed: true, pause, goesOn: [] };
  }
  const message =
    remaining === '' ? `Not paused: ${name}. List all pauses with: mandate paused` : `Nothing was resumed.${remaining}`;
  return { outcome: 'unchanged', message, changed: false, goesOn: [] };
}

/**
 * Finds a pause of `tool:refund` for `refund`, or the reverse. Resuming a tool never lifts the wider pause, because that
 * may hold a kind that this process doesn't know.
 */
async function findOtherSpelling(
  target: CallsTarget,
  pauses: Pauses,
): Promise<{ readonly target: CallsTarget; readonly isSynonym: boolean } | undefined> {
  if (target.scope !== 'tool' || target.tool === undefined) return undefined;
  const bare = target.tool.replace(/^tool:/, '');
  const tool = bare === target.tool ? toSubjectPattern(bare) : bare;
  const isPaused = (await pauses.list()).some((pause) => pause.tool === tool && pause.agent === target.agent);
  if (!isPaused) return undefined;
  const isSynonym = tool !== bare && !listKindNames().some((kind) => namesSubject(bare, kind));
  return { target: { ...target, tool }, isSynonym };
}

function authorText({ by, since, reason }: Pause): string {
  return `by ${by} since ${since}: ${reason}`;
}

const NOT_STOPPED = 'Nothing is stopped.';
const STOPPED_AGAIN = 'Nothing was resumed, because someone stopped everything again after you asked to resume.';

/** Stops everything, or resumes the next step. */
export async function orderAll(order: Verified<'orderAll'>, store: Store): Promise<OrderAnswer<'orderAll'>> {
  if (order.order === 'stop') {
    await store.globalStops.stopEverything(order);
    return { outcome: 'accepted', message: (await describeCurrentStop(store)) ?? NOT_STOPPED };
  }
  const step = await store.globalStops.resumeNextStep(order);
  if (step === 'runs') await wakeOpenRuns(store);
  const remaining = await describeCurrentStop(store);
  if (step === undefined) {
    const message = remaining === undefined ? NOT_STOPPED : `${STOPPED_AGAIN} ${remaining}`;
    return { outcome: 'unchanged', message };
  }
  const message = remaining ?? `Nothing is stopped any more. ${STEP_EFFECTS.runs}`;
  const other = await describeOtherPause(store);
  return { outcome: 'accepted', message: other === undefined ? message : `${ensureEndPunctuation(message)} ${other}` };
}

async function describeCurrentStop({ globalStops }: Store): Promise<string | undefined> {
  const stop = await globalStops.getGlobalStop();
  return stop && describeStopStanding(getStopStanding(stop));
}

/** Lifting a global stop leaves a separate pause of all actions in place. */
async function describeOtherPause({ executors }: Store): Promise<string | undefined> {
  const pause = await executors.findPauseOfAllEffects();
  if (pause === null || pause.what === 'everything') return undefined;
  const what = pause.what === 'executor' ? 'stopped the executors' : 'paused all tools';
  return `Approved actions still wait, because ${pause.by} ${what}. Resume them with: ${pause.resume}`;
}

const PAGE = 200;

/** Signals all open runs to continue. Safe to repeat. */
async function wakeOpenRuns({ runs }: Store): Promise<void> {
  const before = new Date().toISOString();
  for (let after = ''; ;) {
    const some = await runs.listOpen({ afterId: after, createdBefore: before, limit: PAGE });
    await Promise.all(some.map(({ workflowId }) => signalToContinue(workflowId)));
    const last = some.at(-1);
    if (last === undefined || some.length < PAGE) return;
    after = last.id;
  }
}
