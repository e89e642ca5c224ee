import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { copyFile, copyPostgresql } from '../../support/backup.ts';
import { describeOnPostgresql } from '../../support/databases.ts';
import { aDispatch, approve, outcomeOf, requestOf, startDispatch } from '../../support/dispatches.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { startChildWorker } from '../../support/start-child-worker.ts';
import { until } from '../../support/until.ts';
import { selectRepetitions } from '../../support/repetitions.ts';

let receiver: Receiver;
beforeAll(async () => {
  receiver = await startReceiver();
});
afterAll(async () => receiver.close());

type Copy = (mandate: Mandate) => Promise<{ restore(): void | Promise<void> }>;

/** The outcome according to the workflow and the database, and the number of deliveries. */
interface Ending {
  readonly workflow: string;
  readonly database: string;
  readonly deliveries: number;
}

/** Replaces the database of a worker and an executor in separate processes during an effect. */
async function replaceDuring(answer: string, copy: Copy, env: Record<string, string> = {}): Promise<Ending> {
  const mandate = await startMandate({ env: { ...receiver.env, ...env }, roles: [] });
  const processes = [
    await startChildWorker(mandate, { roles: ['worker'] }),
    await startChildWorker(mandate, { roles: ['executor'] }),
  ];
  try {
    const request = aDispatch(`${receiver.url}${answer}`);
    const handle = await startDispatch(mandate.client, request);
    await requestOf(handle);
    const database = await copy(mandate);
    await approve(mandate.client, handle);
    await until('the delivery', () => receiver.count(request.draftId) === 1);

    await database.restore();

    const workflow = await handle.result().then(
      ({ status }) => status,
      ({ cause }: { cause: { type: string } }) => cause.type,
    );
    await until(
      'everything being stopped',
      async () => (await mandate.store.globalStops.getGlobalStop())?.by === 'mandate',
    );
    const { status } = await outcomeOf(handle);
    return { workflow, database: status, deliveries: receiver.count(request.draftId) };
  } finally {
    for (const each of processes) await each.kill();
    await mandate.stop();
  }
}

const ENDINGS: readonly (readonly [answer: string, ending: Ending])[] = [
  ['/slow/8000', { workflow: 'completed', database: 'completed', deliveries: 1 }],
  ['/slow-500/8000', { workflow: 'RequestLost', database: 'needs_reconciliation', deliveries: 1 }],
];

describe('a SQLite file that is replaced under running processes', () => {
  it.each(selectRepetitions(ENDINGS))('starts no effect twice when the receiver answers %s', async (answer, ending) => {
    const copy: Copy = async ({ folder }) => copyFile(path.join(folder, 'mandate.db'));

    expect(await replaceDuring(answer, copy)).toEqual(ending);
  });
});

describeOnPostgresql('a database that is restored under running processes', (fresh) => {
  it.each(selectRepetitions(ENDINGS))('starts no effect twice when the receiver answers %s', async (answer, ending) => {
    const { location } = await fresh();
    const url = 'url' in location ? location.url : '';

    expect(await replaceDuring(answer, () => copyPostgresql(url), { DATABASE_URL: url })).toEqual(ending);
  });
});
