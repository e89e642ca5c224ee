import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { historyToJSON } from '@temporalio/common/proto-utils';
import { actionWorkflowId } from '../src/contract/ids.ts';
import type { ChatFacts } from './chats/consistency.ts';
import type { CustomerFacts } from './customers/consistency.ts';
import type { Environment } from './environment.ts';
import type { InvoiceFacts } from './invoices/consistency.ts';
import type { OutageFacts } from './outages/facts.ts';
import type { PaymentFacts } from './payment-consistency.ts';
import type { RunFacts } from './runs/consistency.ts';
import type { WageFacts } from './wages/consistency.ts';

// One cause shows in many drafts.
const MAX_DRAFTS = 20;

/** Keeps what tells why the books of some drafts do not balance: history, description, request, claim, arrivals. Returns where. */
export async function keepEvidence(
  { client, calls, store, receiver }: Environment,
  seed: string,
  draftIds: readonly string[],
): Promise<string> {
  const folder = await createFolder(seed);
  const wanted = new Set<unknown>(draftIds.slice(0, MAX_DRAFTS));
  const counts = await receiver.counts();
  const entries = [];
  for await (const entry of store.ledger.streamEntries()) if (wanted.has(entry.body['draftId'])) entries.push(entry);
  for (const draftId of draftIds.slice(0, MAX_DRAFTS)) {
    const handle = client.workflow.getHandle(actionWorkflowId(draftId));
    const history = await calls.attempt('history', () => handle.fetchHistory());
    const described = await calls.attempt('describe', () => handle.describe());
    const evidence = {
      request: await store.requests.get(draftId),
      claim: await store.claims.get(draftId),
      received: counts.get(draftId),
      ledger: entries.filter(({ body }) => body['draftId'] === draftId),
      pending: described?.raw.pendingActivities,
      history: history === undefined ? undefined : JSON.parse(historyToJSON(history)),
    };
    await writeFile(path.join(folder, `${draftId}.json`), JSON.stringify(evidence, undefined, 2));
  }
  return folder;
}

/** Keeps what was seen of the governed calls and runs, the last ledger, and the output of all processes. Returns where. */
export async function keepPaymentEvidence(
  { store, logFile }: Environment,
  seed: string,
  facts: PaymentFacts & {
    readonly chats: ChatFacts;
    readonly outages: readonly OutageFacts[];
    readonly runs: RunFacts;
    readonly invoices: InvoiceFacts;
    readonly customers: CustomerFacts;
    readonly wages: WageFacts;
  },
): Promise<string> {
  const folder = await createFolder(seed);
  const ledger: string[] = [];
  for await (const entry of store.ledger.streamEntries()) ledger.push(`${JSON.stringify(entry)}\n`);
  await writeFile(path.join(folder, 'ledger.jsonl'), ledger);
  await writeFile(path.join(folder, 'payments.json'), JSON.stringify(facts, undefined, 2));
  await copyFile(logFile, path.join(folder, path.basename(logFile)));
  return folder;
}

async function createFolder(seed: string): Promise<string> {
  const folder = path.join(os.tmpdir(), `mandate-soak-evidence-${seed}-${process.pid}`);
  await mkdir(folder, { recursive: true });
  return folder;
}
