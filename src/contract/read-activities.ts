import type { ListedAgent } from './agent/roster.ts';
import type { AgentSession, AgentSessionView } from './agent/session.ts';
import type { AgentView } from './agent/trust.ts';
import type { InboxRow } from './approval/inbox-row.ts';
import type { InboxItem } from './approval/request.ts';
import type { CallDisplay, CallDisplayQuery } from './call/call-display.ts';
import type { UnusedApprovals } from './call/unused-approval.ts';
import type { DispatchOutcome } from './dispatch/dispatch.ts';
import type { LimitView } from './dispatch/limits.ts';
import type { FoundId, IdQuery } from './found-id.ts';
import type { GlobalStopView } from './global-stop.ts';
import type { HealthFacts } from './health.ts';
import type { StandingApprovalRecord } from './standing-approval.ts';
import type { LedgerEntry } from './ledger.ts';
import type { PauseView } from './pause.ts';
import type { DryRunPlan } from './run/dry-run.ts';
import type { RunEvents } from './run/event.ts';
import type { PullRequestTasks } from './run/pull-request-tasks.ts';
import type { RunSearch } from './run/run-search.ts';
import type { AgentResult, RunReport, RunState, RunView } from './run/run.ts';

export interface InboxQuery {
  /** Must not be empty. */
  readonly ids?: readonly string[] | undefined;
  readonly who?: string | undefined;
  readonly group?: string | undefined;
  readonly run?: string | undefined;
  readonly overdue?: boolean | undefined;
  readonly priority?: string | undefined;
  /** Words in the title, the agent, the people, the run's name or the values of the arguments. */
  readonly search?: string | undefined;
  readonly project?: string | undefined;
  readonly agent?: string | undefined;
  /** Starts the first page with the requests that a call of an agent waits for. Later pages may repeat them. */
  readonly waitingFirst?: true;
  readonly limit: number;
  readonly after?: Pick<InboxRow, 'priority' | 'deadline' | 'requestId'> | undefined;
}

/** One page of sessions, newest first. */
export interface AgentSessionsQuery {
  readonly limit: number;
  /** The last session of the previous page. */
  readonly after?: Pick<AgentSession, 'startedAt' | 'sessionId'> | undefined;
}

/** Selects runs. `waiting`: something holds up an open run. `running`: all other open runs. */
export type RunFilter = 'running' | 'waiting' | 'failed';

export interface ListedRuns extends RunSearch {
  readonly omitsDryRuns?: boolean | undefined;
}

/** One page of runs, the newest first. */
export interface RunsQuery extends ListedRuns {
  readonly limit: number;
  /** The last run of the previous page. */
  readonly after?: Pick<RunState, 'startedAt' | 'runId'> | undefined;
  /** Default: all. */
  readonly only?: RunFilter | undefined;
}

/** Selects limits. Default: all. */
export interface LimitsQuery {
  readonly tool?: string | undefined;
  readonly agent?: string | undefined;
}

/** A request with its draft, if it has one. */
export interface RequestView {
  readonly workflowId: string;
  /** Undefined if no approver was asked. */
  readonly item?: InboxItem;
  /** Undefined for a request without an effect. */
  readonly outcome?: DispatchOutcome;
}

/**
 * Read access for programs without a database. Each call is a standalone activity and returns one page of at most 256
 * KB.
 */
export interface ReadActivities {
  /** Calls another of these, which then only finds what the owner of a token may see. */
  readWithToken(query: {
    readonly tokenId: string;
    readonly name: keyof ReadActivities;
    readonly input?: unknown;
  }): Promise<unknown>;
  readInbox(query: InboxQuery): Promise<readonly InboxRow[]>;
  readRequest(input: { readonly requestId: string }): Promise<RequestView | null>;
  readIds(query: IdQuery): Promise<readonly FoundId[]>;
  readUnknowns(): Promise<DispatchOutcome[]>;
  readUnusedApprovals(): Promise<UnusedApprovals>;
  readCallDisplay(query: CallDisplayQuery): Promise<CallDisplay>;
  readRuns(query: RunsQuery): Promise<readonly RunState[]>;
  readRun(input: { readonly runId: string }): Promise<RunView | null>;
  readRunWorkflowId(input: { readonly runId: string }): Promise<string | null>;
  readPullRequestTasks(input: { readonly url: string }): Promise<PullRequestTasks>;
  readAgents(query: { readonly after?: string | undefined; readonly limit: number }): Promise<readonly ListedAgent[]>;
  readAgent(input: { readonly agent: string }): Promise<AgentView>;
  readAgentSessions(query: AgentSessionsQuery): Promise<readonly AgentSession[]>;
  readAgentSession(input: { readonly sessionId: string }): Promise<AgentSessionView | null>;
  /** Returns what is stopped, and how far each run has stopped. */
  readStandstill(): Promise<GlobalStopView>;
  readHealthFacts(): Promise<HealthFacts>;
  readPauses(): Promise<readonly PauseView[]>;
  readLimits(query: LimitsQuery): Promise<readonly LimitView[]>;
  readStandingApprovals(query: {
    readonly all: boolean;
    readonly limit: number;
    readonly after?: Pick<StandingApprovalRecord, 'expiresAt' | 'id'>;
  }): Promise<readonly StandingApprovalRecord[]>;
  /** Returns entries after a position. */
  readLedger(query: {
    readonly run?: string | undefined;
    readonly after?: number | undefined;
  }): Promise<readonly LedgerEntry[]>;
  /** Returns events after a position. Waits up to 20 seconds if there are none yet. */
  readEvents(input: { readonly runId: string; readonly after: number }): Promise<RunEvents>;
  /** Returns the end of an agent's log, or an empty text. */
  readLog(input: { readonly runId: string; readonly stage: string }): Promise<string>;
  /** Returns null if the run does not exist. */
  readReport(input: { readonly runId: string }): Promise<RunReport | null>;
  readStageResult(input: { readonly runId: string; readonly stage: string }): Promise<AgentResult>;
  /** Returns null unless the run is a dry run. */
  readDryRunPlan(input: { readonly runId: string; readonly zone?: string | undefined }): Promise<DryRunPlan | null>;
}

/** Asks for a later part of an answer that is too large for one payload. */
export interface ReadPartQuery {
  readonly name: keyof ReadActivities;
  readonly input: unknown;
  readonly index: number;
}

/** Calls a read activity by its name. */
export type Read = <Name extends keyof ReadActivities>(
  name: Name,
  ...args: Parameters<ReadActivities[Name]>
) => Promise<Awaited<ReturnType<ReadActivities[Name]>>>;

/** Calls the activities in this process. */
export function readDirectly(activities: ReadActivities): Read {
  return (name, ...args) => (activities[name] as (...given: unknown[]) => Promise<never>)(...args);
}
