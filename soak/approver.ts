import { setTimeout as sleep } from 'node:timers/promises';
import { createMandate } from '../src/client.ts';
import type { Action } from '../src/contract/action.ts';
import { TOOL_CALL } from '../src/contract/call/call.ts';
import type { Agents } from './agents.ts';
import { createDirectReader } from './chats/approver.ts';
import type { Environment } from './environment.ts';
import type { Decision, Payment } from './payment-consistency.ts';
import type { Receiver } from './receiver.ts';
import { isAttemptOver } from './reconciler.ts';

/**
 * The person who decides about calls, and settles their unknown outcomes. She checks the receiver only if Mandate says
 * that a call may have happened, so she approves a second payment that it asks about without a warning.
 */
export interface Approver {
  readonly decisions: readonly Decision[];
  /** The jobs that she has been asked about. */
  readonly seen: ReadonlySet<string>;
  /** The jobs that she leaves undecided for now. */
  readonly postponed: Set<string>;
  start(): void;
  stop(): Promise<void>;
}

const LOOK_MS = 500;
const WARNING = /may have happened/i;

export function createApprover(environment: Environment, agents: Agents): Approver {
  const { client, calls, bank } = environment;
  const mandate = createMandate(client);
  const decisions: Decision[] = [];
  const seen = new Set<string>();
  const postponed = new Set<string>();
  // By request, so that she reads a postponed one only once.
  const jobIds = new Map<string, string>();
  const state = { isWorking: false };
  let working = Promise.resolve();

  const isPaid = async (id: string): Promise<boolean> =>
    (await listPayments(bank)).some(({ jobId, isTaken }) => jobId === id && isTaken);

  const send = async (
    decision: Omit<Decision, 'sentAtMs' | 'acceptedAtMs'>,
    say: () => Promise<{ readonly outcome: string }>,
  ): Promise<void> => {
    const sentAtMs = Date.now();
    const answer = await calls.attempt('decide about a call', say);
    // Without an answer, and also after `Recorded`, the decision may count.
    if (answer === undefined || answer.outcome === 'Recorded') decisions.push({ ...decision, sentAtMs });
    else if (answer.outcome === 'accepted') decisions.push({ ...decision, sentAtMs, acceptedAtMs: Date.now() });
  };

  const decide = async (requestId: string): Promise<void> => {
    if (postponed.has(jobIds.get(requestId) ?? '')) return;
    const request = await calls.attempt('read a request', () => mandate.request(requestId));
    const job = agents.jobs.get(getJobId(request?.action));
    if (request?.status !== 'pending' || job === undefined) return;
    seen.add(job.id);
    jobIds.set(requestId, job.id);
    if (postponed.has(job.id) || agents.isPaying(job.id)) return;
    const isWarned = WARNING.test(request.title);
    const verdict = isWarned && (await isPaid(job.id)) ? 'reject' : job.verdict;
    await send({ jobId: job.id, requestId, verdict, isWarned }, () =>
      mandate.decide(requestId, { by: 'ana', verdict, reason: 'as planned' }),
    );
  };

  const settle = async (requestId: string): Promise<void> => {
    const { store } = environment;
    const jobId = getJobId((await store.requests.get(requestId))?.state.draft?.request.action);
    // An action that a restore holds has no claim.
    const claim = await store.claims.get(requestId);
    const isOver = (claim === undefined || isAttemptOver(claim)) && !agents.isPaying(jobId);
    const verdict = (await isPaid(jobId)) ? 'happened' : 'did_not_happen';
    if (verdict === 'did_not_happen' && !isOver) return;
    await send({ jobId, requestId, verdict, isWarned: true }, () =>
      mandate.reconcile(requestId, { by: 'olga', outcome: verdict }),
    );
  };

  const work = async (): Promise<void> => {
    while (state.isWorking) {
      // A list that passes through Temporal and a worker costs much more, and she looks twice a second.
      const reader = createDirectReader(environment);
      const open = (await calls.attempt('read the inbox', () => reader.inbox())) ?? [];
      await Promise.all(open.filter(isCall).map(({ requestId }) => decide(requestId)));
      const unknown = (await calls.attempt('list the unknown', () => reader.unknowns())) ?? [];
      await Promise.all(unknown.filter(({ tool }) => tool === 'pay').map(({ draftId }) => settle(draftId)));
      await sleep(LOOK_MS);
    }
  };

  return {
    decisions,
    seen,
    postponed,
    start() {
      state.isWorking = true;
      working = work();
    },
    stop() {
      state.isWorking = false;
      return working;
    },
  };
}

function getJobId(action: Action | undefined): string {
  const id = action?.payload['job'];
  return typeof id === 'string' ? id : '';
}

function isCall({ kind }: { readonly kind: string }): boolean {
  return kind === TOOL_CALL;
}

/** Returns what has reached the receiver of the agents' payments, in its order. */
export async function listPayments(bank: Receiver): Promise<Payment[]> {
  const arrivals = await bank.arrivals();
  return arrivals.flatMap(({ id, what, atMs }) => {
    const [jobId = '', actionId = ''] = id.split('/');
    return what === 'taken' || what === 'refused' ? { jobId, actionId, atMs, isTaken: what === 'taken' } : [];
  });
}
