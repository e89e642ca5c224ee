import { randomUUID } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { createArtifactStore } from '../../src/store/artifact-store.ts';
import type { ApprovalRequestInput } from '../../src/contract/approval/request.ts';
import { agentWorkflowId } from '../../src/contract/ids.ts';
import type { JsonObject } from '../../src/contract/json.ts';
import type { LedgerEntryType } from '../../src/contract/ledger.ts';
import { addUsage } from '../../src/policy/agent/budget.ts';
import type { Store } from '../../src/store/open.ts';
import { anAgentInput, openedAgent } from './agent-record.ts';
import { anAgentStage, aRunRequest } from './pipelines.ts';
import { RunOnStore } from './run-on-store.ts';

export const CART_DIFF = `diff --git a/src/cart.js b/src/cart.js
index 3b18e51..a9c2f07 100644
--- a/src/cart.js
+++ b/src/cart.js
@@ -11,5 +11,5 @@ export function addItem(cart, item) {
 /** Returns the price of all items, in dollars. */
 export function total({ items }) {
   const sum = items.reduce((all, { price, count }) => all + price * count, 0);
-  return sum;
+  return Math.round(sum * 100) / 100;
 }
diff --git a/test/cart.test.js b/test/cart.test.js
index 51d0c1e..7be4a20 100644
--- a/test/cart.test.js
+++ b/test/cart.test.js
@@ -8,2 +8,3 @@ test('adds up the prices', () => {
   assert.equal(total(cartOf(0.1, 0.2)), 0.3);
+  assert.equal(total(cartOf(19.99, 0.02)), 20.01);
 });
`;

const STAGE = 'work';
const AGENT = 'claude';
const SUMMARY = 'The total was a sum of floats, so 0.1 + 0.2 failed. It is now rounded to cents, with a test.';
const COMMIT = '9f2c41d7be0a35c8d16e7f40a2b9c3d85e61f07a';
const BASE = { remote: 'https://github.com/kestrel/storefront.git', branch: 'main', commit: '4e7a'.repeat(10) };

/** The records of a coding agent's stage, written directly to the store. */
export class RecordedStage {
  readonly runId = `run-${randomUUID().slice(0, 8)}`;
  readonly artifacts;
  readonly store: Store;
  readonly run: RunOnStore;
  private readonly folder: string;

  constructor(store: Store, dataFolder: string) {
    this.store = store;
    this.run = new RunOnStore(store, this.runId);
    this.folder = dataFolder;
    this.artifacts = createArtifactStore(path.join(dataFolder, 'artifacts'));
  }

  /** Opens the run. Without `maxRounds`, reviewers cannot request changes. */
  async start(budget: { maxRounds?: number } = { maxRounds: 3 }): Promise<this> {
    const stage = anAgentStage();
    const request = aRunRequest([{ ...stage, agent: { ...stage.agent, id: AGENT, budget } }], { name: 'flaky-cart' });
    await this.run.open(request);
    return this;
  }

  async record(type: LedgerEntryType, ...bodies: readonly JsonObject[]): Promise<void> {
    const fact = { run: this.runId, agent: AGENT, type, time: new Date().toISOString() };
    await this.store.ledger.append(
      bodies.map((body) => ({ ...fact, entryId: randomUUID(), body: { stage: STAGE, ...body } })),
    );
  }

  /** Records two rounds: a denied call and a failed check, then a passed check. */
  async work(): Promise<void> {
    const check = { phase: 'VERIFY', name: 'npm test' };
    await this.record(
      'agent.event',
      { event: 'call', tool: 'Bash', title: 'npm test', verdict: 'allow' },
      {
        event: 'call',
        tool: 'Bash',
        title: 'git push origin main',
        verdict: 'deny',
        because: 'Mandate pushes after the review',
      },
      { event: 'usage', usd: 0.25, tokens: 20_000, calls: 6 },
    );
    await this.record('check.ran', { ...check, passed: false, detail: 'exit code 1: # fail 1' });
    await this.record(
      'agent.event',
      { event: 'round', round: 1, maxRounds: 3, cause: 'check', check: 'npm test', message: '# fail 1' },
      { event: 'call', tool: 'Edit', title: 'Edit src/cart.js', verdict: 'allow' },
      { event: 'usage', usd: 0.6, tokens: 48_210, calls: 14 },
    );
    await this.record('check.ran', { ...check, passed: true, detail: '# pass 12 | # fail 0' });
    const { runId: run, store } = this;
    await store.agents.getOrCreate(agentWorkflowId(run, 'work'), { run, agent: 'worker-1' }, () => {
      const opened = openedAgent({ ...anAgentInput(), runId: run });
      addUsage(opened, { usd: 0.6, tokens: 48_210, calls: 14 });
      return opened;
    });
  }

  /** Stores a change and returns the request for its push. Record `proposal.accepted` with the id of the request. */
  async change(
    diff: string,
    isSandboxed = true,
    summary = SUMMARY,
  ): Promise<{ request: ApprovalRequestInput; digest: string }> {
    const file = path.join(this.folder, randomUUID());
    await mkdir(this.folder, { recursive: true });
    await writeFile(file, diff);
    const { digest } = await this.artifacts.storeFile(file);
    const title = 'Round the total to cents';
    const content = { base: BASE, commit: COMMIT, title, summary, files: 2, added: 2, removed: 1, isSandboxed };
    const output = { run: this.runId, stage: STAGE, agent: AGENT, phase: 'EXECUTE', class: 'beta' } as const;
    await this.store.outputs.saveOutputAsLatest({
      ...output,
      name: 'change',
      content: { content },
      time: new Date().toISOString(),
    });
    const action = {
      kind: 'git_push',
      target: { remote: BASE.remote, branch: 'mandate/flaky-cart-4f2a' },
      payload: { base: BASE.commit, commit: COMMIT, bundle: `sha256:${'b'.repeat(64)}`, diff: digest },
    };
    const terms = { requester: 'priya', approvers: [{ id: 'ana' }], context: { agent: AGENT } };
    return { request: { ...terms, title, action, run: this.runId, stage: STAGE }, digest };
  }
}
