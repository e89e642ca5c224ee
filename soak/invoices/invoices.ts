import { setTimeout as sleep } from 'node:timers/promises';
import { createMandate } from '../../src/client.ts';
import type { Environment } from '../environment.ts';
import type { Restore } from '../restore-notes.ts';
import type { Random } from '../random.ts';
import { readRunEnd } from '../runs/read-end.ts';
import { decideInvoices, listInvoicePayments, settleInvoices } from './approver.ts';
import type { InvoiceFacts } from './consistency.ts';
import { CLERK, INVOICES, toClerkRequest, type Invoice } from './plan.ts';

const RIVALS = 2;
const LOOK_MS = 500;
// Without disturbances. A run that takes longer is a fault.
const REST_MS = 240_000;

/** Runs that race to pay the same invoices, which share a budget. */
export interface Invoices {
  keepBusy(leaving: AbortSignal): Promise<void>;
  planRestore(
    temporal: Restore['temporal'],
  ): Record<'beforeBackup' | 'beforeLoss' | 'afterRestore', () => Promise<void>>;
  gather(): Promise<InvoiceFacts>;
}

export function createInvoices(environment: Environment, random: Random): Invoices {
  const { client, calls } = environment;
  const runs: InvoiceFacts['runs'][number][] = [];
  const approved = new Set<string>();
  const ends: string[] = [];

  async function start(vendor: string, invoices: readonly Invoice[]): Promise<string> {
    const runId = `${CLERK.name}-${random.id()}`;
    const request = toClerkRequest(runId, vendor, invoices);
    while ((await calls.attempt('start a run', () => createMandate(client).start(request, { runId }))) === undefined)
      await sleep(LOOK_MS);
    return runId;
  }

  /** The time limit starts at `leaving`. */
  async function decideUntil(isDone: () => Promise<boolean>, leaving = AbortSignal.abort()): Promise<void> {
    for (let disturbedAtMs = Date.now(); !(await isDone()) && Date.now() < disturbedAtMs + REST_MS;) {
      await sleep(LOOK_MS);
      if (!leaving.aborted) disturbedAtMs = Date.now();
      await decideInvoices(environment, approved);
    }
  }

  async function finish(ids: readonly string[], leaving?: AbortSignal): Promise<void> {
    const observe = () => Promise.all(ids.map(async (id) => ({ id, ...(await readRunEnd(environment, id)) })));
    await decideUntil(async () => {
      const haveEnded = (await observe()).every(({ status }) => status !== 'open');
      return !(await settleInvoices(environment)) && haveEnded;
    }, leaving);
    runs.push(...(await observe()));
  }

  async function race(vendor: string, during: string, leaving?: AbortSignal): Promise<void> {
    const ids = await Promise.all(Array.from({ length: RIVALS }, () => start(vendor, INVOICES)));
    await finish(ids, leaving);
    for (const run of ids) {
      for (const { draft } of await environment.store.requests.listStates({ run, limit: 100 }))
        ends.push(`${during}, ${draft?.status === 'rejected' ? draft.errorCause?.code : draft?.status}`);
    }
  }

  return {
    async keepBusy(leaving) {
      for (let round = 1; !leaving.aborted; round += 1) await race(`vendor-${round}`, 'kills', leaving);
    },

    planRestore(temporal) {
      const vendor = `vendor-${temporal}`;
      return {
        beforeBackup: async () => finish([await start(vendor, ['first'])]),
        /** Spends the rest of the budget, and leaves one outcome unknown. */
        async beforeLoss() {
          await start(vendor, ['second', 'unanswered']);
          await decideUntil(async () => {
            const payments = await listInvoicePayments(environment);
            return payments.filter((each) => each.vendor === vendor).length >= 3;
          });
        },
        afterRestore: () => race(vendor, temporal),
      };
    },

    async gather() {
      return { runs, ends, approved: [...approved], payments: await listInvoicePayments(environment) };
    },
  };
}
