import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ApplicationFailure } from '@temporalio/common';
import { judgeMessages } from '../../src/activities/approval/judge-messages.ts';
import { openActionRequest } from '../../src/activities/approval/open-request.ts';
import { createRequestActivities } from '../../src/activities/approval/request-activities.ts';
import type { RequestDeps } from '../../src/activities/approval/request-deps.ts';
import { provideFacts } from '../../src/activities/dispatch/look-up-facts.ts';
import { createArtifactStore } from '../../src/store/artifact-store.ts';
import { executeDraft } from '../../src/activities/dispatch/execute-draft.ts';
import type { ExecutorDeps } from '../../src/activities/dispatch/executor-deps.ts';
import { parseFounderKeys } from '../../src/activities/dispatch/founder-keys.ts';
import { lookUpOutcome } from '../../src/activities/dispatch/look-up-outcome.ts';
import { createChannels } from '../../src/notifications/channels.ts';
import { readConfig } from '../../src/config/config.ts';
import type { RequestProgress, RequestMessage } from '../../src/contract/approval/request-progress.ts';
import type { DispatchOutcome, DispatchRequest, ReconcileAnswer } from '../../src/contract/dispatch/dispatch.ts';
import type { ErrorCause } from '../../src/contract/dispatch/error-cause.ts';
import type { Notification } from '../../src/contract/notification.ts';
import { MinimumApprovalRules } from '../../src/policy/approval/approval-rules.ts';
import { toDispatchOutcome } from '../../src/policy/dispatch/draft-state.ts';
import { openStore, type Store, type StoreLocation } from '../../src/store/open.ts';
import Sqlite from 'libsql';
import { createActivityEnvironment } from './activity-environment.ts';
import { writeMigratedSqlite } from './migrated-sqlite.ts';

/** Judges and executes actions without a Temporal server. Each method calls one activity. */
export interface Desk {
  readonly store: Store;
  readonly folder: string;
  readonly file: string;
  /** The executor's dependencies, which a call can override. */
  readonly deps: ExecutorDeps;
  readonly workerDeps: RequestDeps;
  /** Replaces dependencies of both the worker and the executor. */
  configure(deps: Partial<ExecutorDeps & RequestDeps>): void;
  propose(request: DispatchRequest, how?: { readonly trustNamespace?: boolean }): Promise<RequestProgress>;
  tell(draftId: string, kind: RequestMessage['kind'], payload?: unknown): Promise<RequestProgress>;
  /** Applies the time that has passed. */
  pass(draftId: string): Promise<RequestProgress>;
  carryOut(draftId: string, how?: How): Promise<RequestProgress>;
  lookUp(draftId: string, how?: How): Promise<RequestProgress>;
  reconcile(
    draftId: string,
    payload: object,
    how?: { readonly call?: string; readonly trustNamespace?: boolean },
  ): Promise<ReconcileAnswer>;
  outcome(draftId: string): Promise<DispatchOutcome>;
  /** Proposes an action and runs its workflow's steps until it waits or ends. */
  follow(request: DispatchRequest): Promise<DispatchOutcome>;
  /** Does the same for an existing action. */
  goOn(draftId: string): Promise<DispatchOutcome>;
  /** Returns the notifications of a run, in order. */
  notices(run: string): Notification[];
  recorded(run: string): Promise<string[]>;
  close(): Promise<void>;
}

export interface How {
  readonly deps?: Partial<ExecutorDeps>;
  /** Identifies the call. The same id means a repeated call. */
  readonly call?: string;
  readonly workflowId?: string;
  readonly seen?: number;
  readonly error?: string;
  readonly errorCause?: ErrorCause | undefined;
  /** How the Temporal server reacts to a reported version. Default: it accepts it. */
  readonly report?: (version: number) => Promise<void>;
  readonly copyClaim?: () => Promise<boolean>;
  readonly shuttingDown?: AbortSignal;
}

export const DESK_KEYS = { current: 'k2', byId: { k1: '11'.repeat(32), k2: '22'.repeat(32) } };

export async function openDesk(env: Record<string, string> = {}, location?: StoreLocation): Promise<Desk> {
  const folder = await mkdtemp(join(tmpdir(), 'mandate-desk-'));
  const config = readConfig({ MANDATE_DATA: folder, ...env });
  const file = join(folder, 'mandate.db');
  if (location === undefined) await writeMigratedSqlite(file);
  const store = await openStore(location ?? { file });
  await store.migrate();
  const rules = {
    store,
    limits: { limits: config.hardening, perAgent: config.hardening?.perAgent },
    approvalRules: MinimumApprovalRules.parse({ irreversible: { allowNone: true, veto: false } }),
    trustNamespace: true,
  };
  const requests: RequestDeps = {
    ...rules,
    channels: createChannels(config.notifications),
    standingApprovers: undefined,
    operators: undefined,
    askForFacts: (draft) => provideFacts(draft, deps),
  };
  const deps: ExecutorDeps = {
    ...rules,
    artifacts: createArtifactStore(join(folder, 'artifacts')),
    tierRules: config.tierRules,
    keys: () => Promise.resolve(DESK_KEYS),
    founderKeys: config.founderKeys === undefined ? [] : parseFounderKeys(config.founderKeys),
    settings: config,
    // Runs on a desk have no workflow.
    hasRunEnded: async () => false,
  };
  const callOf = (
    draftId: string,
    { call = randomUUID(), workflowId = `action/${draftId}` }: How = {},
  ): { workflowId: string; call: string; nowMs: number } => ({ workflowId, call, nowMs: Date.now() });
  const versionOf = async (draftId: string): Promise<number> => (await store.requests.get(draftId))?.version ?? 0;

  const desk: Desk = {
    store,
    folder,
    file,
    deps,
    workerDeps: requests,
    configure(replaced) {
      Object.assign(deps, replaced);
      Object.assign(requests, replaced);
    },
    propose: async (request, { trustNamespace = true } = {}) =>
      openActionRequest(
        request,
        {
          ...callOf(request.draftId),
          execution: request.draftId,
          isNew: (await store.requests.get(request.draftId)) === undefined,
        },
        { ...requests, trustNamespace },
      ),
    async tell(draftId, kind, payload) {
      const nowMs = Date.now();
      const seen = await versionOf(draftId);
      const messages = [{ kind, payload, atMs: nowMs }];
      return judgeMessages({ seen, messages, untilMs: nowMs }, callOf(draftId), draftId, requests);
    },
    async pass(draftId) {
      return judgeMessages(
        { seen: await versionOf(draftId), messages: [], untilMs: Date.now() },
        callOf(draftId),
        draftId,
        requests,
      );
    },
    carryOut: (draftId, how = {}) =>
      executeDraft(
        draftId,
        how.seen ?? 0,
        callOf(draftId, how),
        { ...deps, ...how.deps },
        {
          report: how.report ?? (() => Promise.resolve()),
          checkAwaited: how.report ?? (() => Promise.resolve()),
          copyClaim: how.copyClaim ?? (() => Promise.resolve(true)),
          giveUp: () => Promise.resolve(),
          shuttingDown: how.shuttingDown ?? new AbortController().signal,
          cancelled: new AbortController().signal,
          isCancelRequested: () => Promise.resolve(false),
        },
      ),
    lookUp: (draftId, how = {}) =>
      lookUpOutcome(
        draftId,
        {
          seen: how.seen ?? 0,
          error: how.error ?? 'The executor did not report back in time.',
          errorCause: how.errorCause,
        },
        callOf(draftId, how),
        AbortSignal.timeout(60_000),
        { ...deps, ...how.deps },
      ),
    async reconcile(draftId, payload, { call = randomUUID(), trustNamespace = true } = {}) {
      const workflowExecution = { workflowId: `action/${draftId}`, runId: call };
      const environment = createActivityEnvironment({ workflowExecution });
      const settled = environment.run(() =>
        createRequestActivities({ ...requests, trustNamespace }).settle({ payload }),
      );
      return ((await settled) as { answer: ReconcileAnswer }).answer;
    },
    async outcome(draftId) {
      const state = (await store.requests.get(draftId))?.state;
      if (state?.draft === undefined) throw new Error(`There is no draft ${draftId}.`);
      return toDispatchOutcome(state.draft, state.question !== undefined);
    },
    async follow(request) {
      await desk.propose(request);
      return desk.goOn(request.draftId);
    },
    async goOn(draftId) {
      for (let held = await desk.pass(draftId); ;) {
        const { next } = held;
        if (next.do === 'end' || next.do === 'wait' || next.atMs > Date.now()) return desk.outcome(draftId);
        held = await (next.do === 'look up'
          ? desk.lookUp(draftId)
          : desk.carryOut(draftId).catch((error: unknown) => desk.lookUp(draftId, readFailure(error))));
      }
    },
    notices(run) {
      const database = new Sqlite(file, { timeout: 5_000 });
      try {
        const rows = database.prepare('select notification from notices order by created_at, id').all() as {
          notification: string;
        }[];
        return rows
          .map(({ notification }) => JSON.parse(notification) as Notification)
          .filter((each) => each.run === run);
      } finally {
        database.close();
      }
    },
    recorded: async (run) => (await store.ledger.listEntries({ run })).map(({ type }) => type),
    async close() {
      await store.close();
      await rm(folder, { recursive: true, force: true });
    },
  };
  return desk;
}

/** As the workflow passes it on. */
function readFailure(error: unknown): How {
  const details = error instanceof ApplicationFailure ? error.details : undefined;
  return { error: String(error), errorCause: details?.[1] as ErrorCause | undefined };
}
