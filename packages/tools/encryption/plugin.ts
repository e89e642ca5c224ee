import { fileURLToPath } from 'node:url';
import { ApplicationFailure, type DataConverter } from '@temporalio/common';
import type {
  ActivityInterceptorsFactory,
  BundleOptions,
  BundlerPlugin,
  ReplayWorkerOptions,
  WorkerOptions,
  WorkerPlugin,
} from '@temporalio/worker';
import { describePlace } from '../shared/payload-place.ts';
import { createCheckingConverter, failureConverterPath, type CheckedPayloads } from './data-converter.ts';
import { RefusedInput, type Refusal } from './input-check.ts';
import { readPayloadKeys } from './read-keys.ts';

type ActivityInfo = Parameters<ActivityInterceptorsFactory>[0]['info'];

const MARK_COMMANDS = fileURLToPath(new URL('mark-commands.cjs', import.meta.url));

/**
 * Encrypts what a worker writes, and refuses an activity whose input wasn't encrypted for it. Without keys, it does
 * neither. Also pass it to `bundleWorkflowCode` if you call that.
 */
export class EncryptionPlugin implements WorkerPlugin, BundlerPlugin {
  readonly name = 'mandate-encryption';
  private readonly converter: DataConverter;
  /** Stays true for a bundle that is built beforehand, where there may be no key yet. */
  private mayEncrypt = true;
  /** A codec knows neither an activity's name nor an input from a result, and an interceptor only gets the values. */
  private readonly recent = new Map<string | undefined, Set<CheckedPayloads>>();

  /** @param keys What `mandate payload-keys` prints. Default: MANDATE_PAYLOAD_KEYS, or MANDATE_PAYLOAD_KEYS_FILE's file. */
  constructor(keys: string | undefined = readPayloadKeys()) {
    this.converter = createCheckingConverter(keys, (checked) => this.remember(checked));
  }

  configureWorker(options: WorkerOptions): WorkerOptions {
    const withConverter = { ...options, dataConverter: this.addConverter(options.dataConverter) };
    this.mayEncrypt = this.converter.failureConverterPath !== undefined;
    if (!this.mayEncrypt) return withConverter;
    const activity = [this.refuseInputs, ...(options.interceptors?.activity ?? [])];
    return { ...withConverter, interceptors: { ...options.interceptors, activity } };
  }

  configureReplayWorker(options: ReplayWorkerOptions): ReplayWorkerOptions {
    return { ...options, dataConverter: this.addConverter(options.dataConverter) };
  }

  configureBundler(options: BundleOptions): BundleOptions {
    if (!this.mayEncrypt) return options;
    const workflowInterceptorModules = [...new Set([...(options.workflowInterceptorModules ?? []), MARK_COMMANDS])];
    return { ...options, failureConverterPath, workflowInterceptorModules };
  }

  private addConverter(own: DataConverter | undefined): DataConverter {
    if (own?.payloadCodecs?.length)
      throw new Error("EncryptionPlugin sets the worker's codec. Remove the one in the option dataConverter.");
    return { ...own, ...this.converter };
  }

  private remember(checked: CheckedPayloads): void {
    const ofPlace = this.recent.get(checked.place) ?? new Set();
    this.recent.set(checked.place, ofPlace.add(checked));
    // The SDK creates an activity's interceptors in the same turn of the event loop in which it decodes the input.
    // Later, the place may be another activity's, because a workflow that continues as new reuses its IDs.
    setImmediate(() => {
      ofPlace.delete(checked);
      if (ofPlace.size === 0) this.recent.delete(checked.place);
    });
  }

  private readonly refuseInputs: ActivityInterceptorsFactory = ({ info }) => {
    const { activityId, workflowExecution } = info;
    const place = describePlace({ type: 'activity', workflowId: workflowExecution?.workflowId, activityId });
    const candidates = [...(this.recent.get(place) ?? [])];
    return {
      inbound: {
        execute(input, next) {
          const refusal = input.args.length === 0 ? undefined : findRefusal(info, candidates);
          if (refusal === undefined) return next(input);
          // Mandate knows from the SDK's own words that the activity hasn't started.
          const { name, message } = new RefusedInput(refusal);
          throw ApplicationFailure.retryable(
            `Failed to parse activity args for activity ${info.activityType}: ${message}`,
            name,
          );
        },
      },
    };
  };
}

function findRefusal(info: ActivityInfo, candidates: readonly CheckedPayloads[]): Refusal | undefined {
  if (candidates.length === 0)
    throw new Error("EncryptionPlugin can't check this activity's input. Upgrade Temporal's SDK to 1.24 or later.");
  const refusal = candidates.findLast((each) => each.refusal !== undefined)?.refusal;
  if (refusal !== undefined) return refusal;

  const names = candidates.flatMap(({ activities }) => activities);
  if (names.some((name) => name !== info.activityType)) return 'misplaced';
  // Otherwise, another activity's result would pass. Only a client's codec can't name the activity.
  return info.workflowExecution?.workflowId && names.length === 0 ? 'unnamed' : undefined;
}
