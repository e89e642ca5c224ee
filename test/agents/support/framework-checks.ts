import { rmSync } from 'node:fs';
import { afterAll, beforeAll, expect } from 'vitest';
import type { TestContext } from 'vitest';
import { CallWorld } from '../../support/call-world.ts';
import { until } from '../../support/until.ts';
import { createFrameworkProject } from './frameworks.ts';
import type { Framework, FrameworkProject } from './frameworks.ts';
import { RefundAgent } from './refund-agent.ts';
import type { RunOptions, World } from './refund-agent.ts';

export const RULES = `
approvers: [ana]
ask:
  - { tool: refund, editable: [amount] }
`;

export type Check = (agent: RefundAgent, world: World) => Promise<void>;

interface Frameworks {
  project(): FrameworkProject;
  check(framework: Framework, check: Check, context: TestContext): Promise<void>;
}

/** Installs the frameworks and starts Mandate for the tests of a file. */
export function useFrameworks(useDatabase?: () => Promise<Record<string, string>>): Frameworks {
  let [project, world] = [] as unknown as [FrameworkProject, CallWorld];
  beforeAll(async () => {
    project = await createFrameworkProject();
    world = await CallWorld.start({ rules: RULES, env: (await useDatabase?.()) ?? {} });
  });
  afterAll(async () => {
    await world.stop();
    rmSync(project.folder, { recursive: true, force: true });
  });
  return {
    project: () => project,
    async check(framework, check, context) {
      const command = project.command(framework) ?? context.skip(`${framework} cannot be installed here`);
      const agent = new RefundAgent(world, project, framework, command);
      context.onTestFinished(() => agent.stop());
      await check(agent, world);
    },
  };
}

export async function approve({ client }: World, id: string, edits?: { amount: number }): Promise<void> {
  await client.decide(id, { by: 'ana', verdict: 'approve', ...(edits && { edits }) });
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

const UNKNOWN = 'not known whether';

async function checkCrashes(agent: RefundAgent, world: World): Promise<void> {
  const waiting = await agent.start();
  const id = await waiting.asked();
  await waiting.kill();
  await approve(world, id, { amount: 200 });
  expect(await agent.run({ diesAfterReport: true })).toMatchObject({ isKilled: true });
  const { told } = await agent.run();

  expect(agent.payments()).toEqual([`200 ${id}`]);
  expect(told).toContain('already executed');
  expect(told).toContain('An approver changed');
  expect(told).toMatch(receiptOf(200));
}

async function checkPause(agent: RefundAgent, world: World): Promise<void> {
  const first = await agent.start({ pause: true });
  expect(await first.ended).toMatchObject({ isPaused: true, told: undefined });
  const id = await first.asked();
  const early = await agent.run({ pause: true, resume: true });
  // Some frameworks cannot pause a second time.
  expect(early).toMatchObject(
    early.isPaused ? { told: undefined } : { told: expect.stringContaining('Not executed yet') },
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
  await client.decide(await run.asked(), { by: 'ana', verdict: 'reject', reason: 'The order was delivered.' });

  expect(await run.ended).toMatchObject({ told: expect.stringContaining('The order was delivered.') });
  expect(agent.payments()).toEqual([]);
}

async function checkAbort(agent: RefundAgent, world: World): Promise<void> {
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

/** The checks for each framework, with their titles. */
export const CHECKS = new Map<Check, string>([
  [checkCrashes, 'pays an edited refund once across two kills, and tells the model of both'],
  [checkPause, 'pauses, and pays once although it is resumed early and then twice'],
  [checkRejection, 'tells the model the reason of a rejection'],
  [checkAbort, 'pays nothing if the run is aborted before the approval'],
  [checkKill, 'does not pay again after a kill that follows the effect'],
  [checkError, 'does not pay again after an error that follows the effect'],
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
