import type { ActivityInterceptorsFactory } from '@temporalio/worker';
import { KEYLESS_INPUT, readOriginMark, type Origin } from '../contract/payload-origin.ts';
import { createFailure } from '../failures.ts';
import type { PayloadGuard } from '../lib/payload-guard.ts';

// Set by temporal/metadata-converter.cjs.
const METADATA = Symbol.for('mandate.metadata');

/**
 * Refuses an activity that was scheduled without the key. Only Mandate's workflows schedule its activities, apart from
 * `callModel`, which checks its caller. A user's client may start one by itself, for example to read the inbox.
 */
export function refuseKeylessInputs(guard: PayloadGuard | undefined): ActivityInterceptorsFactory {
  return ({ info }) => {
    if (guard === undefined || info.scheduledTimestampMs < guard.sinceMs) return {};
    const workflowId = info.workflowExecution?.workflowId;
    const isForUsers = workflowId === undefined || info.activityType === 'callModel';
    const isRefused = (origin: Origin | undefined): boolean =>
      origin === 'keyless' || (origin === 'user' && !isForUsers);
    return {
      inbound: {
        execute(input, next) {
          // An agent's event can be anything, and is refused unless it's an object.
          const isUnmarked = info.activityType !== 'judgeEvent' && isScalar(input.args[0]);
          if (!isUnmarked && !input.args.map(readOrigin).some(isRefused)) return next(input);
          if (workflowId !== undefined) guard.onKeylessWorker({ workflowId });
          throw createFailure('InvalidInput', KEYLESS_INPUT);
        },
      },
    };
  };
}

/** Only objects have an origin, and an activity would take a scalar for an object without fields. */
function isScalar(argument: unknown): boolean {
  return argument !== undefined && typeof argument !== 'object';
}

function readOrigin(argument: unknown): Origin | undefined {
  const metadata = (argument as { [METADATA]?: Record<string, Uint8Array> } | null | undefined)?.[METADATA];
  return metadata && readOriginMark({ metadata })?.origin;
}
