import { beforeEach, expect, it } from 'vitest';
import { tryAdvanceRun, type RunDeps } from '../../../src/activities/run/judge-run.ts';
import { openRun, requireCanStart } from '../../../src/activities/run/open-run.ts';
import type { RunProgress } from '../../../src/contract/run/run-progress.ts';
import { newId } from '../../../src/lib/new-id.ts';
import { createChannels } from '../../../src/notifications/channels.ts';
import { standingApprovalRequest } from '../../../src/policy/standing-approval/admission.ts';
import { StandingApprovalInput } from '../../../src/contract/standing-approval.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { BUILT_IN_HANDLERS } from '../../support/enforcement.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { RequestOnStore } from '../../support/requests.ts';

const channels = createChannels({ webhooks: [], defaults: ['log'], approvals: { notify: [], requireChannels: {} } });
const by = (...ids: string[]) => ({ approvers: ids.map((id) => ({ id })) });

describeOnEachDatabase('whoever requested a continued run', (fresh) => {
  let deps: RunDeps;
  beforeEach(async () => {
    const trust = { trustNamespace: true, operators: undefined, isChaosMode: false };
    deps = { store: await openFresh(fresh), channels, approvalRules: {}, handlers: BUILT_IN_HANDLERS, ...trust };
  });

  const callOf = (runId: string) => ({ workflowId: `run/${runId}`, call: newId(), nowMs: Date.now() });
  const start = (runId: string, input: object) => openRun(input, { runId, execution: runId }, callOf(runId), deps);
  const again = (of: string, requester: string) => ({ of, from: 'ask', requester });

  async function startAndCancel(runId: string, input: object): Promise<void> {
    const { version: seen } = await start(runId, input);
    const atMs = Date.now();
    const messages = [
      { kind: 'withdrawn', atMs } as const,
      { kind: 'ended', payload: { path: 'stages[0]' }, atMs } as const,
    ];
    await tryAdvanceRun({ seen, messages, atWork: ['stages[0]'] }, runId, callOf(runId), deps);
  }

  async function openGate({ begin: [gate] }: RunProgress): Promise<RequestOnStore> {
    if (gate?.kind !== 'gate') throw new Error('No gate began.');
    const request = new RequestOnStore(deps.store, {}, `approval/${gate.requestId}`);
    await request.open(gate.request);
    return request;
  }

  it("can't approve, however often the run is continued", async () => {
    await startAndCancel('first', aRunRequest([aGate(by('gus', 'ada', 'ben', 'lea'))]));
    await startAndCancel('second', again('first', 'ada'));
    const gate = await openGate(await start('third', again('second', 'ben')));

    expect(await gate.item()).toMatchObject({ requester: 'ben', barred: ['gus', 'ada', 'ben'] });
    expect(await gate.decide({ by: 'gus', verdict: 'approve' })).toMatchObject({ outcome: 'SelfApproval' });
    expect(await gate.decide({ by: 'lea', verdict: 'approve' })).toMatchObject({ status: 'approved' });
  });

  it('can approve if a requester may', async () => {
    await startAndCancel('first', aRunRequest([aGate({ ...by('gus'), rule: { requesterMayDecide: true } })]));
    const gate = await openGate(await start('second', again('first', 'ada')));

    expect(await gate.decide({ by: 'gus', verdict: 'approve' })).toMatchObject({ status: 'approved' });
  });

  it("doesn't become an approver where the requester is one", async () => {
    const approval = { ...by('{{run.requester}}'), rule: { requesterMayDecide: true } };
    await startAndCancel('first', aRunRequest([aGate(approval)]));
    const gate = await openGate(await start('second', again('first', 'ada')));

    expect(await gate.decide({ by: 'gus', verdict: 'approve' })).toMatchObject({ outcome: 'NotAnApprover' });
  });

  it("can't grant a standing approval for the rest of the run", async () => {
    await startAndCancel('first', aRunRequest([aGate(by('gus', 'lea'))]));
    await start('second', again('first', 'ada'));
    const scope = { kinds: ['ledger_done'], targets: [{ item: 'one' }], agents: ['clerk'], run: 'second' };
    const expiresAt = new Date(Date.now() + 3_600_000).toISOString();
    const mandate = { id: newId(), scope, maxUses: 5, expiresAt, reason: 'the same again' };
    const grant = new RequestOnStore(deps.store, {}, `approval/${mandate.id}`);
    const input = StandingApprovalInput.parse({ mandate, requester: 'ada', approval: by('gus', 'lea') });
    await grant.open(standingApprovalRequest(input));

    expect((await grant.item()).barred).toEqual(['gus']);
  });

  it.each([
    ['by name', by('gus', 'ada')],
    ['as a group', { approvers: [{ group: 'owners' }] }],
  ])('is missing among the approvers that a continuation needs %s', async (_case, approval) => {
    const changer = { by: 'root', time: '2020-03-01T09:00:00.000Z' };
    for (const id of ['gus', 'ada'])
      await deps.store.principals.add({ id, kind: 'person', groups: ['owners'], email: null }, changer);
    await startAndCancel('first', aRunRequest([aGate(approval)]));

    const refusal = { type: 'InvalidInput', message: expect.stringMatching(/too few people can decide.*gus/) };
    await expect(requireCanStart(again('first', 'ada'), 'second', deps)).rejects.toMatchObject(refusal);
    await expect(start('second', again('first', 'ada'))).rejects.toMatchObject(refusal);
    expect(await start('second', again('first', 'gus'))).toMatchObject({ begin: [{ kind: 'gate' }] });
  });
});
