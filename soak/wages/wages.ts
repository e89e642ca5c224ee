import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createMandate } from '../../src/client.ts';
import type { Environment } from '../environment.ts';
import type { Random } from '../random.ts';
import { isAttemptOver } from '../reconciler.ts';
import { readRunEnd } from '../runs/read-end.ts';
import type { WageFacts, WagePayment } from './consistency.ts';
import { PAYROLL, toPayrollRequest } from './plan.ts';

const RIVALS = 20;
/** The approver accepts the repeats of every tenth run. */
const ACCEPTS_EVERY = 10;
const LOOK_MS = 1_000;
// Without disturbances. A run that takes longer is a fault.
const REST_MS = 240_000;

/** Starts twenty runs with the same steps at once, month after month until `leaving`, and waits for them to end. */
export async function payWages(environment: Environment, random: Random, leaving: AbortSignal): Promise<WageFacts> {
  const { client, calls } = environment;
  const runs: WageFacts['runs'][number][] = [];
  const decisions = new Map<string, WageFacts['decisions'][number]>();

  async function start(month: number): Promise<string> {
    const runId = `${PAYROLL.name}-${random.id()}`;
    const send = () => createMandate(client).start(toPayrollRequest(runId, month), { runId });
    while ((await calls.attempt('start a run', send)) === undefined) await sleep(LOOK_MS);
    return runId;
  }

  async function finish(id: string, acceptsRepeats: boolean, haveOpened: Promise<unknown>): Promise<void> {
    await haveOpened;
    let end = await readRunEnd(environment, id);
    for (let disturbedAtMs = Date.now(); end.status === 'open' && Date.now() < disturbedAtMs + REST_MS;) {
      if (!leaving.aborted) disturbedAtMs = Date.now();
      await attendToRun(environment, id, acceptsRepeats, decisions);
      await sleep(LOOK_MS);
      end = await readRunEnd(environment, id);
    }
    runs.push({ id, ...end });
  }

  for (let month = 1; !leaving.aborted; month += 1) {
    const ids = await Promise.all(Array.from({ length: RIVALS }, () => start(month)));
    // A run that only opened after a payment wouldn't overlap with it.
    const haveOpened = Promise.all(ids.map((id) => awaitOpening(environment, id)));
    await Promise.all(ids.map((id, index) => finish(id, index % ACCEPTS_EVERY === 0, haveOpened)));
  }
  return { runs, payments: await listWagePayments(environment), decisions: [...decisions.values()] };
}

async function awaitOpening({ store }: Environment, runId: string): Promise<void> {
  while ((await store.runs.get(runId)) === undefined) await sleep(LOOK_MS);
}

/** Approves whatever doesn't say that a payment happens again, and reconciles unknown outcomes with the bank. */
async function attendToRun(
  environment: Environment,
  run: string,
  acceptsRepeats: boolean,
  decisions: Map<string, WageFacts['decisions'][number]>,
): Promise<void> {
  const { client, calls, store } = environment;
  const mandate = createMandate(client);
  for (const { requestId, question, draft } of await store.requests.listStates({ run, limit: 100 })) {
    if (question?.approval.status === 'pending') {
      const isRepeat = JSON.stringify([question.approval.action, question.subject]).includes('it happens again');
      const verdict = isRepeat && !acceptsRepeats ? 'reject' : 'approve';
      if (isRepeat) decisions.set(requestId, { run, verdict });
      await calls.attempt('decide about wages', () =>
        mandate.decide(requestId, { by: 'ana', verdict, reason: 'as planned' }),
      );
    }
    if (draft?.status !== 'needs_reconciliation') continue;
    const claim = await store.claims.get(requestId);
    const isOver = claim === undefined || isAttemptOver(claim);
    const isPaid = (await listWagePayments(environment)).some(({ actionId }) => actionId === requestId);
    if (!isPaid && !isOver) continue;
    const outcome = isPaid ? 'happened' : 'did_not_happen';
    await calls.attempt('reconcile', () => mandate.reconcile(requestId, { by: 'olga', outcome }));
  }
}

async function listWagePayments({ folder }: Environment): Promise<WagePayment[]> {
  const text = await readFile(path.join(folder, 'wages.jsonl'), { encoding: 'utf8', flag: 'a+' });
  return text
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as WagePayment);
}
