import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { canonicalize, digestOf } from '../../../src/contract/canonical.ts';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { buildReport } from '../../../src/policy/run/report.ts';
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

const EDITED = { text: 'Ship it on Tuesday, \u00e9 and \u2028.', nested: [1, { a: null }] };

const digestWith = ({ action }: DispatchRequest, body: JsonObject): string =>
  digestOf({ ...action, payload: { body } });

async function approvedAs(
  body: JsonObject,
  path = '/ok',
  overrides: Partial<DispatchRequest> = {},
): Promise<DispatchRequest> {
  const approval = { approvers: [{ id: 'ana' }, { id: 'ben' }], editable: ['body'] };
  const request = aDispatch(`${receiver.url}${path}`, { approval, ...overrides });
  await desk.propose(request);
  await desk.tell(request.draftId, 'approve', { by: 'ana', edits: { body } });
  return request;
}

describe('an action that an approver has edited', () => {
  it('is executed byte for byte in its edited form', async () => {
    const request = await approvedAs(EDITED);

    const outcome = await desk.goOn(request.draftId);

    const digests = [digestOf(request.action), digestWith(request, EDITED)];
    expect(outcome).toMatchObject({ status: 'completed', digest: digests[1], digests });
    expect(receiver.bodies(request.draftId)).toEqual([canonicalize(EDITED)]);
    const entries = await desk.store.ledger.listEntries({ run: request.run });
    const types = entries.map(({ type }) => type);
    expect(types.slice(types.indexOf('approval.ended'))).toEqual([
      'approval.ended',
      'draft.edited',
      'effect.claimed',
      'effect.settled',
    ]);
    const bodyOf = (type: string): unknown => entries.find((entry) => entry.type === type)?.body;
    expect(bodyOf('draft.edited')).toMatchObject({ from: digests[0], to: digests[1], by: 'ana' });
    expect(bodyOf('effect.claimed')).toMatchObject({ digest: digests[1] });
    expect(buildReport(entries).effects).toMatchObject([{ status: 'completed', digests }]);
    expect((await desk.store.claims.get(request.draftId))?.signed?.draft.payload).toEqual({ body: EDITED });
  });

  it('keeps a single digest if the edit changed nothing', async () => {
    const request = await approvedAs({ text: 'Ship it on Monday.' });

    const outcome = await desk.goOn(request.draftId);

    expect(outcome).toMatchObject({ status: 'completed', digest: digestOf(request.action) });
    expect(outcome.digests).toBeUndefined();
  });

  it('is not approved if the edited action is invalid', async () => {
    const request = aDispatch('', {
      action: {
        kind: 'deploy_publish_prevalidated_artifact',
        target: { registry: 'directory:notes', name: 'notes', version: '1.0.0' },
        payload: { artifact: 'notes.txt', digest: `sha256:${'a'.repeat(64)}` },
      },
      approval: { approvers: [{ id: 'ana' }], editable: ['digest'] },
    });
    await desk.propose(request);

    await desk.tell(request.draftId, 'approve', { by: 'ana', edits: { digest: 'none' } });

    expect(await desk.recorded(request.run)).toContain('approval.refused');
    expect(await desk.goOn(request.draftId)).toMatchObject({ status: 'pending' });
  });

  it('needs an attestation of its edited form if it is restricted', async () => {
    const request = await approvedAs(EDITED, '/ok', { declared: ['venture_kill'] });

    const outcome = await desk.goOn(request.draftId);

    expect(outcome).toMatchObject({ status: 'terminal_unrecoverable' });
    expect(outcome.error).toContain(digestWith(request, EDITED));
  });

  it('is reconciled in its edited form after an unknown outcome', async () => {
    const request = await approvedAs(EDITED, '/answer/500');
    const digest = digestWith(request, EDITED);

    expect(await desk.goOn(request.draftId)).toMatchObject({ status: 'needs_reconciliation', digest });
    await desk.reconcile(request.draftId, { by: 'olga', outcome: 'happened', url: 'https://example.com/17' });

    expect(await desk.outcome(request.draftId)).toMatchObject({ status: 'completed', digest });
  });

  it("keeps its ID, and a new request for the edited action can't reuse it", async () => {
    const request = await approvedAs(EDITED);
    await desk.goOn(request.draftId);

    const action = { ...request.action, payload: { body: EDITED } };
    const again = desk.propose({ ...request, action, approval: 'none' });

    await expect(again).rejects.toMatchObject({ type: 'InvalidInput' });
    expect(receiver.count(request.draftId)).toBe(1);
  });
});
