import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createArtifactStore } from '../../../src/store/artifact-store.ts';
import { createDirectoryRegistry } from '../../../src/kinds/publish/directory-registry.ts';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { backUp } from '../../support/backup.ts';
import {
  aDispatch,
  approve,
  becomes,
  dispatchApproved,
  reconcile,
  requestOf,
  startDispatch,
  type DispatchHandle,
} from '../../support/dispatches.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { startChildWorker, type ChildWorker } from '../../support/start-child-worker.ts';
import { until } from '../../support/until.ts';

let receiver: Receiver;
beforeAll(async () => {
  receiver = await startReceiver();
});
afterAll(async () => receiver.close());

const draftTo = (what: string, overrides: Partial<DispatchRequest> = {}): DispatchRequest =>
  aDispatch(`${receiver.url}${what}`, overrides);

interface Killing {
  readonly namespace: string;
  /** The point at which the executor is killed. Default: during its effect. */
  readonly at?: 'before the claim' | 'after the claim' | 'before the settlement';
  readonly draft: (mandate: Mandate) => DispatchRequest | Promise<DispatchRequest>;
  /** Default: another executor replaces it. */
  readonly alone?: boolean;
}

/** Kills an executor that executes an approved draft. Once everything is settled, the ledger must verify. */
async function withKilled(
  { namespace, at, draft, alone = false }: Killing,
  test: (handle: DispatchHandle, request: DispatchRequest, mandate: Mandate) => Promise<void>,
): Promise<void> {
  const mandate = await startMandate({ namespace, env: receiver.env, roles: ['worker'] });
  const victim = await startChildWorker(mandate, { roles: ['executor'], holdAt: at });
  try {
    const request = await draft(mandate);
    const handle = await dispatchApproved(mandate.client, request);
    await (at === undefined ? until('the delivery', () => receiver.count(request.draftId) === 1) : victim.held());
    await victim.kill();
    if (!alone) await mandate.work(['executor']);

    await test(handle, request, mandate);

    expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
  } finally {
    await victim.kill();
    await mandate.stop();
  }
}

async function effectsOf(mandate: Mandate, { run }: DispatchRequest): Promise<string[]> {
  return (await mandate.recorded(run)).filter((type) => type.startsWith('effect.'));
}

/** A draft that publishes a file that a check of its run has validated. */
async function aPublication({ store, config }: Mandate): Promise<DispatchRequest> {
  const folder = await mkdtemp(path.join(tmpdir(), 'mandate-notes-'));
  const file = path.join(folder, 'notes.txt');
  await writeFile(file, 'These bytes were checked.\n');
  const { digest, size } = await createArtifactStore(path.join(config.dataFolder, 'artifacts')).storeFile(file);
  await rm(folder, { recursive: true });
  const request = draftTo('', {
    action: {
      kind: 'deploy_publish_prevalidated_artifact',
      target: { registry: 'directory:notes', name: 'notes', version: '1.0.0' },
      payload: { artifact: 'notes.txt', digest },
    },
  });
  const time = new Date().toISOString();
  const { checksum } = await store.outputs.saveOutputAsLatest({
    run: request.run,
    stage: 'write',
    agent: 'agent-1',
    phase: 'EXECUTE',
    class: 'beta',
    name: 'notes.txt',
    content: { digest, size },
    artifactDigest: digest,
    time,
  });
  await store.outputs.markValidated({ run: request.run, stage: 'write', checksums: [checksum], by: 'read', time });
  return request;
}

describe.concurrent('an executor that is killed', () => {
  it('before its claim has started nothing: the next executor executes the draft once', () =>
    withKilled(
      { namespace: 'kill-1', at: 'before the claim', draft: () => draftTo('/ok') },
      async (handle, request, mandate) => {
        expect(await handle.result()).toMatchObject({ status: 'completed', result: 'executed' });
        expect(receiver.count(request.draftId)).toBe(1);
        expect((await mandate.recorded(request.run)).slice(-2)).toEqual(['effect.claimed', 'effect.settled']);
      },
    ));

  it('between its claim and its effect leaves an unknown outcome, which a person settles', () =>
    withKilled({ namespace: 'kill-2', at: 'after the claim', draft: () => draftTo('/ok') }, async (handle, request) => {
      await becomes(handle, 'needs_reconciliation');
      const answer = await reconcile(handle, 'did_not_happen', { reason: 'the receiver knows nothing of it' });

      expect(answer).toEqual({ outcome: 'accepted', status: 'completed_with_error' });
      expect(await handle.result()).toMatchObject({ status: 'completed_with_error' });
      expect(receiver.count(request.draftId)).toBe(0);
    }));

  it('during its effect leaves an unknown outcome without a second attempt', () =>
    withKilled({ namespace: 'kill-3', draft: () => draftTo('/hold') }, async (handle, request) => {
      await becomes(handle, 'needs_reconciliation');
      await reconcile(handle, 'happened', { url: receiver.url });

      expect(await handle.result()).toMatchObject({ status: 'completed', receipt: { settledBy: 'olga' } });
      expect(receiver.count(request.draftId)).toBe(1);
    }));

  it('during a long effect is missed within the minute, though no other executor takes its place', () =>
    withKilled(
      { namespace: 'kill-8', draft: () => draftTo('/hold', { timeoutSeconds: 3_600 }), alone: true },
      async (handle) => {
        // The heartbeat times out first, and then the wait for an executor that could look the effect up.
        const outcome = await becomes(handle, 'needs_reconciliation', 150);
        // There is no lookup, so a person settles the outcome.
        const answer = await reconcile(handle, 'happened', { url: receiver.url });

        expect(outcome).toMatchObject({ result: 'unknown', error: expect.stringMatching(/stopped responding/) });
        expect(answer).toEqual({ outcome: 'accepted', status: 'completed' });
        expect(await handle.result()).toMatchObject({ status: 'completed' });
      },
    ));

  it('between the effect and its record leaves an unknown outcome if there is no lookup', () =>
    withKilled(
      { namespace: 'kill-4', at: 'before the settlement', draft: () => draftTo('/ok') },
      async (handle, request, mandate) => {
        await becomes(handle, 'needs_reconciliation');
        await reconcile(handle, 'happened');

        expect(await handle.result()).toMatchObject({ status: 'completed' });
        expect(receiver.count(request.draftId)).toBe(1);
        expect((await effectsOf(mandate, request)).slice(-2)).toEqual(['effect.unknown', 'effect.reconciled']);
      },
    ));

  it('between the effect and its record is settled by the lookup', () =>
    withKilled(
      { namespace: 'kill-5', at: 'before the settlement', draft: aPublication },
      async (handle, request, mandate) => {
        expect(await handle.result()).toMatchObject({
          status: 'completed',
          receipt: { name: 'notes', version: '1.0.0' },
        });
        const published = path.join(mandate.config.registriesFolder, 'notes', 'notes', '1.0.0', 'notes.txt');
        expect(await readFile(published, 'utf8')).toBe('These bytes were checked.\n');
        // Operators are notified of a slow lookup, which is recorded at any time.
        const reconciled = await mandate.store.ledger.listEntries({ run: request.run, type: 'effect.reconciled' });
        expect(reconciled).toMatchObject([{ body: { by: 'witness', status: 'completed' } }]);
        expect((await effectsOf(mandate, request)).at(-1)).toBe('effect.reconciled');
      },
    ));

  it('is outlived by its effect: the lookup finds one that shows up late', () =>
    withKilled(
      { namespace: 'kill-6', at: 'after the claim', draft: aPublication },
      async (handle, request, mandate) => {
        await becomes(handle, 'needs_reconciliation');
        const { digest } = request.action.payload as { digest: string };
        await createDirectoryRegistry(mandate.config.registriesFolder, 'directory:notes').publish({
          name: 'notes',
          version: '1.0.0',
          digest,
          file: 'notes.txt',
          bytes: new TextEncoder().encode('These bytes were checked.\n'),
          draftId: request.draftId,
        });

        expect(await handle.result()).toMatchObject({ status: 'completed', receipt: { digest } });
        expect((await effectsOf(mandate, request)).slice(-2)).toEqual(['effect.unknown', 'effect.reconciled']);
      },
    ));
});

describe.concurrent('an executor that is killed during its effect, whose claim is then lost in a restore', () => {
  it.each([
    ['before', 'kill-10', 0],
    ['after', 'kill-11', 7_000],
  ])(
    "isn't followed by a second attempt: killed %s its first regular heartbeat",
    async (_when, namespace, runsForMs) => {
      const mandate = await startMandate({ namespace, env: receiver.env, roles: ['worker'] });
      let victim: ChildWorker | undefined;
      try {
        const request = draftTo('/hold', { timeoutSeconds: 600 });
        const handle = await dispatchApproved(mandate.client, request);
        await becomes(handle, 'approved');
        const backup = backUp(path.join(mandate.folder, 'mandate.db'));
        victim = await startChildWorker(mandate, { roles: ['executor'] });
        await until('the delivery', () => receiver.count(request.draftId) === 1);
        await sleep(runsForMs);

        await victim.kill();
        backup.restore();
        await mandate.work(['executor']);

        await expect(handle.result()).rejects.toMatchObject({ cause: { type: 'RequestLost' } });
        expect(receiver.count(request.draftId)).toBe(1);
      } finally {
        await victim?.kill();
        await mandate.stop();
      }
    },
  );
});

describe.concurrent('a whole process that is killed', () => {
  it('while a person is asked loses nothing, not even the answer that came meanwhile', async () => {
    const mandate = await startMandate({ namespace: 'kill-7', env: receiver.env, roles: [] });
    const victim = await startChildWorker(mandate, { roles: ['worker', 'executor', 'agents'] });
    try {
      const request = draftTo('/ok', { approval: { approvers: [{ id: 'ana' }, { id: 'ben' }], rule: { quorum: 2 } } });
      const handle = await startDispatch(mandate.client, request);
      await requestOf(handle);
      await approve(mandate.client, handle, 'ana');
      await until('the first vote', async () => (await mandate.recorded(request.run)).includes('approval.decision'));

      await victim.kill();
      await approve(mandate.client, handle, 'ben');
      await mandate.work();

      expect(await handle.result()).toMatchObject({ status: 'completed' });
      expect(receiver.count(request.draftId)).toBe(1);
      const decisions = (await mandate.store.ledger.listEntries({ run: request.run }))
        .filter(({ type }) => type === 'approval.decision')
        .map(({ body }) => body['by']);
      expect(decisions).toEqual(['ana', 'ben']);
      expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
    } finally {
      await victim.kill();
      await mandate.stop();
    }
  });
});
