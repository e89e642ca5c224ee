import { generateKeyPairSync, randomBytes, type KeyObject } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { formatFounderKey, signStatement } from '../../../src/activities/dispatch/founder-keys.ts';
import { digestOf } from '../../../src/contract/canonical.ts';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import type { NonDelegable } from '../../../src/contract/dispatch/non-delegable.ts';
import { openDesk, type Desk } from '../../support/desk.ts';
import { aDispatch } from '../../support/dispatches.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';

const founder = generateKeyPairSync('ed25519');
const stranger = generateKeyPairSync('ed25519');

let desk: Desk;
let receiver: Receiver;
beforeAll(async () => {
  receiver = await startReceiver();
  desk = await openDesk({ ...receiver.env, MANDATE_FOUNDER_KEYS: formatFounderKey('ada', founder.publicKey) });
});
afterAll(async () => {
  await desk.close();
  await receiver.close();
});

/** A draft that its proposer declares as the end of the venture. Each has a different action. */
function aDraft(overrides: Partial<DispatchRequest> = {}): DispatchRequest {
  const action = {
    kind: 'webhook',
    target: { url: `${receiver.url}/ok` },
    payload: { body: randomBytes(6).toString('hex') },
  };
  return aDispatch('', { action, approval: 'none', declared: ['venture_kill'], ...overrides });
}

async function attest(
  request: DispatchRequest,
  {
    scope = 'venture_kill',
    key = founder.privateKey,
    agoSeconds = 0,
  }: { readonly scope?: NonDelegable; readonly key?: KeyObject; readonly agoSeconds?: number } = {},
): Promise<void> {
  const statement = {
    id: randomBytes(16).toString('base64url'),
    founder: 'ada',
    scope,
    digest: digestOf(request.action),
    time: new Date(Date.now() - agoSeconds * 1_000).toISOString(),
    evidence: 'https://example.com/minutes/17',
  };
  await desk.store.attestations.saveAttestation(signStatement(statement, key));
}

const carriedOut = async (request: DispatchRequest): Promise<string> => (await desk.follow(request)).status;

describe('a restricted action', () => {
  it('runs once with a fresh attestation, and needs a new one to run again', async () => {
    const first = aDraft();
    const second = aDraft({ action: first.action });
    await attest(first);

    expect(await carriedOut(first)).toBe('completed');
    expect(await carriedOut(second)).toBe('terminal_unrecoverable');
    expect([first, second].map(({ draftId }) => receiver.count(draftId))).toEqual([1, 0]);
    const used = await desk.store.ledger.listEntries({ run: first.run, type: 'attestation.used' });
    expect(used.map(({ body }) => body)).toMatchObject([{ founder: 'ada', scope: 'venture_kill' }]);
  });

  it('runs only once if several copies try to use one attestation at the same time', async () => {
    const first = aDraft();
    const drafts = [first, ...[1, 2, 3].map(() => aDraft({ action: first.action }))];
    await attest(first);

    const ends = await Promise.all(drafts.map(carriedOut));

    expect(ends.filter((end) => end === 'completed')).toHaveLength(1);
    expect(ends.filter((end) => end === 'terminal_unrecoverable')).toHaveLength(3);
    expect(drafts.reduce((sum, { draftId }) => sum + receiver.count(draftId), 0)).toBe(1);
  });

  it.each([
    ['of another class', { scope: 'account_switch' as const }],
    ['that has expired', { agoSeconds: 901 }],
    ['by a stranger', { key: stranger.privateKey }],
  ])('is refused with an attestation %s, and uses nothing up', async (_what, options) => {
    const request = aDraft();
    await attest(request, options);

    expect(await carriedOut(request)).toBe('terminal_unrecoverable');
    expect(await desk.store.claims.get(request.draftId)).toBeUndefined();
    const scope: NonDelegable = 'scope' in options ? options.scope : 'venture_kill';
    const digest = digestOf(request.action);
    const found = await desk.store.attestations.listAttestations({ digest, scope, since: '2000-01-01T00:00:00.000Z' });
    expect(found).toMatchObject([{ usedBy: undefined }]);
  });

  it('needs two attestations if it has two restricted classes', async () => {
    const request = aDraft({ declared: ['venture_kill', 'account_switch'] });
    await attest(request);
    const both = aDraft({ declared: ['venture_kill', 'account_switch'] });
    await attest(both);
    await attest(both, { scope: 'account_switch' });

    expect(await carriedOut(request)).toBe('terminal_unrecoverable');
    expect(await carriedOut(both)).toBe('completed');
  });
});
