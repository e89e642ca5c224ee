import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate, type Mandate } from '../../src/client.ts';
import { startMandate } from '../support/mandate.ts';
import { openOn } from '../support/requests.ts';

let there: Awaited<ReturnType<typeof startMandate>>;
beforeAll(async () => {
  there = await startMandate({ roles: ['worker'] });
});
afterAll(() => there.stop());

const NOTHING = {} as never;
const DECISION = { verdict: 'approve', by: 'ada' } as const;

/** The result of each method for an unknown id in an empty namespace. */
type Asking = Omit<Mandate, 'follow' | 'ledger' | 'schedules'>;
const ANSWERS: { [Method in keyof Asking]: [args: Parameters<Asking[Method]>, answer: unknown] } = {
  start: [[NOTHING], 'InvalidInput'],
  show: [['gone'], 'UnknownRun'],
  runs: [[], []],
  findIds: [[{ prefix: 'gone' }], []],
  result: [['gone'], 'UnknownRun'],
  report: [['gone'], 'UnknownRun'],
  log: [['gone', 'work'], 'UnknownRun'],
  dryRunPlan: [['gone'], 'UnknownRun'],
  transcript: [['gone'], 'NotAllowed'],
  stageResult: [['gone', 'work'], 'UnknownRun'],
  pullRequestTasks: [['https://github.com/acme/shop/pull/12'], { seen: [] }],
  operate: [['gone', { order: 'pause', by: 'ada' }], 'UnknownRun'],
  ask: [[NOTHING], 'InvalidInput'],
  inbox: [[], []],
  request: [['gone'], 'UnknownRequest'],
  decide: [['gone', DECISION], 'UnknownRequest'],
  takeBack: [[{ requestId: 'gone', by: 'ada' }], { outcome: 'Invalid', message: expect.stringContaining('not found') }],
  correct: [
    [{ requestId: 'gone', receipt: '0', reason: 'it bounced', by: 'ada' }],
    { outcome: 'Invalid', message: expect.stringContaining('not found') },
  ],
  askAgain: [
    ['gone', { by: 'ada' }],
    { outcome: 'Invalid', message: expect.stringContaining('Request "gone" not found') },
  ],
  dispatch: [[NOTHING], 'InvalidInput'],
  grant: [[NOTHING], 'InvalidInput'],
  agents: [[], []],
  agent: [['gone'], { agent: 'gone', tier: 'T1', record: { runs: 0, revoked: 0, effects: {}, violations: {} } }],
  agentSessions: [[], []],
  agentSession: [['claude/gone'], 'UnknownSession'],
  promote: [[NOTHING], 'InvalidInput'],
  orderAgent: [[NOTHING], 'InvalidInput'],
  orderAll: [[NOTHING], 'InvalidInput'],
  orderPause: [[NOTHING], 'InvalidInput'],
  orderLimits: [[NOTHING], 'InvalidInput'],
  orderRules: [[NOTHING], 'InvalidInput'],
  pause: [[NOTHING], 'InvalidInput'],
  resume: [[{ scope: 'run', run: 'gone' }, { by: 'ada' }], 'UnknownRun'],
  pauses: [[], []],
  limits: [[], expect.arrayContaining([expect.objectContaining({ layer: 'cooldown', state: 'off' })])],
  standingApprovals: [[], []],
  healthFacts: [[], expect.objectContaining({ blocked: [] })],
  standstill: [[], { runs: [] }],
  draft: [['gone'], 'UnknownRequest'],
  displayCalls: [[{ ids: ['gone'], request: 'gone' }], { names: [] }],
  unknowns: [[], []],
  unusedApprovals: [[], { count: 0, oldest: [] }],
  reconcile: [['gone', { outcome: 'happened', by: 'ada' }], 'UnknownRequest'],
};

it.each(Object.entries(ANSWERS))('%s works as a standalone function', async (name, [args, answer]) => {
  const { [name as 'show']: method } = createMandate(there.client);

  const answered = await method(...(args as [string])).catch(
    (error: { type?: string; name: string }) => error.type ?? error.name,
  );

  expect(answered).toEqual(answer);
});

it('says how a request ended whose workflow Temporal has deleted', async () => {
  const request = await openOn(there.store, {}, { trustNamespace: true });
  await request.decide({ by: 'ana', verdict: 'approve' }, 'decide');

  const late = await createMandate(there.client).decide(request.requestId, { by: 'ana', verdict: 'approve' });

  expect(late).toMatchObject({ outcome: 'AlreadyDecided', status: 'approved' });
});
