import type { ListedAgent } from '../contract/agent/roster.ts';
import type { AgentSession, AgentSessionView } from '../contract/agent/session.ts';
import type { AgentView } from '../contract/agent/trust.ts';
import type { InboxRow } from '../contract/approval/inbox-row.ts';
import type { InboxItem } from '../contract/approval/request.ts';
import type { CallDisplay, CallDisplayQuery } from '../contract/call/call-display.ts';
import type { UnusedApprovals } from '../contract/call/unused-approval.ts';
import type { DispatchOutcome } from '../contract/dispatch/dispatch.ts';
import type { LimitView } from '../contract/dispatch/limits.ts';
import type { FoundId, IdQuery } from '../contract/found-id.ts';
import type { GlobalStopView } from '../contract/global-stop.ts';
import type { HealthFacts } from '../contract/health.ts';
import type { StandingApprovalRecord } from '../contract/standing-approval.ts';
import type { LedgerEntry } from '../contract/ledger.ts';
import { Priority } from '../contract/notification.ts';
import type { PauseView } from '../contract/pause.ts';
import type { LimitsQuery, Read, RequestView } from '../contract/read-activities.ts';
import type { DryRunPlan } from '../contract/run/dry-run.ts';
import type { PullRequestTasks } from '../contract/run/pull-request-tasks.ts';
import { RunSearch } from '../contract/run/run-search.ts';
import type { AgentResult, RunReport, RunState, RunView } from '../contract/run/run.ts';
import { createInvalidInputError, MandateError, parseInput } from './error.ts';
import { quoteIdForShell } from '../values/plain-text.ts';

/** Filters for open requests. All given filters must match. */
export interface InboxFilters {
  /** Requests that this person may decide and has not. */
  readonly who?: string;
  /** Requests that name this group. */
  readonly group?: string;
  readonly run?: string;
  /** If true, only requests that passed their deadline but are still open. */
  readonly overdue?: boolean;
  readonly priority?: Priority;
  /** Words that must all occur in the request's title, values, people or run. */
  readonly search?: string;
  /** Maximum number, most urgent first. Default: 1,000. */
  readonly limit?: number;
}

/** The methods that only read. */
export interface Reader {
  /**
   * Lists the runs, requests, actions, sessions and standing approvals whose ids start with a prefix: at most ten of
   * each kind, or only what has exactly this id. All other methods need whole ids.
   * @internal
   */
  findIds(query: IdQuery): Promise<readonly FoundId[]>;
  /** Returns the status of a run. Throws `UnknownRun`. */
  show(runId: string): Promise<RunView>;
  /** Lists runs, newest first. Default limit: 100. */
  runs(options?: RunSearch & { readonly limit?: number }): Promise<RunState[]>;
  /** Returns the report of an ended run. Throws `NotEnded` if it is still running. */
  report(runId: string): Promise<RunReport>;
  /** Returns the result of a stage's agent, even if it's too large for the report. */
  stageResult(runId: string, stage: string): Promise<AgentResult>;
  /** Returns what a dry run has planned, with times in `zone` (default: UTC). Throws `InvalidInput` for a real run. */
  dryRunPlan(runId: string, options?: { readonly zone?: string | undefined }): Promise<DryRunPlan>;
  /**
   * Returns the last 64 KiB of an agent's log, even while it is working. Throws the same errors as `show`, and
   * `InvalidInput` if no agent has this stage.
   */
  log(runId: string, stage: string): Promise<string>;
  /**
   * Returns the open task for the pull request with this address, and the comments that delivered tasks have seen.
   * @internal
   */
  pullRequestTasks(url: string): Promise<PullRequestTasks>;
  /** Lists open requests: first those that a call of an agent waits for, then the most urgent. */
  inbox(filters?: InboxFilters): Promise<InboxRow[]>;
  /**
   * Returns a request. A terminated request is `cancelled`. Throws `UnknownRequest`, `InvalidRequest` or
   * `InvalidInput` with the reason if the request was refused, and `RequestFailed` if it ended without a result.
   */
  request(requestId: string): Promise<InboxItem>;
  /** Returns the status of an action. Throws the same errors as `request`. */
  draft(draftId: string): Promise<DispatchOutcome>;
  /** Lists the drafts with an unknown outcome. */
  unknowns(): Promise<DispatchOutcome[]>;
  /**
   * Counts the approved tool calls that no program has run for ten minutes, and lists the oldest.
   * @internal
   */
  unusedApprovals(): Promise<UnusedApprovals>;
  /** Names tool calls and formats their values for people. Leaves out IDs that aren't tool calls. */
  displayCalls(query: CallDisplayQuery): Promise<CallDisplay>;
  /** Lists the agents of all sorts by id, with what they are doing. Default limit: 100. */
  agents(options?: { readonly after?: string; readonly limit?: number }): Promise<readonly ListedAgent[]>;
  /** Returns an agent's trust tier and history. */
  agent(agentId: string): Promise<AgentView>;
  /** Lists sessions of coding agents, newest first. Default limit: 100. */
  agentSessions(options?: { readonly limit?: number }): Promise<AgentSession[]>;
  /** Returns a session with its denied calls and requests. Throws `UnknownSession`. */
  agentSession(sessionId: string): Promise<AgentSessionView>;
  /**
   * Returns what is running, and what open work is waiting for that is down.
   * @internal
   */
  healthFacts(): Promise<HealthFacts>;
  /** Returns what is stopped, and how far each run has stopped. */
  standstill(): Promise<GlobalStopView>;
  /** Lists all pauses, oldest first, and the runs that wait for an overdue request. */
  pauses(): Promise<readonly PauseView[]>;
  /** Lists the shared limits, and those of agents that delay actions. With `agent`, lists all limits of that agent. */
  limits(query?: LimitsQuery): Promise<readonly LimitView[]>;
  /** Lists active standing approvals, or with `all` also those that have ended. */
  standingApprovals(options?: { readonly all?: boolean }): Promise<readonly StandingApprovalRecord[]>;
  /** Streams the entries of the ledger or of one run, oldest first. */
  ledger(options?: { readonly run?: string | undefined }): AsyncIterable<LedgerEntry>;
}

/** Returns a run or a request, or throws the reason why the database does not have it. */
interface Finder {
  run(runId: string): Promise<RunView>;
  request(requestId: string): Promise<RequestView>;
}

/** Creates the reading methods over the database or over workers. */
export function createReader(read: Read, find = createFinder(read)): Reader {
  return {
    findIds: (query) => read('readIds', query),
    show: (runId) => find.run(runId),
    async runs({ limit = 100, ...given } = {}) {
      const search = parseInput(RunSearch, given);
      return listRows<RunState>(limit, (page) => read('readRuns', { ...search, ...page }));
    },

    async report(runId) {
      const { endedAt } = await find.run(runId);
      const report = endedAt === undefined ? null : await read('readReport', { runId });
      if (report !== null) return report;
      throw new MandateError(
        'NotEnded',
        `Run ${runId} has no report yet, because the run has not ended. Check its status with: mandate show ${quoteIdForShell(runId)}`,
      );
    },

    async stageResult(runId, stage) {
      requireAgentStage(await find.run(runId), stage);
      return read('readStageResult', { runId, stage });
    },

    async dryRunPlan(runId, { zone } = {}) {
      await find.run(runId);
      const plan = await read('readDryRunPlan', { runId, zone });
      if (plan !== null) return plan;
      const advice = `Show it with: mandate show ${quoteIdForShell(runId)}`;
      throw new MandateError('InvalidInput', `Run ${runId} isn't a dry run. ${advice}`);
    },

    async log(runId, stage) {
      requireAgentStage(await find.run(runId), stage);
      return read('readLog', { runId, stage });
    },

    pullRequestTasks: (url) => read('readPullRequestTasks', { url }),

    async inbox({ limit = 1_000, ...filters } = {}) {
      requireValidFilters(limit, filters.priority);
      const rows = await listRows<InboxRow>(limit, (page) =>
        read('readInbox', { ...filters, ...page, waitingFirst: true }),
      );
      return [...new Map(rows.map((row) => [row.requestId, row])).values()];
    },

    request: async (requestId) => requireItem(requestId, await find.request(requestId)),

    async draft(draftId) {
      const { outcome } = await find.request(draftId);
      if (outcome !== undefined) return outcome;
      throw new MandateError(
        'UnknownRequest',
        `Request ${draftId} only asks for a decision, so there is no action to execute or reconcile. Show the request with: mandate inbox ${draftId}`,
      );
    },

    unknowns: () => read('readUnknowns'),
    unusedApprovals: () => read('readUnusedApprovals'),
    displayCalls: (query) => read('readCallDisplay', query),
    agents: async ({ after, limit = 100 } = {}) =>
      listRows<ListedAgent>(limit, (page) => read('readAgents', { ...page, after: page.after?.agent ?? after })),
    agent: (agent) => read('readAgent', { agent }),
    agentSessions: async ({ limit = 100 } = {}) =>
      listRows<AgentSession>(limit, (page) => read('readAgentSessions', page)),

    async agentSession(sessionId) {
      const session = await read('readAgentSession', { sessionId });
      if (session !== null) return session;
      throw new MandateError(
        'UnknownSession',
        `Session "${sessionId}" not found. Session IDs have the form CLIENT/ID, such as claude/1f2e. List sessions with: mandate runs --sessions`,
      );
    },

    healthFacts: () => read('readHealthFacts'),
    standstill: () => read('readStandstill'),
    pauses: () => read('readPauses'),
    limits: (query = {}) => read('readLimits', query),
    standingApprovals: async ({ all = false } = {}) =>
      listRows<StandingApprovalRecord>(Infinity, (page) => read('readStandingApprovals', { ...page, all })),

    async *ledger({ run } = {}) {
      for (let page = await read('readLedger', { run }); page.length > 0;) {
        yield* page;
        page = await read('readLedger', { run, after: page.at(-1)?.position });
      }
    },
  };
}

function createFinder(read: Read): Finder {
  return {
    async run(runId) {
      const view = await read('readRun', { runId });
      if (view === null) throw unknownRun(runId);
      return view;
    },
    async request(requestId) {
      const view = await read('readRequest', { requestId });
      if (view === null) throw unknownRequest(requestId);
      return view;
    },
  };
}

export function unknownRun(runId: string, options?: ErrorOptions): MandateError {
  return new MandateError('UnknownRun', `Run "${runId}" not found. List runs with: mandate runs`, options);
}

export function unknownRequest(requestId: string): MandateError {
  return new MandateError('UnknownRequest', `Request "${requestId}" not found. List open requests with: mandate inbox`);
}

/** Returns the request that approvers see. Throws `UnknownRequest` if none was asked. */
export function requireItem(requestId: string, { item, outcome }: RequestView): InboxItem {
  if (item !== undefined) return item;
  throw new MandateError(
    'UnknownRequest',
    `Approvers were not asked about action ${requestId}: the action was refused or cancelled before, or needs no new approval. Status of the action: ${outcome?.status ?? 'unknown'}.`,
  );
}

export function requireAgentStage({ runId, stages }: RunView, stage: string): void {
  const names = stages.filter(({ agentId }) => agentId !== undefined).map(({ name }) => name);
  if (names.includes(stage)) return;
  const allowed = names.length === 0 ? 'the run has no agent stages' : `choose from ${names.join(', ')}`;
  const message = `"${stage}" is not an agent stage of run ${runId}; ${allowed}`;
  throw createInvalidInputError([{ path: 'stage', segments: ['stage'], message }]);
}

function requireValidFilters(limit: number, priority: Priority | undefined): void {
  if (priority !== undefined && !Priority.safeParse(priority).success) {
    const allowed = Priority.options.join(', ');
    throw new MandateError('InvalidInput', `priority: must be one of ${allowed}, given ${JSON.stringify(priority)}`);
  }
  if (!Number.isSafeInteger(limit) || limit < 1) {
    throw new MandateError(
      'InvalidInput',
      `limit: must be a whole number of at least 1, given ${JSON.stringify(limit)}`,
    );
  }
}

/** Reads pages that each start after the last row of the page before. */
function listRows<Row>(
  limit: number,
  pageAt: (page: { readonly limit: number; readonly after?: Row }) => Promise<readonly Row[]>,
): Promise<Row[]> {
  return collectPages<Row, Row>(limit, async (page) => {
    const rows = await pageAt(page);
    return { rows, next: rows.at(-1) };
  });
}

const PAGE = 200;

/** Reads pages up to `limit` rows, or until a page names no next one. */
export async function collectPages<Row, Cursor = string>(
  limit: number,
  pageAt: (page: { limit: number; after?: Cursor }) => Promise<{ rows: readonly Row[]; next?: Cursor | undefined }>,
): Promise<Row[]> {
  const rows: Row[] = [];
  for (let after: Cursor | undefined; ;) {
    const page = await pageAt({ limit: Math.min(limit - rows.length, PAGE), ...(after !== undefined && { after }) });
    rows.push(...page.rows);
    after = page.next;
    if (after === undefined || rows.length >= limit) return rows;
  }
}
