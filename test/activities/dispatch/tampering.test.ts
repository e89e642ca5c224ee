import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import Sqlite from 'libsql';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { verifyLedger } from '../../../src/policy/verify-ledger.ts';
import { ALLOW_TAMPERING } from '../../support/databases.ts';
import { openDesk, type Desk } from '../../support/desk.ts';
import { aDispatch } from '../../support/dispatches.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';

let desk: Desk;
let receiver: Receiver;
beforeAll(async () => {
  receiver = await startReceiver();
  desk = await openDesk(receiver.env);
});
afterAll(async () => {
  await desk.close();
  await receiver.close();
});

/** Changes a row past the store. */
function change(statement: string, ...values: string[]): void {
  const database = new Sqlite(desk.file, { timeout: 5_000 });
  try {
    expect(database.prepare(statement).run(...values).changes).toBe(1);
  } finally {
    database.close();
  }
}

describe('tampering with the database', () => {
  it("can't make the executor run an action that differs from the approved one", async () => {
    const request = aDispatch(`${receiver.url}/ok`);
    await desk.propose(request);
    await desk.tell(request.draftId, 'approve', 'ana');

    change("update requests set state = replace(state, 'Monday', 'Tuesday') where id = ?", request.draftId);

    const error = expect.stringMatching(/bad_digest/);
    expect(await desk.goOn(request.draftId)).toMatchObject({ status: 'verify_failed', error });
    expect(receiver.count(request.draftId)).toBe(0);
  });

  it("can't redirect the lookup of an unknown outcome by changing its claim", async () => {
    const request = aDispatch(`${receiver.url}/answer/500`, { approval: 'none' });
    await desk.follow(request);

    // At this address, the receiver would confirm the delivery.
    change("update effect_claims set draft = replace(draft, '/answer/', '/kept/') where draft_id = ?", request.draftId);
    await desk.lookUp(request.draftId);

    expect(await desk.outcome(request.draftId)).toMatchObject({ status: 'needs_reconciliation' });
  });

  it('is detected in a ledger entry', async () => {
    const request = aDispatch(`${receiver.url}/ok`, { approval: 'none' });
    await desk.follow(request);
    const [settled] = await desk.store.ledger.listEntries({ run: request.run, type: 'effect.settled' });
    expect(await verifyLedger(desk.store.ledger.streamEntries())).toMatchObject({ ok: true });
    const { body, entryId = '' } = settled ?? { body: {} };

    const database = new Sqlite(desk.file, { timeout: 5_000 });
    database.exec(ALLOW_TAMPERING.sqlite);
    database.close();
    change('update ledger set body = ? where entry_id = ?', JSON.stringify({ ...body, forged: true }), entryId);
    const broken = await verifyLedger(desk.store.ledger.streamEntries());
    change('update ledger set body = ? where entry_id = ?', JSON.stringify(body), entryId);

    expect(broken).toMatchObject({ ok: false, broken: { entryId } });
  });

  it("can't publish an output whose digest was changed", async () => {
    const run = `run-${randomBytes(6).toString('hex')}`;
    const [good = '', evil = ''] = await Promise.all(['good', 'evil'].map(keep));
    const time = new Date().toISOString();
    const { checksum } = await desk.store.outputs.saveOutputAsLatest({
      run,
      stage: 'pack',
      agent: 'agent-1',
      phase: 'EXECUTE',
      class: 'alpha',
      name: 'site',
      content: { digest: good },
      artifactDigest: good,
      time,
    });
    await desk.store.outputs.markValidated({ run, stage: 'pack', checksums: [checksum], by: 'check', time });

    change('update outputs set artifact_digest = ? where run = ?', evil, run);
    const action = {
      kind: 'deploy_publish_prevalidated_artifact',
      target: { registry: 'directory:site', name: 'site', version: '1.0.0' },
      payload: { artifact: 'site.txt', digest: evil },
    };
    const outcome = await desk.follow(aDispatch('', { run, approval: 'none', action }));

    expect(outcome).toMatchObject({ status: 'verify_failed', error: expect.stringContaining('has validated') });
  });
});

async function keep(text: string): Promise<string> {
  const file = join(desk.folder, `${text}.txt`);
  await writeFile(file, text);
  return (await desk.deps.artifacts.storeFile(file)).digest;
}
