import { rmSync } from 'node:fs';
import { afterAll, beforeAll, expect, type TestContext } from 'vitest';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { until } from '../../support/until.ts';
import { createFrameworkProject, type Framework, type FrameworkProject } from './frameworks.ts';
import { RefundAgent, type RunOptions, type World } from './refund-agent.ts';

export const RULES = `
approvers: [ana]
deny:
  - { tool: refund, when: context.isShipped, because: the order has shipped }
allow:
  - { tool: refund, when: input.amount < 10 }
ask:
  - { tool: refund, editable: [amount] }
`;

export type Check = (agent: RefundAgent, world: World) => Promise<void>;

interface Frameworks {
  project(): FrameworkProject;
  check(framework: Framework, check: Check, context: TestContext): Promise<void>;
}

/** Installs the frameworks and starts Mandate for the tests of a file. */
export function useFrameworks(
  useDatabase?: () => Promise<Record<string, string>>,
  options?: Parameters<typeof createFrameworkProject>[0],
): Frameworks {
  let [project, world] = [] as unknown as [FrameworkProject, CallWorld];
  beforeAll(async () => {
    project = await createFrameworkProject(options);
    world = await CallWorld.start({ rules: RULES, env: (await useDatabase?.()) ?? {} });
  });
  afterAll(async () => {
    await world.stop();
    rmSync(project.folder, { recursive: true, force: true });
  });
  return {
    project: () => project,
    async check(framework, check, context) {
      const agent = new RefundAgent(world, project, framework, project.command(framework));
      context.onTestFinished(() => agent.stop());
      await check(agent, world);
    },
  };
}

export async function approve({ client }: World, id: string, edits?: { amount: number }): Promise<void> {
  await castVote(client, id, { by: 'ana', verdict: 'approve', ...(edits && { edits }) });
  // A busy worker applies the decision after the answer.
  await until('the approval', async () => (await client.request(id)).status === 'approved');
}

/** Starts a run, and approves its call while it waits. */
export async function runApproved(agent: RefundAgent, world: World, options: RunOptions) {
  const run = await agent.start(options);
  const id = await run.asked();
  await approve(world, id);
  return { id, ...(await run.ended) };
}

/** Matches a receipt, which may be JSON inside JSON. */
export const receiptOf = (amount: number): RegExp => new RegExp(String.raw`refunded\\*": ?${amount}\b`);

const UNKNOWN = 'Outcome unknown';

async function checkCrashes(agent: RefundAgent, world: World): Promise<void> {
  const waiting = await agent.start();
  const id = await waiting.asked();
  await waiting.kill();
  await approve(world, id, { amount: 200 });
  expect(await agent.run({ diesAfterReport: true })).toMatchObject({ isKilled: true });
  const { told } = await agent.run();

  expect(agent.payments()).toEqual([`200 ${id}`]);
  expect(told).toContain('Already ran');
  expect(told).toContain('An approver changed');
  expect(told).toMatch(receiptOf(200));
}

export async function checkPause(agent: RefundAgent, world: World): Promise<void> {
  const first = await agent.start({ pause: true });
  expect(await first.ended).toMatchObject({ isPaused: true, told: undefined });
  const id = await first.asked();
  const early = await agent.run({ pause: true, resume: true });
  // Some frameworks cannot pause a second time.
  expect(early).toMatchObject(
    early.isPaused ? { told: undefined } : { told: expect.stringContaining('Pending review') },
  );
  expect(agent.payments()).toEqual([]);

  await approve(world, id);
  const resumed = await agent.run({ pause: true, resume: true });
  await agent.run({ pause: true, resume: true });

  expect(resumed).toMatchObject({ isPaused: false, told: expect.stringMatching(receiptOf(250)) });
  expect(agent.payments()).toEqual([`250 ${id}`]);
}

async function checkRejection(agent: RefundAgent, { client }: World): Promise<void> {
  const run = await agent.start();
  await castVote(client, await run.asked(), { by: 'ana', verdict: 'reject', reason: 'The order was delivered.' });

  expect(await run.ended).toMatchObject({ told: expect.stringContaining('The order was delivered.') });
  expect(agent.payments()).toEqual([]);
}

export async function checkAbort(agent: RefundAgent, world: World): Promise<void> {
  const run = await agent.start();
  const id = await run.asked();
  await run.abort();
  await approve(world, id);

  expect(await run.ended).toMatchObject({ isKilled: false });
  expect(agent.payments()).toEqual([]);
  expect(await world.client.draft(id)).toMatchObject({ status: 'approved' });
}

async function checkKill(agent: RefundAgent, world: World): Promise<void> {
  const { id, isKilled } = await runApproved(agent, world, { fault: 'kill' });
  const { told } = await agent.run();

  expect(isKilled).toBe(true);
  expect(told).toContain(UNKNOWN);
  expect(agent.payments()).toEqual([`250 ${id}`]);
}

async function checkError(agent: RefundAgent, world: World): Promise<void> {
  const { id, told } = await runApproved(agent, world, { fault: 'throw' });
  await until('the unknown outcome', async () => (await world.client.draft(id)).status === 'needs_reconciliation');

  expect(told).toContain(UNKNOWN);
  expect(await agent.run()).toMatchObject({ told: expect.stringContaining(UNKNOWN) });
  expect(agent.payments()).toEqual([`250 ${id}`]);
}

/** Returns the amounts that an agent has paid, the smallest first. */
export const amountsOf = (agent: RefundAgent): number[] =>
  agent
    .payments()
    .map((payment) => Number.parseInt(payment, 10))
    .sort((a, b) => a - b);

/** Approves the open requests of an agent as soon as there are so many. */
export async function approveAll({ session }: RefundAgent, world: World, count: number): Promise<void> {
  const requests = await until('the requests', async () => {
    const open = await world.client.inbox({ run: `session/support/${session}` });
    return open.length === count && open;
  });
  for (const { requestId } of requests) await approve(world, requestId);
}

async function checkParallel(agent: RefundAgent, world: World): Promise<void> {
  const { error } = await runApproved(agent, world, { amounts: [5, 5, 250, 250], failsOnce: true });

  expect({ error, paid: amountsOf(agent) }).toEqual({ paid: [5, 250] });
}

export async function checkNeighbours(agent: RefundAgent, world: World): Promise<void> {
  const options = { pause: true, repeatable: true, amounts: [5, 5, 250] };
  const first = await agent.start(options);
  await first.asked();
  // Claude Code does not pause for one of several calls, so they wait.
  if (agent.framework !== 'claude') expect(await first.ended).toMatchObject({ isPaused: true });
  await approveAll(agent, world, 1);
  if ((await first.ended).isPaused === true) {
    expect(await agent.run({ ...options, resume: true })).toMatchObject({ isPaused: false });
    await agent.run({ ...options, resume: true });
  }

  expect(amountsOf(agent)).toEqual([5, 5, 250]);
}

export async function checkFacts(agent: RefundAgent, world: World): Promise<void> {
  expect(await agent.run({ pause: true })).toMatchObject({ isPaused: true });
  await approveAll(agent, world, 1);
  const { told } = await agent.run({ pause: true, resume: true, isShipped: true });

  expect(told).toContain('the order has shipped');
  expect(told).not.toContain('isShipped');
  expect(agent.payments()).toEqual([]);
}

async function checkWatching(agent: RefundAgent, { client }: World): Promise<void> {
  const options = { watch: true, pause: true, isShipped: true };
  const { isPaused, told } = await agent.run({ ...options, amounts: [250, 250] });
  const failed = await agent.run({ ...options, fault: 'throw' });

  expect({ isPaused, told }).toEqual({ isPaused: false, told: expect.stringMatching(receiptOf(250)) });
  expect(told).not.toContain('already');
  // OpenAI Agents hides the text of an error from the model.
  expect(failed.error ?? failed.told).toMatch(/socket hang up|An error occurred while running/);
  expect(failed.error ?? failed.told).not.toContain(UNKNOWN);
  expect(amountsOf(agent)).toEqual([250, 250, 250]);
  expect(await client.inbox({ run: `session/support/${agent.session}` })).toEqual([]);
}

export async function checkDelegation(agent: RefundAgent, world: World): Promise<void> {
  // Finds the request in the session of the supervisor.
  const { error, id } = await runApproved(agent, world, { variant: 'delegate' });

  expect({ error, paid: agent.payments() }).toEqual({ paid: [`250 ${id}`] });
}

export async function checkCommands(agent: RefundAgent, world: World): Promise<void> {
  const options = { variant: 'command', pause: true, amounts: [5, 250] } as const;
  expect(await agent.run(options)).toMatchObject({ isPaused: true });
  await approveAll(agent, world, 1);

  expect(await agent.run({ ...options, resume: true })).toMatchObject({ isPaused: false, parts: [5, 250] });
  // The stored command answers a call with another ID.
  expect(await agent.run({ ...options, amounts: [250] })).toMatchObject({
    parts: [250],
    told: expect.stringMatching(receiptOf(250)),
  });
  expect(amountsOf(agent)).toEqual([5, 250]);
}

export async function checkNode(agent: RefundAgent, world: World): Promise<void> {
  const options = { variant: 'node', repeatable: true } as const;

  expect(await runApproved(agent, world, options)).toMatchObject({ isPaused: true });
  expect(await agent.run({ ...options, resume: true })).toMatchObject({ isPaused: false });
  expect(amountsOf(agent)).toEqual([5, 5, 250]);
}

/** The checks for each framework, with their titles. */
export const CHECKS = new Map<Check, string>([
  [checkCrashes, 'pays an edited refund once across two kills, and tells the model of both'],
  [checkPause, 'pauses, and pays once although it is resumed early and then twice'],
  [checkRejection, 'tells the model the reason of a rejection'],
  [checkAbort, 'pays nothing if the run is aborted before the approval'],
  [checkKill, 'does not pay again after a kill that follows the effect'],
  [checkError, 'does not pay again after an error that follows the effect'],
  [checkParallel, 'pays equal parallel calls once, also if the model is retried'],
  [checkNeighbours, 'executes each repeatable call once beside a call that pauses'],
  [checkFacts, 'does not pay after the approval if the facts have changed'],
  [checkWatching, 'runs, repeats and fails untouched while it is watched'],
]);

/** The check that CI runs for each framework. */
export const CI_CHECKS: Readonly<Record<Framework, Check>> = {
  ai7: checkCrashes,
  ai6: checkPause,
  openai: checkError,
  langgraph: checkPause,
  mastra: checkAbort,
  claude: checkRejection,
  python: checkCrashes,
};

/** Further checks that CI runs, with their titles. */
export const MORE_CI_CHECKS: readonly (readonly [Framework, string, Check])[] = [
  ['ai7', 'runs untouched while it is watched', checkWatching],
  ['langgraph', 'executes the repeatable calls of a retried node once', checkNode],
  ['mastra', 'pays once if a sub-agent gets its job twice', checkDelegation],
  ['python', 'executes each repeatable call once beside a call that pauses', checkNeighbours],
  ['python', 'keeps the commands of stored results', checkCommands],
];
