import { setTimeout as sleep } from 'node:timers/promises';
import type { Mandate } from '../../client.ts';
import type { Config } from '../../config/config.ts';
import { readSharing } from '../../dev/sharing.ts';
import type { ServedRequest } from '../../server/routes.ts';
import type { Store } from '../../store/open.ts';
import { endOnDemand, isOnDemand } from '../../integrations/hook/on-demand.ts';
import { BACKGROUND_IDLE_HOURS } from '../../integrations/hook/start-in-background.ts';
import { withBareStore } from '../access/store.ts';

type Lists = Pick<Mandate, 'agentSessions' | 'runs'>;

interface UsageWatch {
  readonly onServed: (request: ServedRequest) => void;
  /**
   * Resolves after `idleMs` milliseconds without runs, calls of agents, open requests and approved actions that wait.
   * For a server that only hooks use, visits of the page count instead of the calls that need no person. Once something
   * else has used that server, it waits as long as others in the background.
   */
  waitUntilIdle(mandate: Lists, idleMs: number): Promise<void>;
}

const LONGEST_POLL_MS = 60_000;
const OTHER_AGENTS = /^\/(?:api|mcp|events\/.)/;
// Hooks, and commands such as `mandate status`.
const NO_VISIT = /^\/(?:agent-calls|live|ready|health)$/;

export function createUsageWatch(config: Config): UsageWatch {
  const { dataFolder } = config;
  const startedMs = Date.now();
  let wasOnDemand = isOnDemand(dataFolder);
  let visitedMs = 0;
  let hasOtherUsers = false;
  return {
    onServed({ route, status }) {
      if (OTHER_AGENTS.test(route)) hasOtherUsers ||= status < 400;
      else if (!NO_VISIT.test(route)) visitedMs = Date.now();
    },

    async waitUntilIdle(mandate, idleMs) {
      let busyMs = Date.now();
      const hasNewWork = createWorkReader(config);
      for (;;) {
        // The timer need not keep the process running, because the servers do.
        await sleep(Math.min(idleMs, LONGEST_POLL_MS), undefined, { ref: false });
        try {
          wasOnDemand ||= isOnDemand(dataFolder);
          if (await hasNewWork(wasOnDemand)) busyMs = Date.now();
          if (wasOnDemand && Math.max(busyMs, visitedMs) > Date.now() - idleMs) continue;
          if (wasOnDemand && isOnDemand(dataFolder)) {
            if (!hasOtherUsers && readSharing(dataFolder) === undefined && !(await hadRuns(mandate, startedMs))) return;
            endOnDemand(dataFolder);
          }
          const sinceMs = Date.now() - (wasOnDemand ? BACKGROUND_IDLE_HOURS * 3_600_000 : idleMs);
          if (busyMs <= sinceMs && !(await hadCalls(mandate, sinceMs)) && !(await hadRuns(mandate, sinceMs))) return;
        } catch {
          // Work may wait in a database that does not answer.
        }
      }
    },
  };
}

/** Returns a function that tells whether work waits. With `countsPast`, also whether some has come and gone. */
function createWorkReader(config: Config): (countsPast: boolean) => Promise<boolean> {
  let seen: number | undefined;
  const hasNewEntries = async ({ ledger, routes }: Store): Promise<boolean> => {
    const before = seen;
    seen = (await ledger.getLastEntry())?.position ?? 0;
    const entries = before === undefined ? undefined : await ledger.listEntries({ afterPosition: before });
    // A notification about denials is sent some minutes after the last one.
    const channels =
      (await routes.findChangedRoute('calls_denied'))?.channels ?? config.notifications.routes.calls_denied;
    return entries?.some(({ type }) => type !== 'call.denied' || (channels ?? []).length > 0) ?? true;
  };
  return (countsPast) =>
    withBareStore(config, async (store) => {
      const { requests, waiting } = await store.readStatus(Date.now());
      const isWaiting = [...Object.values(requests), ...Object.values(waiting)].some(({ count }) => count > 0);
      return (countsPast && (await hasNewEntries(store))) || isWaiting;
    });
}

async function hadCalls(mandate: Lists, sinceMs: number): Promise<boolean> {
  return (await mandate.agentSessions()).some(({ lastCallAt }) => Date.parse(lastCallAt) > sinceMs);
}

async function hadRuns(mandate: Lists, sinceMs: number): Promise<boolean> {
  const runs = await mandate.runs({ limit: Infinity });
  return runs.some(
    ({ status, endedAt = '' }) => status === 'running' || status === 'paused' || Date.parse(endedAt) > sinceMs,
  );
}
