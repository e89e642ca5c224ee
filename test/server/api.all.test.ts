import { setTimeout as sleep } from 'node:timers/promises';
import { Validator } from '@seriousme/openapi-schema-validator';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { newId } from '../../src/lib/new-id.ts';
import { createMandate, type Mandate as Library } from '../../src/client.ts';
import { createApiCaller, type ApiAccess, type ApiCall } from '../../src/client/api-client.ts';
import { cancelStandingRequest } from '../../src/client/standing-approval.ts';
import { proveDecision } from '../../src/client/approval/prove-decision.ts';
import { createApiAccessProof, proveOrder } from '../../src/client/prove-order.ts';
import { createRemoteMandate } from '../../src/client/remote.ts';
import { OPERATIONS } from '../../src/contract/api.ts';
import { standingApprovalAction } from '../../src/contract/standing-approval.ts';
import { startPageServer, type PageServer } from '../../src/server/server.ts';
import { aRequest } from '../support/ask.ts';
import { castVote } from '../support/cast-vote.ts';
import { aDispatch } from '../support/dispatches.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { aMandate } from '../support/mandates.ts';
import { aGate, anAgentStage, aRunRequest } from '../support/pipelines.ts';
import { startReceiver, type Receiver } from '../support/receiver.ts';
import { tokenFor } from '../support/tokens.ts';
import { until } from '../support/until.ts';
import { withVersion } from '../support/with-version.ts';

let receiver: Receiver;
let mandate: Mandate;
let server: PageServer;
let url: string;
let gus: ApiAccess;
let ana: ApiAccess;
let ada: ApiAccess;

beforeAll(async () => {
  receiver = await startReceiver();
  mandate = await startMandate({ env: receiver.env });
  const options = { operators: [{ id: 'gus' }], auditors: [{ id: 'ada' }] };
  server = await startPageServer(
    { store: mandate.store, mandate: createMandate(mandate.client), cancelStandingApproval, ...options },
    '127.0.0.1',
    0,
  );
  url = `http://127.0.0.1:${server.port}`;
  const access = async (person: string): Promise<ApiAccess> => ({ url, token: await tokenFor(mandate.store, person) });
  [gus, ana, ada] = [await access('gus'), await access('ana'), await access('ada')];
});
afterAll(async () => {
  await server.close();
  await mandate.stop();
  await receiver.close();
});

const cancelStandingApproval = (id: string): ReturnType<typeof cancelStandingRequest> =>
  cancelStandingRequest(mandate.client, id);

const asked = new Set<string>();

/** Asks as a client does, and holds each answer against its schema: nothing is missing in it, and nothing is there that it lacks. */
function checked(access: ApiAccess): ApiCall {
  const call = createApiCaller(access);
  return async (name, path, input) => {
    const answer = await call(name, path, input);
    expect(OPERATIONS[name].answer.parse(answer)).toEqual(answer);
    asked.add(name);
    return answer;
  };
}

const header = ({ token }: ApiAccess): { Authorization: string } => ({
  Authorization: `Bearer ${createApiAccessProof(token)}`,
});

it('has a valid OpenAPI document with every operation', async () => {
  const document = (await (await fetch(`${url}/api/openapi.json`)).json()) as {
    paths: Record<string, Record<string, { operationId: string }>>;
  };

  expect(await new Validator().validate(structuredClone(document))).toEqual({ valid: true });
  const described = Object.values(document.paths).flatMap((path) => Object.values(path));
  expect(described.map(({ operationId }) => operationId).sort()).toEqual(Object.keys(OPERATIONS).sort());
});

describe('the API for the owner of a token', () => {
  it('starts a run, follows it, decides and reads its report, without Temporal', async () => {
    const remote: Library = createRemoteMandate(gus);
    const { runId } = await remote.start(aRunRequest([aGate()]));
    const events: string[] = [];

    for await (const event of remote.follow(runId)) {
      events.push(event.type);
      if (event.type !== 'approval.requested') continue;
      const { requestId, digest } = await createRemoteMandate(ana).request(event.body.requestId);
      await castVote(createRemoteMandate(ana), requestId, { verdict: 'approve', digest, reason: 'read it' });
    }
    const report = await remote.result(runId);

    expect(events.at(-1)).toBe('run.ended');
    expect(report).toMatchObject({
      status: 'completed',
      requester: 'gus',
      approvals: [{ decisions: [{ by: 'ana', verdict: 'approve', reason: 'read it' }] }],
    });
    const [decision] = await mandate.store.ledger.listEntries({ run: runId, type: 'approval.decision' });
    expect(decision?.body).toMatchObject({ by: 'ana', provenBy: { kind: 'token' } });
  });

  it('accepts a decision without a digest while the action is unedited', async () => {
    const asked = { approvers: [{ id: 'ana' }, { id: 'ben' }], rule: { quorum: 2 }, editable: ['note'] };
    const { requestId } = await createRemoteMandate(gus).ask(aRequest({ ...asked, requester: 'gus' }));
    const [asAna, asBen] = [
      createRemoteMandate(ana),
      createRemoteMandate({ url, token: await tokenFor(mandate.store, 'ben') }),
    ];

    expect(await asAna.decide(requestId, { verdict: 'approve' })).toMatchObject({ outcome: 'accepted' });
    const edited = await asBen.decide(requestId, { verdict: 'approve', edits: { note: 'shorter' } });
    expect(edited).toMatchObject({ outcome: 'accepted', status: 'pending' });
    await expect(asAna.decide(requestId, { verdict: 'approve' })).rejects.toThrow(/^Cannot sign the decision: digest/);
  });

  it('answers every operation by its schema', async () => {
    const call = checked(gus);
    const people = { approvers: [{ id: 'ana' }] };
    const ask = await call('ask', {}, aRequest());
    const { digest } = await call('request', ask);
    await call('requestResult', ask);
    const decide = (verdict: 'approve' | 'reject', requestId: string): ReturnType<typeof call> => {
      const { verdict: _verdict, ...proven } = proveDecision(ana.token, requestId, { verdict, digest, reason: 'so' });
      return checked(ana)(verdict, { requestId }, { ...proven, proof: proven.proof ?? '' });
    };
    expect(await decide('approve', ask.requestId)).toMatchObject({ outcome: 'accepted' });
    expect(await decide('reject', ask.requestId)).toMatchObject({ outcome: 'AlreadyDecided' });
    expect(await call('requestResult', ask)).toMatchObject({ status: 'approved' });
    expect(await call('takeBack', ask, { proof: 'mp1.x' })).toMatchObject({ outcome: 'Invalid' });
    expect(await call('correct', ask, { receipt: '0', reason: 'no', proof: 'mp1.x' })).toMatchObject({
      outcome: 'Invalid',
    });
    expect(await call('askAgain', ask, { proof: 'mp1.x' })).toMatchObject({ outcome: 'Invalid' });

    const { runId } = await call('start', {}, aRunRequest([aGate(), anAgentStage()]));
    const [row] = await until('its request', async () => {
      const { rows } = await call('inbox', {}, { run: runId, who: 'ana', overdue: 'false', limit: 5 });
      return rows.length > 0 && rows;
    });
    expect(row).toMatchObject({ runId, approvers: ['ana'] });
    const noMandate = call('withdraw', { mandateId: row?.requestId ?? '' }, { reason: 'x' });
    await expect(noMandate).rejects.toMatchObject({ type: 'UnknownRequest' });
    await call('run', { runId });
    expect(await call('findIds', {}, { prefix: runId.slice(0, 9) })).toMatchObject([{ kind: 'run', id: runId }]);
    expect(await call('log', { runId, stage: 'work' })).toEqual({ log: '' });
    expect(await call('stageResult', { runId, stage: 'work' })).toEqual({});
    expect(await call('transcript', { runId }, { limit: 5 })).toMatchObject({ entries: [] });
    const noStage = call('log', { runId, stage: 'gone' });
    await expect(noStage).rejects.toMatchObject({ type: 'InvalidInput' });
    const order = proveOrder(gus.token, runId, { order: 'cancel' });
    expect(await call('operate', { runId }, { ...order, proof: order.proof ?? '' })).toMatchObject({
      outcome: 'accepted',
    });
    await createRemoteMandate(gus).result(runId);
    await call('report', { runId });
    await call('runs', {}, { limit: 1 });
    await call('pullRequestTasks', {}, { url: 'https://github.com/acme/shop/pull/12' });

    const draft = aDispatch(`${receiver.url}/ok`, { approval: 'none' });
    await call('dispatch', {}, draft);
    await until('it to be delivered', async () => (await call('draft', draft)).status === 'completed');
    await call('reconcile', draft, { outcome: 'did_not_happen', proof: 'mp1.x' });
    await call('unknowns', {});
    await call('unusedApprovals', {});
    await call('healthFacts', {});
    await call('displayCalls', {}, { ids: draft.draftId, zone: 'Europe/Berlin' });

    const wanted = aMandate();
    expect(await call('grant', {}, { mandate: wanted, approval: people })).toMatchObject({ status: 'pending' });
    const asking = await call('request', { requestId: wanted.id });
    expect(await call('requestReads', { requestId: wanted.id })).toBeNull();
    await castVote(createRemoteMandate(ana), wanted.id, { verdict: 'approve', digest: asking.digest });
    const [granted] = await until('the mandate', async () => {
      const mandates = await call('mandates', {}, {});
      return mandates.length > 0 && mandates;
    });
    expect(granted).toMatchObject({ id: wanted.id, grantedBy: ['ana'] });
    expect(await call('withdraw', { mandateId: wanted.id }, { reason: 'over' })).toMatchObject({
      outcome: 'withdrawn',
      mandate: { withdrawnBy: 'gus' },
    });
    const unwanted = aMandate();
    await call('grant', {}, { mandate: unwanted, approval: people });
    expect(await call('withdraw', { mandateId: unwanted.id }, { reason: 'the wrong agent' })).toEqual({
      outcome: 'taken_back',
    });

    await call('promote', { agent: 'agent-1' }, { tier: 'T2', reason: 'it works well', approval: people });
    await call('orderAgent', { agent: 'agent-1' }, { order: 'revoke', reason: 'x', proof: 'mp1.x' });
    await call('agents', {}, {});
    await call('agent', { agent: 'agent-1' });

    const denied = { call: 'git push -f', rule: 'rewrite-shared-branch', because: 'others use it' };
    const session = { sessionId: 'claude/s 1', folder: '/shop' };
    const time = '2026-01-31T12:00:00.000Z';
    await mandate.store.agentSessions.recordCall({ ...session, ...denied, id: 'call-1', result: 'denied', time });
    expect(await call('agentSessions', {}, {})).toMatchObject({ rows: [{ ...session, client: 'claude', denied: 1 }] });
    expect(await call('agentSession', session)).toMatchObject({ calls: [{ ...denied, result: 'denied', time }] });

    expect(await call('orderLimits', {}, { order: 'pause', reason: 'lunch' })).toMatchObject({ pause: { by: 'gus' } });
    await call('limits', {}, {});
    expect(await call('orderLimits', {}, { order: 'resume', reason: 'back' })).toMatchObject({ changed: true });

    const agent = { agent: 'agent-1', reason: 'lunch' };
    expect(await call('orderPause', {}, { order: 'pause', ...agent })).toMatchObject({ changed: true });
    expect(await call('orderPause', {}, { order: 'pause', executors: true, reason: 'x' })).toMatchObject({
      changed: true,
    });
    expect(await call('pauses', {})).toMatchObject([
      { scope: 'agent', agent: 'agent-1', by: 'gus', resume: 'mandate resume --agent agent-1' },
      { scope: 'executors', by: 'gus' },
    ]);
    await call('orderPause', {}, { order: 'resume', ...agent });
    await call('orderPause', {}, { order: 'resume', executors: true, reason: 'x' });
    const { version } = (await call('orderRules', {}, { order: 'apply', text: withVersion('deny: [pay]') })) as {
      version: string;
    };
    expect(await call('rules', {})).toMatchObject({
      sources: [{ owner: '*', kind: 'applied', by: 'gus', version }],
      texts: { [version]: withVersion('deny: [pay]') },
    });
    expect(await call('orderRules', {}, { order: 'undo' })).toMatchObject({ outcome: 'accepted' });
    expect(await call('seenNames', {})).toMatchObject({ people: expect.arrayContaining(['gus']) });
    const past = { since: '2020-01-01T00:00:00Z' };
    expect(await call('pastCalls', {}, past)).toMatchObject({ pruned: 0 });
    await expect(checked(ana)('pastCalls', {}, past)).rejects.toThrow(/Ask gus/);

    const schedule = { name: 'nightly', cron: '0 2 * * *' };
    await call('setSchedule', {}, { ...schedule, run: aRunRequest([aGate()]) });
    await call('schedules', {});
    await call('orderSchedule', schedule, { order: 'pause', reason: 'holidays' });
    expect(await call('schedule', schedule)).toMatchObject({ paused: 'gus: holidays' });
    await call('orderSchedule', schedule, { order: 'delete' });

    const { people: deciders } = await call('periodReport', {}, { since: '2020-01-01T01:00:00+01:00' });
    expect(deciders).toContainEqual(expect.objectContaining({ person: 'ana' }));
    for (const since of ['yesterday', '9999-01-01T00:00:00Z'])
      await expect(createApiCaller(gus)('periodReport', {}, { since })).rejects.toMatchObject({ type: 'InvalidInput' });

    await call('standstill', {});
    await call('orderAll', {}, { order: 'start', reason: 'x', proof: 'mp1.x' });
    const first = await call('ledger', {}, { limit: 2 });
    const second = await call('ledger', {}, { limit: 2, after: first.next });
    expect([...first.rows, ...second.rows].map(({ position }) => position)).toEqual([1, 2, 3, 4]);
    expect((await call('searchLedger', {}, { search: 'gus', limit: 1 })).rows).toHaveLength(1);
    expect(await call('me', {})).toEqual({ id: 'gus', groups: [], role: 'operator' });

    const streams = Object.entries(OPERATIONS).flatMap(([name, each]) =>
      'streams' in each || 'agents' in each ? [name] : [],
    );
    // The tests of named pipelines, dry runs and trials check the answers of these.
    const named = ['pipelines', 'startNamed', 'namedRun', 'dryRunPlan', 'tryCall'];
    expect([...asked, ...streams, ...named].sort()).toEqual(Object.keys(OPERATIONS).sort());
  });

  it('streams events of requests, and resumes after a break', async () => {
    const ask = (title: string): Promise<unknown> =>
      createMandate(mandate.client).ask(aRequest({ title }), { requestId: newId() });
    const listen = async (after?: string): Promise<AsyncIterator<string>> => {
      const headers = { ...header(ana), ...(after !== undefined && { 'Last-Event-ID': after }) };
      const { body } = await fetch(`${url}/api/requests/events`, { headers });
      if (body === null) throw new Error('There is nothing to listen to.');
      return body.pipeThrough(new TextDecoderStream())[Symbol.asyncIterator]();
    };
    const titled = async (stream: AsyncIterator<string>, title: string): Promise<string> => {
      for (let text = ''; ;) {
        text += (await stream.next()).value;
        const id = text
          .split('\n\n')
          .flatMap((event) => (event.includes(title) ? (/^id: (\d+)$/m.exec(event) ?? []) : []))[1];
        if (id !== undefined) return id;
      }
    };

    const stream = await listen(String((await mandate.store.ledger.getLastEntry())?.position ?? 0));
    await ask('the first');
    const id = await titled(stream, 'the first');
    await stream.return?.();
    await ask('the second');

    expect(Number(await titled(await listen(id), 'the second'))).toBeGreaterThan(Number(id));
  });
});

describe('the API rejects', () => {
  const send = async (path: string, init: RequestInit = {}): Promise<unknown> => {
    const response = await fetch(`${url}/api${path}`, init);
    return [response.status, ((await response.json()) as { error: unknown }).error];
  };
  const post = (path: string, access: ApiAccess, body: unknown): Promise<unknown> =>
    send(path, {
      method: 'POST',
      headers: header(access),
      body: typeof body === 'string' ? body : JSON.stringify(body),
    });
  const says = (type: string, message: RegExp, more = {}): unknown =>
    expect.objectContaining({ type, message: expect.stringMatching(message), ...more });

  it('a cookie, a token, and a proof for something else', async () => {
    const cookie = `mandate_session=${ana.token}`;
    const other = proveOrder(ana.token, 'run', { order: 'pause' }).proof ?? '';

    expect(await send('/requests', { headers: { cookie } })).toEqual([
      401,
      says('NotSignedIn', /mandate prove access/),
    ]);
    expect(await send('/requests', { headers: { Authorization: `Bearer ${ana.token}` } })).toEqual([
      401,
      says(
        'NotSignedIn',
        /Never send your personal token to the API.*mandate prove access.* Revoke the sent token with: mandate tokens revoke [0-9a-f]{16}$/,
      ),
    ]);
    expect(await send('/requests', { headers: { Authorization: `Bearer ${other}` } })).toEqual([
      401,
      says('NotSignedIn', /does not match this request/),
    ]);
  });

  it('requests without permission, or in the name of another person', async () => {
    const request = aRunRequest([aGate()]);

    expect(await post('/runs', ana, { ...request, requester: 'ana' })).toEqual([403, says('NotAllowed', /Ask gus/)]);
    expect(await post('/requests', ada, aRequest())).toEqual([403, says('NotAllowed', /Auditors/)]);
    // A friend's approval would be enough to let agents do more, and silence to hold a run.
    const approval = { approvers: [{ id: 'ben' }] };
    const wanted = aMandate();
    for (const [path, body] of [
      ['/mandates', { mandate: wanted, approval }],
      ['/agents/agent-1/promotions', { tier: 'T4', reason: 'it works well', approval }],
      ['/requests', aRequest({ requester: 'ana', action: standingApprovalAction(wanted) })],
      ['/requests', aRequest({ requester: 'ana', run: 'run-1', onTimeout: 'suspend' })],
    ] as const) {
      expect(await post(path, ana, body)).toEqual([403, says('NotAllowed', /Ask gus/)]);
    }
    expect(await post('/runs', gus, { ...request, requester: 'ana' })).toEqual([
      400,
      says('InvalidInput', /must be gus, the owner of the token/, { field: 'requester' }),
    ]);
  });

  it('a decision without a proof, even if the namespace is trusted', async () => {
    const { requestId } = await createMandate(mandate.client).ask(aRequest());

    expect(await post(`/requests/${requestId}/approve`, gus, { by: 'ana' })).toEqual([
      400,
      says('InvalidInput', /^proof: is missing; the proof must be made with a personal token/, { field: 'proof' }),
    ]);
  });

  it('invalid input, with the place of each fault', async () => {
    expect(await post('/runs', gus, '{')).toEqual([400, says('InvalidInput', /not valid JSON/)]);
    expect(await post('/requests', gus, '{"id": 9007199254740993}')).toEqual([
      400,
      says('InvalidInput', /1:8: 9007199254740993 is too large for a number.*write it as text: "9007199254740993"/),
    ]);
    expect(await post('/runs', gus, { pipeline: { name: 'x', stages: [{ kind: 'gat' }] } })).toEqual([
      400,
      says('InvalidInput', /pipeline\.stages\[0\]/, { field: expect.stringMatching(/^pipeline\.stages/) }),
    ]);
    expect(await send('/runs?limit=1000', { headers: header(ana) })).toEqual([
      400,
      says('InvalidInput', /limit: must be at most 200/, { field: 'limit' }),
    ]);
    expect(await send('/runs/nope', { headers: header(ana) })).toEqual([
      404,
      says('UnknownRun', /Run "nope" not found/),
    ]);
    expect(await send('/nothing', { headers: header(ana) })).toEqual([404, says('InvalidInput', /openapi\.json/)]);
  });
});

it('waits for a standing approval beyond one request, and allows its approver to withdraw it', async () => {
  const approval = { approvers: [{ id: 'ana' }] };
  const short = aMandate({ expiresAt: new Date(Date.now() + 8_000).toISOString() });
  const wanted = aMandate();
  const remote = createRemoteMandate(gus);
  const [late, inTime] = [
    await remote.grant({ mandate: short, requester: 'gus', approval }),
    await remote.grant({ mandate: wanted, requester: 'gus', approval }),
  ];
  const decide = async (id: string, verdict: 'approve' | 'reject'): Promise<void> =>
    castVote(createRemoteMandate(ana), id, { verdict, digest: (await remote.request(id)).digest, reason: 'so' });

  await decide(wanted.id, 'approve');
  expect(await inTime.result()).toMatchObject({ status: 'granted', grantedBy: ['ana'] });
  const withdrawn = await createApiCaller(ana)('withdraw', { mandateId: wanted.id }, { reason: 'over' });
  const ended = late.result();
  await Promise.race([ended, sleep(Date.parse(short.expiresAt) + 1_500 - Date.now())]);
  await decide(short.id, 'reject');

  expect(withdrawn).toMatchObject({ mandate: { withdrawnBy: 'ana' } });
  expect(await ended).toMatchObject({ status: 'rejected', requestId: short.id });
});

it('waits for decisions, also while the server is unreachable', async () => {
  const start = (port: number): Promise<PageServer> =>
    startPageServer(
      { store: mandate.store, mandate: createMandate(mandate.client), cancelStandingApproval, operators: undefined },
      '127.0.0.1',
      port,
    );
  const before = await start(0);
  const remote = createRemoteMandate({ ...gus, url: `http://127.0.0.1:${before.port}` });
  const { requestId, result } = await remote.ask(aRequest());
  await before.close();

  const ended = result();
  // At least one attempt fails.
  await Promise.race([ended, sleep(500)]);
  const after = await start(before.port);
  await castVote(createRemoteMandate(ana), requestId, {
    verdict: 'approve',
    digest: (await remote.request(requestId)).digest,
  });

  expect(await ended).toMatchObject({ status: 'approved' });
  await after.close();
});

it('throws if the id of a request or draft is already used for another action', async () => {
  const remote = createRemoteMandate(gus);
  const requestId = newId();
  const draft = aDispatch(receiver.url);
  const other = { ...draft.action, payload: { body: 'another' } };
  const [asked, dispatched] = [await remote.ask(aRequest(), { requestId }), await remote.dispatch(draft)];
  for (const id of [requestId, draft.draftId]) {
    await castVote(createRemoteMandate(ana), id, { verdict: 'reject', reason: 'no' });
  }

  expect([await asked.result(), await dispatched.result()]).toMatchObject([{ requestId }, { draftId: draft.draftId }]);
  const told = { type: 'InvalidInput', message: expect.stringMatching(/another action/) };
  await expect(remote.ask(aRequest({ action: other }), { requestId })).rejects.toMatchObject(told);
  await expect(remote.dispatch({ ...draft, action: other })).rejects.toMatchObject(told);
  expect(await remote.dispatch(draft)).toMatchObject({ draftId: draft.draftId });
});

it('refuses a used run ID with other inputs, and accepts the same start again', async () => {
  const remote = createRemoteMandate(gus);
  const runId = newId();
  const request = aRunRequest([aGate()], { inputs: { seat: { type: 'string', default: '12A' } } });
  const first = await remote.start(request, { runId });

  const refusal = { type: 'InvalidInput', message: expect.stringContaining('already exists') };
  await expect(remote.start({ ...request, inputs: { seat: '1A' } }, { runId })).rejects.toMatchObject(refusal);
  expect(await remote.start({ ...request, inputs: { seat: '12A' } }, { runId })).toEqual(first);
  await remote.operate(runId, { order: 'cancel', reason: 'not needed' });
});

it('reports an unreachable server', async () => {
  const nobody = createRemoteMandate({ ...gus, url: 'http://127.0.0.1:9' });

  await expect(nobody.runs()).rejects.toMatchObject({ type: 'Unavailable' });
});

it('records who exports the ledger by the API', async () => {
  const answer = await fetch(`${url}/api/ledger/export`, { headers: header(ada) });

  expect(await answer.text()).toContain('data.exported');
  expect((await mandate.store.ledger.listEntries({ type: 'data.exported' })).at(-1)).toMatchObject({
    body: { by: 'ada', via: 'api', what: 'ledger', run: null },
  });
});
