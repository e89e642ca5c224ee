import { setTimeout as sleep } from 'node:timers/promises';
import { CallError, runApproved } from '../../packages/tools/index.ts';
import { createMandate } from '../../src/client.ts';
import type { Access } from '../chats/shop.ts';
import type { Fault } from '../consistency.ts';
import type { Environment } from '../environment.ts';
import type { CreditCall } from './call.ts';
import { checkOutages } from './consistency.ts';
import { readFacts } from './facts.ts';
import { CREDIT_AGENT } from './plan.ts';

const LOOK_MS = 1_000;
// After the disturbances. What has not ended by then is a fault.
const REST_MS = 300_000;
// These faults may only mean that a call has not ended yet.
const OPEN_BOOKS: ReadonlySet<Fault['book']> = new Set(['lost', 'undelivered', 'unreported']);

/**
 * Approves every request, polls and repeats the planned calls until all are at rest. It never calls `flushReports`,
 * because the library must resend its reports by itself.
 */
export async function recover(
  environment: Environment,
  calls: readonly CreditCall[],
  { access, leaving }: { readonly access: Access; readonly leaving: AbortSignal },
): Promise<void> {
  for (let disturbedAtMs = Date.now(); Date.now() < disturbedAtMs + REST_MS; await sleep(LOOK_MS)) {
    // These come first, so that they race against the resent reports.
    const repeated = calls.filter(({ sort, repeatAnswer }) => sort.isMadeAgain && repeatAnswer !== 'a result');
    await Promise.all(repeated.map((call) => call.makeAgain(access)));
    await approveAll(environment);
    await poll(calls, access);

    const facts = await Promise.all(calls.map((call) => readFacts(environment.store, call)));
    if (checkOutages(facts).every(({ book }) => !OPEN_BOOKS.has(book))) return;
    if (!leaving.aborted) disturbedAtMs = Date.now();
  }
}

async function approveAll({ client, calls, store }: Environment): Promise<void> {
  const mandate = createMandate(client);
  const open = await store.requests.listInbox({ agent: CREDIT_AGENT, limit: 100 });
  const vote = { by: 'ana', verdict: 'approve', reason: 'as planned' } as const;
  await Promise.all(
    open.map(({ requestId }) => calls.attempt('decide about a call', () => mandate.decide(requestId, vote))),
  );
}

async function poll(calls: readonly CreditCall[], access: Access): Promise<void> {
  const bySession = new Map(calls.map((call) => [call.session, call]));
  await runApproved({
    ...access,
    tools: (session) => bySession.get(session)?.governTool('poller', access),
    onOutcome: ({ session, status }) => bySession.get(session)?.delivered.push(status),
  }).catch((error: unknown) => {
    if (!(error instanceof CallError)) throw error;
  });
}
