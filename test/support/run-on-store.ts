import { openRun } from '../../src/activities/run/open-run.ts';
import { createChannels } from '../../src/notifications/channels.ts';
import { newId } from '../../src/lib/new-id.ts';
import type { RunRequest } from '../../src/client.ts';
import type { RunContinuation } from '../../src/contract/run/run.ts';
import type { StageEnd } from '../../src/policy/run/record.ts';
import { RunLifecycle } from '../../src/policy/run/run-lifecycle.ts';
import type { Store } from '../../src/store/open.ts';
import { BUILT_IN_HANDLERS } from './enforcement.ts';

const channels = createChannels({ webhooks: [], defaults: ['log'], approvals: { notify: [], requireChannels: {} } });

/** A run whose stages end when a test says so, without a Temporal server. */
export class RunOnStore {
  private readonly store: Store;
  private readonly runId: string;
  private calls = 0;

  constructor(store: Store, runId: string) {
    this.store = store;
    this.runId = runId;
  }

  async open(request: RunRequest | RunContinuation, nowMs = Date.now()): Promise<void> {
    const deps = { store: this.store, channels, approvalRules: {}, handlers: BUILT_IN_HANDLERS };
    const call = { workflowId: `run/${this.runId}`, call: 'open', nowMs };
    await openRun(request, { runId: this.runId, execution: 'first' }, call, {
      ...deps,
      trustNamespace: true,
      operators: undefined,
      isChaosMode: false,
    });
  }

  /** Ends stages in one step, by their paths, and starts the next ones. */
  async end(ends: Readonly<Record<string, StageEnd>>, nowMs = Date.now()): Promise<void> {
    const call = `end/${(this.calls += 1)}`;
    await this.store.runs.upsert({ id: this.runId, seen: Number.MAX_SAFE_INTEGER, call, nowMs }, (run) => {
      if (run === undefined) throw new Error(`There is no run ${this.runId}.`);
      const changing = new RunLifecycle(run, nowMs, newId);
      for (const [path, end] of Object.entries(ends)) changing.applyStageEnd(path, end);
      changing.advance();
      return { run: changing.run, facts: changing.facts, answer: null };
    });
  }
}
