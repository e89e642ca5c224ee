import type { Client } from '@temporalio/client';
import { defaultDataConverter } from '@temporalio/common';
import { createRequestActivities, type RequestActivities } from '../../src/activities/index.ts';
import { createChannels } from '../../src/notifications/channels.ts';
import type { RequestDeps } from '../../src/activities/approval/request-deps.ts';
import { newId } from '../../src/lib/new-id.ts';
import type {
  RequestProgress,
  JudgedMessages,
  JudgeInput,
  RequestMessage,
} from '../../src/contract/approval/request-progress.ts';
import type { ApprovalRequestInput, DecisionAnswer, InboxItem } from '../../src/contract/approval/request.ts';
import { requestIdOf } from '../../src/contract/ids.ts';
import { MinimumApprovalRules } from '../../src/policy/approval/approval-rules.ts';
import { toInboxItem } from '../../src/policy/approval/inbox-item.ts';
import type { Store } from '../../src/store/open.ts';
import { createActivityEnvironment } from './activity-environment.ts';
import { aRequest } from './ask.ts';

type Call = keyof RequestActivities;

/** The server's log of received messages, in which late ones are looked up. */
type History = readonly { readonly name?: string; readonly payload?: unknown; readonly atMs: number }[];

/** Acts as the workflow of one request, without a server. */
export class RequestOnStore {
  readonly workflowId: string;
  readonly store: Store;
  held: RequestProgress = { version: 0, next: { do: 'wait' } };
  runId = newId();
  history: History = [];
  /** Messages sent to other workflows. */
  readonly signals: { readonly workflowId: string; readonly name: string; readonly payload: unknown }[] = [];
  /** The server's time, if the worker's clock is behind. */
  serverMs = 0;
  private readonly activities: RequestActivities;
  private calls = 0;

  constructor(store: Store, deps: Partial<RequestDeps> = {}, workflowId = `approval/${newId()}`) {
    this.workflowId = workflowId;
    this.store = store;
    this.activities = createRequestActivities({
      store,
      trustNamespace: true,
      channels: createChannels({ webhooks: [], defaults: ['log'], approvals: { notify: [], requireChannels: {} } }),
      limits: { limits: undefined, perAgent: undefined },
      approvalRules: MinimumApprovalRules.parse({ irreversible: { veto: false } }),
      standingApprovers: undefined,
      operators: undefined,
      ...deps,
    });
  }

  get requestId(): string {
    return requestIdOf(this.workflowId);
  }

  /** Calls an activity as the workflow's next one. A repeated call uses the same number. */
  async call<Name extends Call>(
    name: Name,
    input: Parameters<RequestActivities[Name]>[0],
    number = (this.calls += 1),
  ): Promise<Awaited<ReturnType<RequestActivities[Name]>>> {
    const workflowExecution = { workflowId: this.workflowId, runId: this.runId };
    const environment = createActivityEnvironment(
      {
        workflowExecution,
        activityId: String(number),
        currentAttemptScheduledTimestampMs: this.serverMs,
      },
      { client: this.client() },
    );
    const activity = this.activities[name] as (given: unknown) => Promise<unknown>;
    const answer: unknown = await environment.run(activity, input);
    return answer as Awaited<ReturnType<RequestActivities[Name]>>;
  }

  async open(
    given: unknown,
    kind: 'approval' | 'action' = 'approval',
    execution = this.runId,
  ): Promise<RequestProgress> {
    this.held = await this.call('open', { kind, given, execution });
    return this.held;
  }

  /** Passes on messages like the workflow. */
  async judge(
    messages: readonly RequestMessage[] = [],
    until: Pick<JudgeInput, 'untilMs'> = { untilMs: Date.now() },
  ): Promise<JudgedMessages> {
    const judged = await this.call('judge', { seen: this.held.version, messages, ...until });
    this.held = judged;
    return judged;
  }

  async decide(decision: unknown, kind: RequestMessage['kind'] = 'decide'): Promise<DecisionAnswer> {
    const { answers } = await this.judge([{ kind, payload: decision, atMs: Date.now() }]);
    return answers?.[0] ?? { outcome: 'Invalid', status: 'pending', message: 'it was not judged' };
  }

  async item(): Promise<InboxItem> {
    const stored = await this.store.requests.get(this.requestId);
    if (stored?.state.question === undefined) throw new Error('Nobody is asked.');
    return toInboxItem(stored.state, stored.state.question);
  }

  /** Returns the request's ledger entries, in order. */
  async facts(): Promise<{ readonly type: string; readonly body: Record<string, unknown> }[]> {
    const entries = await this.store.ledger.listEntries();
    return entries.filter(({ body }) => (body['requestId'] ?? body['draftId']) === this.requestId);
  }

  async types(): Promise<string[]> {
    return (await this.facts()).map(({ type }) => type);
  }

  private client(): Client {
    const events = this.history.map(({ name, payload, atMs }) => ({
      eventTime: { seconds: Math.floor(atMs / 1_000), nanos: (atMs % 1_000) * 1e6 },
      ...(name === undefined
        ? { workflowExecutionCancelRequestedEventAttributes: {} }
        : {
            workflowExecutionSignaledEventAttributes: {
              signalName: name,
              input: {
                payloads: [
                  {
                    metadata: { encoding: new TextEncoder().encode('json/plain') },
                    data: new TextEncoder().encode(JSON.stringify(payload)),
                  },
                ],
              },
            },
          }),
    }));
    return {
      options: { loadedDataConverter: defaultDataConverter },
      workflow: {
        options: { namespace: 'default' },
        // The run of a request, if it has one, waits for nothing.
        workflowService: { describeWorkflowExecution: async () => ({ pendingActivities: [] }) },
        getHandle: (workflowId: string) => ({
          fetchHistory: async () => ({ events }),
          signal: async (name: string, payload: unknown) => void this.signals.push({ workflowId, name, payload }),
        }),
      },
      withDeadline: <T>(_deadline: number, work: () => T) => work(),
      withAbortSignal: <T>(_signal: AbortSignal, work: () => T) => work(),
    } as unknown as Client;
  }
}

/** Opens a request with the terms of `aRequest`. */
export async function openOn(
  store: Store,
  overrides: Partial<ApprovalRequestInput> = {},
  deps: Partial<RequestDeps> = {},
  workflowId?: string,
): Promise<RequestOnStore> {
  const request = new RequestOnStore(store, deps, workflowId);
  await request.open(aRequest(overrides));
  return request;
}
