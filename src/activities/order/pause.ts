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
import { signalToContinue } from '../run/continue-run.ts';
import type { Verified } from './handler.ts';

/** Pauses or resumes actions in all runs. */
export async function changePause(
  { order, executors, tool, agent, by, reason, time }: Verified<'orderPause'>,
  { pauses }: Store,
): Promise<OrderAnswer<'orderPause'>> {
  const target: CallsTarget = executors ? { scope: 'executors' } : toPauseTarget({ tool, agent });
  const name = describeTarget(target);
  if (order === 'resume') {
    const pause = await pauses.resume(target, { by, reason, time });
    if (pause !== undefined) {
      const message = `Resumed ${name}; paused ${authorText(pause)}.`;
      return { outcome: 'accepted', message, changed: true, pause, goesOn: [] };
    }
    const message = `Not paused: ${name}. List all pauses with: mandate paused`;
    return { outcome: 'unchanged', message, changed: false, goesOn: [] };
  }
  const { first, pause } = await pauses.pause(target, { by, reason, time });
  return {
    outcome: first ? 'accepted' : 'unchanged',
    message: `Paused ${name}${first ? '' : ` already, ${authorText(pause)}`}. Resume with: ${resumeCommand(target)}`,
    changed: first,
    pause,
    goesOn: findRunningWork(target, await pauses.list()),
  };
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
