import type { ActivityInterceptorsFactory, Worker } from '@temporalio/worker';
import { createFailure } from '../failures.ts';
import type { RecordedBy } from '../activities/recovery/workflow-history.ts';
import { redactSecrets } from '../policy/secrets.ts';
import type { Ledger } from '../store/ledger.ts';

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

/**
 * Refuses effects during a shutdown. The last polls of a worker may still deliver activities, and an effect would delay
 * the shutdown. The other activities of an executor are short.
 */
export function refuseEffectsOnShutdown(worker: () => Worker): ActivityInterceptorsFactory {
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
