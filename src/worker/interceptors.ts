import type { ActivityInterceptorsFactory, Worker } from '@temporalio/worker';
import { STATUS_SEARCH_ATTRIBUTE } from '../contract/ids.ts';
import type { RunProgress } from '../contract/run/run-progress.ts';
import { createFailure } from '../failures.ts';
import type { RecordedBy } from '../activities/recovery/workflow-history.ts';
import { waitAtMost } from '../lib/wait.ts';
import { redactSecrets } from '../values/secrets.ts';
import type { Ledger } from '../store/ledger.ts';
import { areAttributesUsable, type Services } from '../temporal/registration.ts';

/** Redacts credentials in activity errors, which appear in Temporal's history and the log. */
export const redactingInterceptor: ActivityInterceptorsFactory = () => ({
  inbound: {
    async execute(input, next) {
      try {
        return await next(input);
      } catch (error) {
        for (let each = error; each instanceof Error; each = each.cause) {
          for (const part of ['message', 'stack'] as const) {
            const value = redactSecrets(each[part] ?? '');
            // Some errors have a read-only message.
            if (value !== each[part]) Object.defineProperty(each, part, { value });
          }
        }
        throw error;
      }
    },
  },
});

/**
 * Adds the hash of the ledger's first entry to a workflow's history. It identifies the database of the workflow,
 * because several databases can share a namespace.
 */
export function addLedgerIdToOpeningResults(ledger: Pick<Ledger, 'getFirstEntry'>): ActivityInterceptorsFactory {
  return ({ info }) => ({
    inbound: {
      async execute(input, next) {
        const answer = await next(input);
        if (info.activityType !== 'open' && info.activityType !== 'openRun') return answer;
        const origin = await ledger.getFirstEntry();
        return { ...(answer as object), ...(origin && ({ ledger: origin.hash } satisfies RecordedBy)) };
      },
    },
  });
}

// The server allows few such queries each second.
const ASK_AGAIN_MS = 60_000;
// The end of a run does not wait for a slow list.
const ANSWER_WITHIN_MS = 2_000;

/**
 * Tells a run that ends whether its namespace has the attribute `MandateStatus`. The workflow cannot try it out,
 * because the server fails each task that sets an unknown attribute.
 */
export function addStatusAttributeToReports(connection: Services, namespace: string): ActivityInterceptorsFactory {
  let usableUntil = -Infinity;
  const hasAttribute = async (): Promise<boolean> => {
    if (performance.now() < usableUntil) return true;
    const isUsable = await areAttributesUsable(connection, namespace, STATUS_SEARCH_ATTRIBUTE).catch(() => false);
    if (isUsable) usableUntil = performance.now() + ASK_AGAIN_MS;
    return isUsable;
  };
  return ({ info }) => ({
    inbound: {
      async execute(input, next) {
        const answer = await next(input);
        if (info.activityType !== 'openRun' && info.activityType !== 'judgeRun') return answer;
        const progress = answer as RunProgress;
        if (progress.report === undefined) return answer;
        const hasStatusAttribute = await waitAtMost(hasAttribute(), ANSWER_WITHIN_MS, false);
        return { ...progress, hasStatusAttribute } satisfies RunProgress;
      },
    },
  });
}

/**
 * Refuses effects during a shutdown. The last polls of a worker may still deliver activities, and an effect would delay
 * the shutdown. The other activities of an executor are short.
 */
export function refuseEffectsOnShutdown(worker: () => Pick<Worker, 'getState'>): ActivityInterceptorsFactory {
  return ({ info }) => ({
    inbound: {
      execute(input, next) {
        if (info.activityType !== 'carryOut' || worker().getState() === 'RUNNING') return next(input);
        throw createFailure(
          'NothingStarted',
          'This executor is shutting down. Another executor will execute the action.',
        );
      },
    },
  });
}
