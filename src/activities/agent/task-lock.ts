import { setTimeout as sleep } from 'node:timers/promises';
import { ApplicationFailure } from '@temporalio/common';
import { parseAgentWorkflowId } from '../../contract/ids.ts';
import { waitAtMost } from '../../lib/wait.ts';
import type { AgentLifecycle } from '../../policy/agent/agent-lifecycle.ts';
import { setProgramWait } from '../../policy/agent/program.ts';
import { isAgentClosed, type AgentRecord } from '../../policy/agent/record.ts';
import type { Store } from '../../store/open.ts';
import { retryUntilAborted } from '../retry-while-unavailable.ts';
import type { AgentWork } from './turn/agent-work.ts';

export interface TaskDeps {
  readonly store: Pick<Store, 'agents' | 'jobs' | 'locks'>;
  /** Seconds without renewal after which another agent may take a task. */
  readonly lockSeconds: number;
}

// Polls slowly, because another agent may hold the task for days.
const ASK_EVERY_MS = 2_000;
// After its machine has slept, a holder renews its expired lock within this time.
const AWAKE_WITHIN_MS = 1_000;
const GRACE_MS = 3 * AWAKE_WITHIN_MS;

/**
 * Runs `work` while the agent holds the lock of its stage's task. Only one agent of all runs can hold it, and keeps it
 * until the agent ends. While another agent holds it, BOOTSTRAP is retried. An agent that loses the lock is stopped
 * before another agent can take it, and is revoked.
 */
export async function withTaskLock<T>(
  id: string,
  agent: AgentRecord,
  deps: TaskDeps,
  context: AgentWork,
  work: (work: AgentWork) => Promise<T>,
): Promise<T | AgentRecord> {
  const { task } = agent.spec.stage;
  if (task === undefined || isAgentClosed(agent)) return work(context);
  const { store, lockSeconds } = deps;
  const lock = { task, holder: id, seconds: lockSeconds };
  await awaitLock(lock, deps, context, agent);
  const [over, lost] = [new AbortController(), new AbortController()];
  const keeping = renewLockUntilLost(lock, deps, over.signal, () => lost.abort());
  try {
    return await work({ ...context, signal: AbortSignal.any([context.signal, lost.signal]) });
  } catch (error) {
    if (!lost.signal.aborted || context.signal.aborted) throw error;
  } finally {
    over.abort();
    await keeping;
    // If this fails, the lock expires by itself. Until then the agent can take it again.
    if (!lost.signal.aborted) await store.locks.keepUntilAgentEnds(id).catch(() => undefined);
  }
  const retrying = retryUntilAborted(context.signal);
  return retrying(() =>
    store.agents.update(id, (changing) => {
      const { id: name } = agent.spec.stage.agent;
      const message = `Agent ${name} was stopped, because it could not renew its lock on the task "${task}" within ${lockSeconds} seconds. Check the connection to the database, then start a new run.`;
      changing.applyViolation('LOCK_EXPIRED', message, { task, lockSeconds });
    }),
  );
}

type Lock = Parameters<Store['locks']['acquire']>[0];

async function awaitLock(
  lock: Lock,
  { store }: TaskDeps,
  { signal, hasWaited, setWaiting }: AgentWork,
  { phase, program, spec }: AgentRecord,
): Promise<void> {
  const retrying = retryUntilAborted(signal);
  let isShown = program?.wait?.code === 'task_locked';
  const update = (change: (changing: AgentLifecycle) => void): Promise<unknown> =>
    retrying(() => store.agents.update(lock.holder, change));
  for (let isTold = hasWaited; ; isTold = true) {
    if (await retrying(() => store.locks.hasExpired(lock))) await sleep(GRACE_MS);
    const holder = await retrying(() => store.locks.acquire(lock));
    if (holder === lock.holder) break;
    if (!isTold) {
      // The holder's ID contains that of its run.
      const holderRun = parseAgentWorkflowId(holder).runId;
      const isSameJob = await retrying(() => store.jobs.view({ run: spec.runId }).includesRun(holderRun));
      await update((changing) => changing.addFact('agent.waits', { task: lock.task, ...(isSameJob && { holder }) }));
    }
    if (!isShown)
      await update((changing) => void (changing.agent = setProgramWait(changing.agent, { code: 'task_locked' })));
    isShown = true;
    setWaiting(true);
    // Waiting here would block the worker for the agents that this one waits for. A turn, however, must not be retried.
    if (phase === 'BOOTSTRAP') {
      const message = `Agent ${lock.holder} is waiting for the task "${lock.task}", because another agent is working on it.`;
      throw ApplicationFailure.create({ message, category: 'BENIGN', nextRetryDelay: ASK_EVERY_MS });
    }
    await sleep(ASK_EVERY_MS, undefined, { signal }).catch(() => undefined);
    signal.throwIfAborted();
  }
  if (isShown) await update((changing) => void (changing.agent = setProgramWait(changing.agent, undefined)));
  setWaiting(false);
}

/**
 * Renews a lock until `signal` fires. Calls `onLost` early enough to end the work before another agent gets the task.
 */
async function renewLockUntilLost(
  lock: Lock,
  { store }: TaskDeps,
  signal: AbortSignal,
  onLost: () => void,
): Promise<void> {
  const ms = lock.seconds * 1_000;
  // The wall clock, because the lock also expires while this machine sleeps.
  let keptMs = Date.now();
  let askedMs = keptMs;
  for (;;) {
    await sleep(Math.min(ms / 10, AWAKE_WITHIN_MS), undefined, { signal }).catch(() => undefined);
    if (signal.aborted) return;
    if (Math.abs(Date.now() - askedMs) < ms / 10) continue;
    askedMs = Date.now();
    const holder = await waitAtMost(store.locks.acquire(lock), ms / 10, undefined).catch(() => undefined);
    if (holder === lock.holder) keptMs = askedMs;
    else if (holder !== undefined || askedMs - keptMs > ms * 0.6) return onLost();
  }
}
