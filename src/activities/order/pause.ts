import { listKindNames } from '../../contract/dispatch/kinds.ts';
import { namesSubject, toSubjectPattern } from '../../contract/dispatch/subject.ts';
import type { GlobalStopStep } from '../../contract/global-stop.ts';
import type { OrderAnswer } from '../../contract/orders.ts';
import {
  describeTarget,
  findRunningWork,
  resumeCommand,
  toPauseTarget,
  type CallsTarget,
  type Pause,
} from '../../policy/pause.ts';
import type { Store } from '../../store/open.ts';
import type { Pauses, ResumeOrder } from '../../store/run/pauses.ts';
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

const STOPPED = 'Everything is stopped: runs, actions and decisions. Resume step by step with: mandate start-again';

const RESUMED: Readonly<Record<GlobalStopStep, string>> = {
  decisions: 'Approvers can decide again. Actions and runs are still stopped. Resume actions with: mandate start-again',
  effects: 'Executors can start approved actions now. Runs are still stopped. Resume runs with: mandate start-again',
  runs: 'All runs continue and new ones can start. Nothing is stopped any more.',
};

/** Stops everything, or resumes the next step. */
export async function orderAll(order: Verified<'orderAll'>, store: Store): Promise<OrderAnswer<'orderAll'>> {
  if (order.order === 'stop') {
    await store.globalStops.stopEverything(order);
    return { outcome: 'accepted', message: STOPPED };
  }
  const step = await store.globalStops.resumeNextStep(order);
  if (step === undefined) {
    const isStopped = (await store.globalStops.getGlobalStop()) !== undefined;
    const message = isStopped
      ? 'Nothing was resumed, because everything was stopped again after you asked to resume. Resume with: mandate start-again'
      : 'Nothing is stopped.';
    return { outcome: 'unchanged', message };
  }
  if (step === 'runs') await wakeOpenRuns(store);
  const pause = step === 'effects' ? await store.executors.findPauseOfAllEffects() : null;
  if (pause === null) return { outcome: 'accepted', message: RESUMED[step] };
  const what = pause.what === 'executor' ? 'stopped the executors' : 'paused all tools';
  const message = `Runs are still stopped. Resume runs with "mandate start-again". Approved actions also wait, because ${pause.by} ${what}. Resume the actions with: ${pause.resume}`;
  return { outcome: 'accepted', message };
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
