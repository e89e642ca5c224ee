import { beforeEach, expect, it } from 'vitest';
import { openRun, requireCanStart } from '../../../src/activities/run/open-run.ts';
import { signRequest } from '../../../src/client/sign-request.ts';
import { newId } from '../../../src/lib/new-id.ts';
import { createChannels } from '../../../src/notifications/channels.ts';
import type { Store } from '../../../src/store/open.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { BUILT_IN_HANDLERS } from '../../support/enforcement.ts';
import { aCondition, aGate, anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { tokenFor } from '../../support/tokens.ts';

const channels = createChannels({ webhooks: [], defaults: ['log'], approvals: { notify: [], requireChannels: {} } });
const EXISTS = { type: 'InvalidInput', message: expect.stringMatching(/already exists.*A new ID would repeat/) };

/** A run that ends as soon as it opens. */
function aRequest(rule: { ttlSeconds?: number } = {}) {
  const stage = anAgentStage([], { actions: [{ kind: 'ledger_done', approval: 'none', ...rule }] });
  return aRunRequest([aCondition('false', [stage])], { inputs: { seat: { type: 'string', default: '12A' } } });
}

describeOnEachDatabase('starting a finished run again', (fresh) => {
  let store: Store;
  let token: string;
  beforeEach(async () => {
    store = await openFresh(fresh);
    token = await tokenFor(store, 'gus');
  });

  function createDeps() {
    const operators = [{ id: 'gus' }, { id: 'eve' }];
    return {
      store,
      channels,
      operators,
      approvalRules: {},
      handlers: BUILT_IN_HANDLERS,
      trustNamespace: false,
      isChaosMode: false,
    };
  }

  function open(input: object, runId = 'order-17') {
    const call = { workflowId: runId, call: newId(), nowMs: Date.now() };
    return openRun(input, { runId, execution: newId() }, call, createDeps());
  }
  const sign = (input: object, signer = token) => signRequest(signer, 'order-17', input);

  it('returns its report, and changes nothing', async () => {
    const first = await open(sign(aRequest()));

    expect(first.report?.status).toBe('completed');
    expect(await open(sign(aRequest()))).toEqual(first);
  });

  it('ignores the default that 0.6.0 stored', async () => {
    const first = await open(aRequest({ ttlSeconds: 86_400 }));

    expect(await open(aRequest())).toEqual(first);
  });

  it('returns the report of a continued run', async () => {
    await open(aRequest(), 'earlier');
    const input = { of: 'earlier', from: 'if', requester: 'gus' };
    const first = await open(input);

    expect(await open(input)).toEqual(first);
    await expect(open({ ...input, requester: 'eve' })).rejects.toMatchObject(EXISTS);
  });

  it('is checked before the start, also while the run is open', async () => {
    await tokenFor(store, 'ana');
    const request = aRunRequest([aGate()], { inputs: { seat: { type: 'string', default: '12A' } } });
    const signFresh = (input: object) => signRequest(token, 'run/order-17', input);
    const call = { workflowId: 'run/order-17', call: newId(), nowMs: Date.now() };
    await openRun(signFresh(request), { runId: 'order-17', execution: newId() }, call, createDeps());
    const check = (input: object) => requireCanStart(signFresh(input), 'order-17', createDeps());

    await expect(check(request)).resolves.toBeUndefined();
    await expect(check({ ...request, inputs: { seat: '1A' } })).rejects.toMatchObject(EXISTS);
  });

  it('is refused without the same proven requester and input', async () => {
    await open(sign(aRequest()));
    const others = [
      aRequest(),
      { ...aRequest(), requesterProof: 'wrong' },
      sign(aRequest(), await tokenFor(store, 'eve')),
      sign({ ...aRequest(), inputs: { seat: '1A' } }),
      sign(aRequest({ ttlSeconds: 60 })),
      sign({}),
    ];

    for (const input of others) await expect(open(input)).rejects.toMatchObject(EXISTS);
  });
});
