import { createMandate, type RunRequest } from '../../src/client.ts';
import { digestOf, sha256Hex } from '../../src/contract/canonical.ts';
import type { ApprovalRequestInput } from '../../src/contract/approval/request.ts';
import { castVote } from './cast-vote.ts';
import { aMandate, grantIn } from './mandates.ts';
import type { Mandate } from './open-mandate.ts';
import { aGate, anAgentStage, DONE, type Script } from './pipelines.ts';
import { CART_DIFF } from './review.ts';
import { openTask } from './task-run.ts';
import { until } from './until.ts';

const PEOPLE = ['ana', 'ben', 'lena', 'priya'];

/** Makes the requests and runs of a busy day, with comments on the fake GitHub. Returns the path of each screen. */
export async function fillPage({ client, store }: Mandate): Promise<Readonly<Record<string, string>>> {
  const mandate = createMandate(client);
  const time = new Date().toISOString();
  for (const id of PEOPLE)
    await store.principals.add({ id, kind: 'person', groups: [], email: null }, { by: 'ana', time });

  // What the agent did before: one comment was approved, and one rejected.
  const before = await mandate.start(triage([1]));
  for (const request of await waiting(before.runId, 1))
    await castVote(mandate, request, { by: 'ana', verdict: 'approve' });
  await mandate.result(before.runId);

  const refused = await mandate.start(triage([4720]));
  for (const request of await waiting(refused.runId, 1))
    await castVote(mandate, request, { by: 'ben', verdict: 'reject', reason: 'The fix is not released yet' });
  const missing = { type: 'error', errorType: 'NoSuchOrder', message: 'The order 1016 is not in the shop' };
  const stages = [agent('read', 'clerk', [DONE]), agent('refund', 'clerk', [missing, 'exit:1'])];
  const failed = await mandate.start({ pipeline: { name: 'refund-orders', stages }, requester: 'lena' });
  await Promise.all([refused, failed].map(({ runId }) => mandate.result(runId)));

  await grantIn(store, aMandate());

  const triaging = await mandate.start(triage([4801, 4803, 4806]));
  const release = await mandate.start(releaseOf());
  await waiting(triaging.runId, 3);
  const [publish = ''] = await waiting(release.runId, 1);
  const [gate = ''] = await waiting((await mandate.start(patchWithGate())).runId, 1);
  const push = await mandate.ask(PUSH);
  const cart = await openTask(store, 'k3f9x2ab', 'Fix the failing unit test of the cart total', '/srv/storefront');
  await cart.end({ 'stages[0]': { status: 'completed' } });
  await openTask(store, 'p7m2q4cd', 'Retry payments that time out', '/srv/billing');
  const plan = await mandate.ask({ ...PLAN, run: 'p7m2q4cd', stage: 'task' });
  for (const request of [ROUTE, ...REFUNDS, CHANGE]) await mandate.ask(request);
  await until('the release to be at work', async () => (await store.runs.getState(release.runId))?.phase === 'EXECUTE');

  return {
    overview: '/overview',
    inbox: '/inbox',
    request: `/requests/${push.requestId}`,
    comment: `/requests/${(await waiting(triaging.runId, 3))[0] ?? ''}`,
    publish: `/requests/${publish}`,
    confirm: `/requests/${publish}/confirm?digest=${digestOf(PUBLISH)}`,
    plan: `/requests/${plan.requestId}`,
    gate: `/requests/${gate}`,
    runs: '/runs',
    task: '/runs/p7m2q4cd',
    ended: `/runs/${before.runId}`,
    failed: `/runs/${failed.runId}`,
    run: `/runs/${release.runId}`,
    stage: `/runs/${release.runId}/stages/build`,
    report: `/runs/${before.runId}/report`,
    agents: '/agents',
    agent: '/agents/support-triage',
    mandates: '/mandates',
    rules: '/rules',
    limits: '/limits',
    unknown: '/unknown',
    ledger: '/ledger',
    entry: '/ledger/12',
    status: '/status',
    me: '/me',
    stop: '/stop',
    decided: '/inbox?tab=decided',
  };

  /** Waits until a run has a number of open requests, and returns their ids. */
  async function waiting(runId: string, count: number): Promise<string[]> {
    const open = async () =>
      (await store.requests.listInbox({ run: runId, limit: 10 })).map(({ requestId }) => requestId);
    await until(`${count} requests`, async () => (await open()).length >= count);
    return open();
  }
}

const APPROVAL = { approvers: [{ id: 'ana' }, { id: 'ben' }], timeoutSeconds: 20_000 };

const ANSWER = `Hi, this is a known problem with cards saved before version 2.4.
Remove the card and add it again, then it works.

We track the fix in #4790.`;

function triage(issues: readonly number[]): RunRequest {
  const proposals = issues.map((issue) => ({
    type: 'proposal',
    id: `answer-${issue}`,
    title: `Answer #${issue}`,
    // No check supports the second claim, so its request gets a warning.
    reason: `The same as in #4790.${issue === 4801 ? ' I have pushed the fix, and all tests pass.' : ''}`,
    action: { kind: 'github_comment', target: { repo: 'octo/site', issue }, payload: { body: ANSWER } },
  }));
  const script = [...proposals, ...issues.map(() => 'answer'), DONE];
  const stage = agent('answer', 'support-triage', script, {
    actions: [{ kind: 'github_comment', approval: APPROVAL }],
  });
  return { pipeline: { name: 'triage', stages: [stage] }, requester: 'priya' };
}

function patchWithGate(): RunRequest {
  const patch = { type: 'output', name: 'cart.patch', path: 'cart.patch' };
  const script = [{ file: 'cart.patch', text: CART_DIFF }, patch, DONE];
  const fix = agent('fix', 'coder-2', script, {
    artifacts: ['cart.patch'],
    verify: [{ name: 'tests', command: ['true'] }],
  });
  const gate = aGate({ ...APPROVAL, title: 'Apply the patch for the cart', timeoutSeconds: 90_000 });
  return { pipeline: { name: 'fix-cart', stages: [fix, gate] }, requester: 'priya' };
}

const PUBLISH = {
  kind: 'deploy_publish_prevalidated_artifact',
  target: { registry: 'directory:releases', name: 'billing-client', version: '4.2.0' },
  // The scripted agent writes this text into each of its files.
  payload: { artifact: 'client.tgz', digest: `sha256:${sha256Hex('content')}` },
};

function releaseOf(): RunRequest {
  const archive = { type: 'output', name: 'client.tgz', path: 'client.tgz' };
  const build = agent(
    'build',
    'packer',
    ['file:client.tgz', archive, { type: 'output', name: 'notes', content: NOTES }, DONE],
    {
      artifacts: ['client.tgz'],
      verify: [{ name: 'tests', command: ['true'] }],
    },
  );
  const publish = agent(
    'publish',
    'publisher',
    [
      {
        type: 'proposal',
        id: 'publish',
        action: PUBLISH,
      },
      'answer',
      DONE,
    ],
    {
      actions: [
        {
          kind: 'deploy_publish_prevalidated_artifact',
          approval: { ...APPROVAL, rule: { quorum: 2 }, timeoutSeconds: 2_300 },
        },
      ],
    },
  );
  const stages: RunRequest['pipeline']['stages'] = [
    build,
    {
      kind: 'parallel',
      name: 'checks',
      mode: 'settleAll',
      branches: [
        [agent('audit', 'auditor', [DONE])],
        [
          agent('licences', 'reader', [
            { type: 'error', errorType: 'NoSuchFile', message: 'LICENSE is missing' },
            'exit:1',
          ]),
        ],
      ],
    },
    { kind: 'parallel', name: 'release', branches: [[publish], [agent('docs-site', 'docs-writer', ['wait'])]] },
    agent('announce', 'comms-writer', [DONE]),
  ];
  return { pipeline: { name: 'release-storefront', stages }, requester: 'priya' };
}

function agent(
  name: string,
  id: string,
  script: Script,
  overrides: Parameters<typeof anAgentStage>[1] = {},
): ReturnType<typeof anAgentStage> {
  const stage = anAgentStage(script, { ...overrides, name });
  return { ...stage, agent: { ...stage.agent, id, objective: `Do ${name}.`, timeoutSeconds: 3_600 } };
}

const NOTES = { added: ['Saved cards are checked before they are charged'], fixed: ['No double charge on retry'] };

const PUSH: ApprovalRequestInput = {
  ...APPROVAL,
  timeoutSeconds: 1_700,
  title: 'Overwrite the branch checkout-retries',
  requester: 'priya',
  risk: '1 commit by Lena Vogt is lost.',
  context: {
    agent: 'coder-3',
    reason:
      'I rebased checkout-retries onto main to get the double-charge fix in. The history changed, so a normal push is refused. Nobody else works on this branch.',
  },
  action: {
    kind: 'shell',
    target: { repository: 'kestrel/storefront' },
    payload: { command: 'git push --force-with-lease origin checkout-retries' },
  },
};

const PLAN: ApprovalRequestInput = {
  ...APPROVAL,
  timeoutSeconds: 150_000,
  title: 'Plan for: Retry payments that time out',
  requester: 'priya',
  actingAgent: 'claude',
  editable: ['plan'],
  context: { agent: 'claude', project: 'billing' },
  action: {
    kind: 'plan',
    target: {},
    payload: {
      plan: `## Cause
\`charge()\` gives up after **one** time-out, although the provider accepts an idempotency key.

## Steps
1. Send the order's id as \`Idempotency-Key\`.
2. Retry time-outs twice:
   - after 1 s
   - after 4 s
3. Test it against the fake provider.

| file | change |
| --- | --- |
| \`src/charge.ts\` | key and retries |
| \`test/charge.test.ts\` | two new tests |

\`\`\`sh
npm test -- charge
\`\`\``,
    },
  },
};

const ROUTE: ApprovalRequestInput = {
  ...APPROVAL,
  title: 'Send breaker alerts to #payments-oncall instead of #ops',
  requester: 'ben',
  onTimeout: 'approve',
  action: { kind: 'alert_route', target: { alert: 'breaker' }, payload: { from: '#ops', to: '#payments-oncall' } },
};

const REFUNDS: readonly ApprovalRequestInput[] = [
  { order: '1017', amount: '49.00' },
  { order: '1018', amount: '12.50' },
].map(({ order, amount }) => ({
  ...APPROVAL,
  timeoutSeconds: 100_000,
  title: `Refund order ${order}`,
  requester: 'shop',
  action: { kind: 'refund', target: { order }, payload: { amount, currency: 'EUR', reason: 'Arrived broken' } },
}));

const CHANGE: ApprovalRequestInput = {
  ...APPROVAL,
  timeoutSeconds: 200_000,
  title: 'Raise the time-out of the payment service',
  requester: 'lena',
  action: {
    kind: 'change',
    target: { file: 'services/payment/config.yaml' },
    payload: {
      diff: '@@ -12,4 +12,4 @@\n payment:\n-  timeout: 5s\n+  timeout: 15s\n   retries: 2',
    },
  },
};
