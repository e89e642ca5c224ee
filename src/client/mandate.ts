import type { AgentSession, AgentSessionView } from '../contract/agent/session.ts';
import type { AgentTrust, AgentView } from '../contract/agent/trust.ts';
import type { IncomingDecision } from '../contract/approval/decision.ts';
import type { InboxRow } from '../contract/approval/inbox-row.ts';
import type { ApprovalRequestInput, InboxItem } from '../contract/approval/request.ts';
import type {
  DispatchOutcome,
  DispatchRequest,
  ReconcileAnswer,
  Reconciliation,
} from '../contract/dispatch/dispatch.ts';
import type { GrantRequest } from '../contract/standing-approval.ts';
import type { RunEvent } from '../contract/run/event.ts';
import type { IncomingOrder } from '../contract/run/order.ts';
import type { RunContinuation, RunReport, RunRequest, RunState, RunView } from '../contract/run/run.ts';
import type { GlobalStopView } from '../contract/global-stop.ts';
import type { DecisionOutcome } from './approval/decide.ts';
import type { FollowOptions } from './run/follow.ts';
import type { StartedGrant } from './standing-approval.ts';
import type { InboxFilters } from './lists.ts';
import type { OrderOutcome } from './run/operate.ts';
import type { AskedRequest, PromotionRequest } from './approval/request.ts';
import type { Schedules } from './run/schedule.ts';
import type {
  AgentOrderOutcome,
  AgentOrderRequest,
  AskAgainOutcome,
  AskAgainRequest,
  StandstillOutcome,
  StandstillRequest,
} from './orders.ts';

/** A decision with its verdict. `by` names the approver, unless a proof does. */
export type DecisionRequest = IncomingDecision;

/**
 * An operator's order for a run: pause, resume, revoke, cancel or redirect. `by` names the operator, unless a proof
 * does.
 */
export type OrderRequest = IncomingOrder;

/** Mandate's client: start and follow runs, decide requests, reconcile outcomes. */
export interface Mandate {
  /**
   * Starts a run. Throws `InvalidInput` with the location of each mistake before anything starts. With a `runId`,
   * repeated calls start only one run. With `from` and `of`, the run starts at a stage of an earlier run and reuses the
   * outputs of the stages before it; if that is impossible, `result` throws the reason.
   */
  start(
    request: RunRequest | RunContinuation,
    options?: { readonly runId?: string },
  ): Promise<{ runId: string; workflowId: string }>;
  /** Returns the status of a run. Throws `UnknownRun`. */
  show(runId: string): Promise<RunView>;
  /** Lists runs, newest first. Default limit: 100. */
  runs(options?: { readonly limit?: number }): Promise<RunState[]>;
  /**
   * Streams the ledger events of a run from start to end. Reconnects after interruptions and delivers each event
   * once. Throws the same errors as `show`.
   */
  follow(runId: string, options?: FollowOptions): AsyncGenerator<RunEvent, void>;
  /** Runs on a schedule. */
  readonly schedules: Schedules;
  /**
   * Waits for the end of a run and returns its report. Throws `UnknownRun`, or `RunFailed` if the run has no report.
   */
  result(runId: string): Promise<RunReport>;
  /** Returns the report of an ended run. Throws `NotEnded` if it is still running. */
  report(runId: string): Promise<RunReport>;
  /**
   * Returns the last 64 KiB of an agent's log, even while it is working. Throws the same errors as `show`, and
   * `InvalidInput` if no agent has this stage.
   */
  log(runId: string, stage: string): Promise<string>;
  /**
   * Sends an operator's order to a run, and returns what has stopped and what is still running. `pause` holds stages
   * and effects until `resume`. `revoke` ends the run's agents, `cancel` the run. Effects that have started run to
   * their real outcome; everything else is withdrawn. Throws `UnknownRun`.
   */
  operate(runId: string, order: OrderRequest): Promise<OrderOutcome>;
  /**
   * Asks people for a decision about one exact action; `result` waits for it. Before anything starts, throws
   * `InvalidInput` with the location of each mistake, or `InvalidRequest` if no decision could satisfy the request.
   * With a `requestId`, repeated calls make only one request.
   */
  ask(request: ApprovalRequestInput, options?: { readonly requestId?: string }): Promise<AskedRequest>;
  /** Lists open requests, most urgent first. */
  inbox(filters?: InboxFilters): Promise<InboxRow[]>;
  /**
   * Returns a request. A terminated request is `cancelled`. Throws `UnknownRequest`, `InvalidRequest` or
   * `InvalidInput` with the reason if the request was refused, and `RequestFailed` if it ended without a result.
   */
  request(requestId: string): Promise<InboxItem>;
  /**
   * Sends a decision and returns its result. `digest` is that of the action that the person saw; it is optional if
   * the action was never edited. Throws the same errors as `request`.
   */
  decide(requestId: string, decision: DecisionRequest): Promise<DecisionOutcome>;
  /**
   * Allows an action that was rejected to be proposed again in its run. Only a person who rejected it may do so:
   * `by`, or the owner of the proof.
   */
  askAgain(requestId: string, order: AskAgainRequest): Promise<AskAgainOutcome>;
  /**
   * Proposes an action and executes it once it is approved; `result` waits for that. Each `draftId` is executed at
   * most once, so repeated calls are safe. Use a new `crypto.randomUUID()` per action and store it for retries.
   * Throws `InvalidInput` with the location of each mistake before anything starts.
   */
  dispatch(
    request: DispatchRequest,
  ): Promise<{ draftId: string; workflowId: string; result(): Promise<DispatchOutcome> }>;
  /**
   * Requests a standing approval; `result` waits for the decision. Throws `InvalidInput` if it could not be granted.
   * Repeated calls ask people only once.
   */
  grant(request: GrantRequest): Promise<StartedGrant>;
  /** Lists agents that have worked, or that were promoted or revoked, by id. Default limit: 100. */
  agents(options?: { readonly after?: string; readonly limit?: number }): Promise<readonly AgentTrust[]>;
  /** Returns an agent's trust tier and history. */
  agent(agentId: string): Promise<AgentView>;
  /**
   * Asks people to change an agent's tier. The promotion applies as soon as the request is approved. Throws the same
   * errors as `ask`.
   */
  promote(request: PromotionRequest): Promise<AskedRequest>;
  /**
   * Revokes or reinstates an agent in all runs, for operators only. When this returns, a revoked agent can start
   * nothing more. Its running work ends shortly after, and effects that have started run to their real outcome.
   */
  orderAgent(order: AgentOrderRequest): Promise<AgentOrderOutcome>;
  /** Lists sessions of coding agents, newest first. Default limit: 100. */
  agentSessions(options?: { readonly limit?: number }): Promise<AgentSession[]>;
  /** Returns a session with its denied calls and requests. Throws `UnknownSession`. */
  agentSession(sessionId: string): Promise<AgentSessionView>;
  draft(draftId: string): Promise<DispatchOutcome>;
  /**
   * Stops everything or resumes the next step, for operators only. After `stop`, no run or effect starts, people cannot
   * decide, and agents' programs halt. Each `start` resumes one of these.
   */
  orderAll(order: StandstillRequest): Promise<StandstillOutcome>;
  /** Returns what is stopped, and how far each run has stopped. */
  standstill(): Promise<GlobalStopView>;
  /** Lists the drafts with an unknown outcome. */
  unknowns(): Promise<DispatchOutcome[]>;
  /** Records the real outcome of a draft. Throws `UnknownRequest`. */
  reconcile(draftId: string, settlement: Reconciliation): Promise<ReconcileAnswer>;
}
