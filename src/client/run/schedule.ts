import {
  ScheduleAlreadyRunning,
  ScheduleNotFoundError,
  type Client,
  type ScheduleDescription,
  type ScheduleHandle,
  type ScheduleOptions,
  type ScheduleSummary,
} from '@temporalio/client';
import { runIdOf, runWorkflowId, scheduleId, scheduleNameOf, TASK_QUEUES } from '../../contract/ids.ts';
import { createFault } from '../../contract/issues.ts';
import { truncateSummary } from '../../contract/temporal-metadata.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { getPipelineName, isNamedStart, NamedStart } from '../../contract/run/named-pipeline.ts';
import type { AnyRunRequest } from '../../contract/run/run.ts';
import {
  provenScheduleChange,
  ScheduleTerms,
  WhenBusy,
  type Schedule,
  type ScheduleView,
} from '../../contract/run/schedule.ts';
import { NO_SCHEDULED_DRY_RUN } from '../../policy/run/dry-run.ts';
import { validateRunRequest } from '../../policy/run/admission.ts';
import { isTemporalInvalidArgument } from '../../lib/grpc-status.ts';
import { createInvalidInputError, MandateError, parseInput, rejectLargeIntegers } from '../error.ts';
import { signProof } from '../prove-order.ts';
import { precheckInput } from '../read-from-worker.ts';
import { signRequest } from '../sign-request.ts';
import { parseScheduleTimes } from './schedule-times.ts';

/** Temporal's names for the values of `whenBusy`. */
const OVERLAPS = { skip: 'SKIP', replace: 'CANCEL_OTHER', beside: 'ALLOW_ALL' } as const;

/**
 * Runs on a schedule, each governed like any other. Changes throw `NotAllowed` if a worker finds that the owner of the
 * client's token is no operator. Anyone with access to the namespace can still change schedules in Temporal itself.
 */
export interface Schedules {
  /**
   * Creates or replaces a schedule with the current content of the pipeline. Throws `InvalidInput` now if the run
   * could not start later. If the request names a listed pipeline, each run uses the version that the server has then.
   */
  set(request: AnyRunRequest | NamedStart, terms: ScheduleTerms): Promise<ScheduleView>;
  list(): Promise<Schedule[]>;
  /** Returns a schedule. Like all methods below, throws `UnknownSchedule`. */
  show(name: string): Promise<ScheduleView>;
  /** Starts no more runs until the schedule is resumed. Runs in progress continue. */
  pause(name: string, reason: string): Promise<void>;
  resume(name: string): Promise<void>;
  /** Runs in progress continue. */
  delete(name: string): Promise<void>;
}

// After downtime, runs missed within this time are caught up; older ones are dropped.
const CATCH_UP = '1 day';

export function createScheduleMethods(client: Client, token?: string): Schedules {
  const getScheduleHandle = (name: string) => client.schedule.getHandle(scheduleId(name));
  const show = async (name: string): Promise<ScheduleView> =>
    toScheduleView(await rejectUnknownSchedule(name, getScheduleHandle(name).describe()));
  const requireOperator = async (name: string): Promise<void> => {
    if (token === undefined) return;
    await precheckInput(client, 'checkSchedule', { name, proof: signProof(token, provenScheduleChange(name)) });
  };
  const change = async (name: string, apply: (schedule: ScheduleHandle) => Promise<void>): Promise<void> => {
    await requireOperator(name);
    await rejectUnknownSchedule(name, apply(getScheduleHandle(name)));
  };
  return {
    async set(request, terms) {
      const options = toScheduleOptions(request, terms, token);
      await requireOperator(terms.name);
      // The global stop may be over by the time of the first run.
      await precheckInput(client, 'checkRun', toTrialStart(request, terms.name, token), 'Frozen');
      try {
        await client.schedule.create(options);
      } catch (error) {
        // Some fields are checked by the Temporal client itself.
        if (error instanceof TypeError || isTemporalInvalidArgument(error)) {
          const given = `given ${JSON.stringify(terms.cron)} in ${terms.timeZone ?? 'UTC'}`;
          const message = `a crontab line must have future times, such as 0 3 * * SUN, ${given}: ${error.message}`;
          throw createInvalidInputError([createFault(['cron'], message)], { cause: error });
        }
        if (!(error instanceof ScheduleAlreadyRunning)) throw error;
        await getScheduleHandle(terms.name).update(({ state }) => ({ ...options, state }));
      }
      return show(terms.name);
    },

    async list() {
      const found: Schedule[] = [];
      for await (const each of client.schedule.list()) {
        if (scheduleNameOf(each.scheduleId) !== undefined) found.push(toSchedule(each));
      }
      return found.sort((a, b) => a.name.localeCompare(b.name));
    },

    show,
    pause: (name, reason) => change(name, (schedule) => schedule.pause(reason)),
    resume: (name) => change(name, (schedule) => schedule.unpause()),
    delete: (name) => change(name, (schedule) => schedule.delete()),
  };
}

/** A start by name needs its proof, which only fits an ID like those that Temporal gives the schedule's runs. */
function toTrialStart(
  request: AnyRunRequest | NamedStart,
  name: string,
  token: string | undefined,
): { runId: string; request: object } {
  if (!isNamedStart(request)) return { runId: scheduleId(name), request };
  return { runId: `${name}-${new Date().toISOString()}`, request: signRequest(token, runWorkflowId(name), request) };
}

function requireValidRequest(request: AnyRunRequest | NamedStart, name: string): void {
  if (request.dryRun) throw createInvalidInputError([createFault(['dryRun'], NO_SCHEDULED_DRY_RUN)]);
  if (isNamedStart(request)) {
    const { pipeline } = parseInput(NamedStart, request);
    if (`${name}-`.startsWith(`${pipeline}-`)) return;
    const message = `must be ${pipeline} or start with "${pipeline}-", because the IDs of its runs start with it`;
    throw createInvalidInputError([createFault(['name'], message)]);
  }
  const admitted = validateRunRequest(JSON.parse(JSON.stringify(request)), name);
  if (!admitted.ok) throw createInvalidInputError(admitted.faults);
}

function toScheduleOptions(
  request: AnyRunRequest | NamedStart,
  terms: ScheduleTerms,
  token: string | undefined,
): ScheduleOptions {
  const { name, cron, timeZone, whenBusy = 'skip' } = parseInput(ScheduleTerms, terms);
  rejectLargeIntegers(request);
  const spec = parseScheduleTimes(cron, timeZone);
  requireValidRequest(request, name);
  return {
    scheduleId: scheduleId(name),
    spec,
    action: {
      type: 'startWorkflow',
      workflowType: 'governedRun',
      // Temporal appends the time.
      workflowId: runWorkflowId(name),
      taskQueue: TASK_QUEUES.worker,
      args: [signRequest(token, runWorkflowId(name), request)],
      staticSummary: truncateSummary(`${getPipelineName(request)} for ${request.requester}, schedule ${name}`),
    },
    policies: { overlap: OVERLAPS[whenBusy], catchupWindow: CATCH_UP },
  };
}

function toSchedule({ scheduleId: id, spec, state, info }: ScheduleSummary | ScheduleDescription): Schedule {
  const everyMs = spec?.intervals?.[0]?.every;
  const last = info.recentActions.at(-1)?.action.workflow.workflowId;
  return {
    name: scheduleNameOf(id) ?? id,
    // Earlier versions did not keep the text of an interval.
    cron: spec?.calendars?.[0]?.comment ?? (everyMs === undefined ? '' : `@every ${everyMs / 1_000}s`),
    timeZone: spec?.timezone || 'UTC',
    ...omitUndefined({
      paused: state.paused ? (state.note ?? '') : undefined,
      nextAt: info.nextActionTimes[0]?.toISOString(),
      lastRun: last === undefined ? undefined : runIdOf(last),
    }),
  };
}

function toScheduleView(schedule: ScheduleDescription): ScheduleView {
  const { action, policies, info } = schedule;
  // Another client may have given the schedule any input.
  const [request] = (action.args ?? []) as (Partial<AnyRunRequest> | NamedStart | null)[];
  return {
    ...toSchedule(schedule),
    pipeline: isNamedStart(request) ? request.pipeline : (request?.pipeline?.name ?? ''),
    whenBusy: WhenBusy.options.find((word) => OVERLAPS[word] === policies.overlap) ?? 'skip',
    nextRuns: info.nextActionTimes.map((time) => time.toISOString()),
    running: info.runningActions.map(({ workflow }) => runIdOf(workflow.workflowId)),
    skipped: info.numActionsSkippedOverlap,
  };
}

async function rejectUnknownSchedule<T>(name: string, call: Promise<T>): Promise<T> {
  try {
    return await call;
  } catch (cause) {
    if (!(cause instanceof ScheduleNotFoundError)) throw cause;
    throw unknownSchedule(name, { cause });
  }
}

export function unknownSchedule(name: string, options?: ErrorOptions): MandateError {
  const message = `Schedule "${name}" not found. List schedules with: mandate schedule list`;
  return new MandateError('UnknownSchedule', message, options);
}
