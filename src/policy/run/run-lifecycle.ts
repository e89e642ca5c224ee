import type { JsonObject } from '../../contract/json.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { LedgerEntryType } from '../../contract/ledger.ts';
import type { RunTermination } from '../../contract/run/run-progress.ts';
import type { RunOrderAnswer, Redirection } from '../../contract/run/order.ts';
import type { EndCause, RunReport, RunWarning } from '../../contract/run/run.ts';
import type { RefusedMessage } from '../approval/refused-signal.ts';
import type { Fact } from '../approval/request-state.ts';
import { appendNewReasonWithinLimit, type Pause } from '../pause.ts';
import { evaluateStageBeforeStart } from './stage-start.ts';
import { createRunLabel } from './label.ts';
import { findNextRunChange, type StageChange } from './next-move.ts';
import { describeInstructionDelivery, findStageForNewInstructions } from './redirect.ts';
import { followsStage, isInsideStage, isTopLevelStage, findStageByPath } from './stage-paths.ts';
import {
  findFailedSurroundingStage,
  hasOwnWorkflow,
  listRunWarnings,
  type RunFailure,
  type RunRecord,
  type StageEnd,
  type StageRecord,
} from './record.ts';
import { quoteIdForShell } from '../../values/plain-text.ts';
import { applyRunActions, failOnMissedActions, type RunActions } from './stage-actions.ts';
import { findRunEndCause, hasOnlyIdleAgents, NOTHING_EXECUTED, readEndCause } from './status-text.ts';

type OrderResult = Pick<RunOrderAnswer, 'outcome' | 'message'>;

// Later refusals are only counted, so that a flood of messages cannot fill the ledger.
const MAX_RECORDED_REFUSALS = 200;

/** Applies one change to a run. Stages start and end as due, and ledger entries are collected in `facts`. */
export class RunLifecycle {
  run: RunRecord;
  readonly facts: Fact[] = [];
  private readonly now: string;
  private readonly newId: () => string;

  constructor(run: RunRecord, nowMs: number, newId: () => string) {
    this.run = run;
    this.now = new Date(nowMs).toISOString();
    this.newId = newId;
  }

  /** `continues` names the earlier run whose first stages were copied. */
  recordStart(continues?: { readonly from: string; readonly of: string; readonly changes?: string[] }): void {
    this.run = { ...this.run, ...omitUndefined({ label: createRunLabel(this.run) }) };
    const { request, workflowId, stages } = this.run;
    const { pipeline, requester, inputs } = request;
    const planned = stages.map(toPlannedStage);
    const started = { pipeline: pipeline.name, requester, inputs, workflowId, stages: planned };
    const changes = continues?.changes?.length ? { pipelineChanges: continues.changes } : {};
    this.addFact('run.started', {
      ...started,
      ...(continues && { continues: { from: continues.from, of: continues.of } }),
      ...changes,
    });
    for (const item of pipeline.items) this.addFact('item.opened', { item });
  }

  /** Starts and ends stages until nothing more is due, then ends the run. Starts nothing during a global stop. */
  advance(areStartsBlocked = false): void {
    if (this.run.endedAt !== undefined) return;
    const mayBegin = this.run.pause === undefined && !areStartsBlocked;
    for (
      let move = findNextRunChange(this.run, mayBegin);
      move !== undefined;
      move = findNextRunChange(this.run, mayBegin)
    ) {
      this.applyStep(move);
    }
    const { stages, stopping } = this.run;
    if (stages.some(({ status }) => status === 'pending' || status === 'running')) return;
    const failed = stages.find(({ path, endsRun }) => isTopLevelStage(path) && endsRun !== undefined);
    this.endRun(stopping?.as ?? failed?.endsRun ?? 'completed', listRunWarnings(this.run));
  }

  /** Records the end of a stage that ran in its own workflow. Ignores repeated reports. */
  applyStageEnd(path: string, end: StageEnd, actions?: RunActions): void {
    const stage = this.run.stages.find((each) => each.path === path);
    if (stage?.status !== 'running') return;
    const around = findFailedSurroundingStage(this.run, path);
    if (end.status === 'failed' && around !== undefined && this.run.stopping === undefined) {
      return this.endStageSkippingAfterFailure(stage, {
        ...end,
        error: `Stopped because stage ${around.name} failed.`,
        endCause: 'cancelled',
      });
    }
    const judged = actions === undefined ? end : failOnMissedActions(end, stage, this.run, actions);
    this.endStageSkippingAfterFailure(stage, judged);
    if (end.status === 'failed' && end.run === 'cancelled') {
      const reason = this.run.stages.length === 1 ? end.error : `${stage.name}: ${end.error}`;
      this.beginStoppingRun({ as: 'cancelled', by: null, reason });
    }
  }

  /** Call this before `advance`, so that conditions and the run's end see the warnings. */
  applyActions(actions: RunActions | undefined): void {
    if (actions !== undefined && this.run.endedAt === undefined) this.run = applyRunActions(this.run, actions);
  }

  /** Pauses the run, or adds a reason to its pause. */
  pauseRun(pause: Omit<Pause, 'since'>): OrderResult {
    const { runId, stopping, pause: standing } = this.run;
    if (stopping !== undefined) {
      const message = `Run ${runId} was ${stopping.as} and is ending, so it cannot be paused. Check its status with: mandate show ${quoteIdForShell(runId)}`;
      return { outcome: 'unchanged', message };
    }
    if (standing !== undefined) {
      const reason = appendNewReasonWithinLimit(standing, pause);
      if (reason !== undefined) {
        this.run = { ...this.run, pause: { ...standing, reason } };
        this.addFact('run.paused', { ...pause });
      }
      return { outcome: 'unchanged', message: describePauseResult(runId, standing) };
    }
    this.run = { ...this.run, pause: { ...pause, since: this.now } };
    this.addFact('run.paused', { ...pause });
    return { outcome: 'accepted', message: describePauseResult(runId) };
  }

  resumeRun({ by, reason }: Omit<Pause, 'since'>): OrderResult {
    const { pause, stopping, ...run } = this.run;
    if (stopping !== undefined) {
      return {
        outcome: 'unchanged',
        message: `Run ${run.runId} was ${stopping.as} and cannot be resumed. Start a new run with: mandate run PIPELINE`,
      };
    }
    if (pause === undefined) {
      const message = `No operator has paused run ${run.runId}. See what it's waiting for with "mandate show ${quoteIdForShell(run.runId)}", and other pauses with: mandate paused`;
      return { outcome: 'unchanged', message };
    }
    this.run = run;
    this.addFact('run.resumed', { by, reason });
    return {
      outcome: 'accepted',
      message: `Run ${run.runId} has resumed. It was paused by ${pause.by} at ${pause.since}.`,
    };
  }

  /** Ends the run: starts nothing more and asks running stages to stop. */
  beginStoppingRun(stopping: RunTermination): OrderResult {
    const { runId, stopping: standing, pause } = this.run;
    if (standing !== undefined) return { outcome: 'unchanged', message: `Run ${runId} was already ${standing.as}.` };
    const { as, by, reason } = stopping;
    const who = by ?? 'the Temporal server';
    // Executors check the pause until the drafts are withdrawn.
    this.run = { ...this.run, stopping, pause: pause ?? { by: who, reason, since: this.now } };
    for (const stage of this.run.stages) {
      if (stage.status === 'running' && !hasOwnWorkflow(stage))
        this.replaceStage({ ...stage, error: reason, endsRun: as });
    }
    this.addFact(as === 'revoked' ? 'run.revoked' : 'run.cancelled', { by, reason });
    this.skipPendingStages(() => true);
    return {
      outcome: 'accepted',
      message: `Run ${runId} won't start any more stages or actions. Proposed actions that have not started are withdrawn.`,
    };
  }

  /**
   * Gives an agent new instructions for its next turn. If its turn may be repeated, the current one ends early. Agents
   * of the stages in `workedPaths` take no more turns.
   */
  redirectAgent(
    { by, reason, stage: wanted, ...plan }: Omit<Pause, 'since'> & Redirection,
    workedPaths: readonly string[] = [],
  ): OrderResult {
    const { runId, stages, stopping, request } = this.run;
    if (stopping !== undefined) {
      const message = `Run ${runId} was ${stopping.as}, so its agents can't be redirected. Start a new run with: mandate run PIPELINE`;
      return { outcome: 'unchanged', message };
    }
    const open = stages.filter(({ path }) => !workedPaths.includes(path));
    const found = findStageForNewInstructions(open, wanted);
    if ('refusal' in found) {
      this.refuseMessage('redirect', found.refusal);
      return { outcome: 'Invalid', message: found.refusal };
    }
    const { path, name: stage, agentId = '', status } = found;
    const its = findStageByPath(request.pipeline, path);
    const agent = its?.kind === 'agent' ? its.agent : undefined;
    const said = { stage, plan: this.newId(), by: [by], reason, ...plan };
    this.addFact('plan.clarified', { ...said, ...(agent && { originalObjective: agent.objective }) }, agentId);
    return {
      outcome: 'accepted',
      message: describeInstructionDelivery({ agentId, stage, isAtWork: status === 'running', agent }),
    };
  }

  /** Ends a run whose workflow was closed from outside. */
  endExternallyClosedRun(actions?: RunActions): void {
    if (this.run.endedAt !== undefined) return;
    const error = "This run's Temporal workflow was ended outside Mandate.";
    this.beginStoppingRun({ as: 'cancelled', by: null, reason: error });
    const atWork = this.run.stages.filter((stage) => stage.status === 'running' && hasOwnWorkflow(stage));
    for (const { path } of atWork) this.applyStageEnd(path, { status: 'failed', run: 'cancelled', error });
    this.applyActions(actions);
    this.advance();
  }

  /** Restores the end of a run from its workflow's result, after the database was restored from an older backup. */
  restoreEnd({ status, stages, warnings = [] }: Pick<RunReport, 'status' | 'stages' | 'warnings'>): void {
    if (this.run.endedAt !== undefined || status === 'running' || status === 'paused') return;
    // Results are only kept as outputs, which retention erases.
    const ends = new Map(stages.map(({ result: _result, resultOmitted: _omitted, ...stage }) => [stage.path, stage]));
    const restoreStage = (stage: StageRecord): StageRecord => {
      const own = warnings.filter((warning) => warning.stage === stage.name);
      return { ...stage, ...ends.get(stage.path), warnings: own };
    };
    this.run = { ...this.run, stages: this.run.stages.map(restoreStage) };
    this.endRun(status, warnings);
  }

  /** Records a message that cannot be applied. */
  refuseMessage(message: string, reason: string, outcome: RunOrderAnswer['outcome'] = 'Invalid', by?: string): void {
    this.countRefusal('message.refused', { message, outcome, reason, ...omitUndefined({ by }) });
  }

  /** Records a signal that could not be passed to a request. */
  refuseDecision({ name: verdict, outcome, message, by, requestId }: RefusedMessage): void {
    this.countRefusal('approval.refused', { outcome, ...omitUndefined({ message, by, verdict, requestId }) });
  }

  private countRefusal(type: LedgerEntryType, body: JsonObject): void {
    const refused = this.run.refused + 1;
    this.run = { ...this.run, refused };
    if (refused <= MAX_RECORDED_REFUSALS) this.addFact(type, body);
  }

  private applyStep(move: StageChange): void {
    const { stage } = move;
    switch (move.do) {
      case 'begin':
        return this.beginStage(stage);
      case 'fail': {
        const { name, error = '', endsRun = 'failed' } = move.by;
        this.replaceStage({ ...stage, error: `${name}: ${error}`, endsRun });
        return this.skipPendingStages(({ path }) => isInsideStage(path, stage.path));
      }
      case 'end': {
        const { endsRun: run, error = '' } = stage;
        return this.endStageSkippingAfterFailure(
          stage,
          run === undefined ? { status: 'completed' } : { status: 'failed', run, error },
        );
      }
    }
  }

  private beginStage(stage: StageRecord): void {
    const { path, name, kind } = stage;
    const begun: StageRecord = { ...stage, status: 'running', startedAt: this.now };
    const {
      end,
      skippedListPath: skipped,
      note,
      entries,
      stages: inside = [],
    } = evaluateStageBeforeStart(this.run, begun);
    const requestId = kind === 'gate' && end === undefined ? this.newId() : undefined;
    this.replaceStage({ ...begun, ...omitUndefined({ requestId, entries, note }) }, inside);
    const planned = inside.length === 0 ? undefined : inside.map(toPlannedStage);
    this.addFact('stage.started', { path, name, kind, ...omitUndefined({ note, stages: planned }) });
    if (end !== undefined) this.endStageSkippingAfterFailure(begun, end);
    if (skipped !== undefined) this.skipPendingStages((other) => other.path.startsWith(`${skipped}[`));
  }

  /** Ends a stage. After a failure, later stages in its list and unstarted stages inside it are skipped. */
  private endStageSkippingAfterFailure(stage: StageRecord, end: StageEnd): void {
    const { path, name } = stage;
    const { status, warnings } = end;
    const ended = { ...stage, status, endedAt: this.now, ...omitUndefined({ warnings }) };
    if (end.status === 'completed') {
      const note = omitUndefined({ note: end.note, noteCode: end.noteCode });
      this.replaceStage({ ...ended, artifacts: end.artifacts ?? [], outputs: end.outputs ?? {}, ...note });
      this.addFact('stage.ended', { path, name, status, ...note });
    } else {
      const { error, errorCode = 'other', run: endsRun } = end;
      const cause = omitUndefined({ endCause: findStageEndCause(end, this.run.stopping) });
      this.replaceStage({ ...ended, error, errorCode, endsRun, ...cause });
      this.addFact('stage.ended', { path, name, status, error, errorCode, ...cause });
      this.skipPendingStages((other) => isInsideStage(other.path, path) || followsStage(other.path, path));
    }
  }

  private skipPendingStages(isSkipped: (stage: StageRecord) => boolean): void {
    const stages = this.run.stages.map((stage) =>
      stage.status === 'pending' && isSkipped(stage) ? { ...stage, status: 'skipped' as const } : stage,
    );
    this.run = { ...this.run, stages };
  }

  private endRun(status: RunFailure | 'completed', warnings: readonly RunWarning[]): void {
    const { pause: _pause, ...run } = this.run;
    const cause = omitUndefined({ endCause: findRunEndCause({ status, stages: run.stages }) });
    this.run = { ...run, status, endedAt: this.now, ...cause };
    this.addFact('run.ended', {
      status,
      stages: run.stages.map(({ path, name, status: its }) => ({ path, name, status: its })),
      ...(warnings.length > 0 && { warnings: [...warnings] }),
      ...cause,
      ...(status === 'completed' && hasOnlyIdleAgents(run.stages) && { noteCode: NOTHING_EXECUTED }),
    });
  }

  /** Replaces a stage and adds new ones inside it. */
  private replaceStage(stage: StageRecord, inside: readonly StageRecord[] = []): void {
    const stages = this.run.stages.flatMap((each) => (each.path === stage.path ? [stage, ...inside] : [each]));
    this.run = { ...this.run, stages };
  }

  private addFact(type: LedgerEntryType, body: JsonObject, agent: string | null = null): void {
    this.facts.push({ type, run: this.run.runId, agent, body });
  }
}

/** Describes the effect of a pause. `earlierPause` is set if the run was already paused. */
export function describePauseResult(runId: string, earlierPause?: Pause): string {
  const message = `The run won't start any stages or actions until you resume it with: mandate resume ${quoteIdForShell(runId)}`;
  if (earlierPause === undefined) return message;
  return `${earlierPause.by} already paused the run at ${earlierPause.since}: ${earlierPause.reason}. ${message}`;
}

/** A gate whose request was rejected or has expired says so in its `errorCode`. */
function findStageEndCause(
  end: Extract<StageEnd, { status: 'failed' }>,
  stopping: RunTermination | undefined,
): EndCause | undefined {
  if (readEndCause(end) !== undefined) return end.endCause;
  return stopping?.as ?? (end.run === 'cancelled' || end.run === 'revoked' ? end.run : undefined);
}

function toPlannedStage({ path, name, kind, agentId }: StageRecord): JsonObject {
  return { path, name, kind, ...omitUndefined({ agentId }) };
}
