import { z } from 'zod';
import { createSecondsSchema } from '../seconds-schema.ts';
import { ChannelName } from '../notification.ts';

// All counted calls are stored, and read again at the next call.
const Count = z.int().min(1).max(10_000);
// Longer times are mistakes.
const A_YEAR = 31_536_000;
const Seconds = createSecondsSchema(1, A_YEAR);
const Cooldown = createSecondsSchema(0, A_YEAR);

/**
 * Limits on calls, shared by all runs and workers. Calls always pass a layer that is `null`, and all layers if the
 * section is missing.
 */
export const Limits = z.strictObject({
  cooldown: z
    .strictObject({
      /** For tools without an entry in `byTool`; 0 for none. */
      seconds: Cooldown.default(300),
      byTool: z.record(z.string(), Cooldown).default({}),
    })
    .nullable()
    .prefault({}),
  /** Calls of all tools within any 3,600 seconds. */
  hourlyCap: Count.nullable().default(5),
  breaker: z
    .strictObject({
      /** Consecutive failures that open the breaker. */
      threshold: Count.default(3),
      recoverySeconds: Seconds.default(300),
      /** Total failures since the last reset that open the breaker. Default: no limit. */
      totalThreshold: Count.optional(),
      probeLeaseSeconds: Seconds.default(120),
    })
    .nullable()
    .prefault({}),
  thermal: z
    .strictObject({
      max: Count.default(10),
      windowSeconds: Seconds.default(900),
      pauseSeconds: Seconds.default(300),
    })
    .nullable()
    .prefault({}),
});
export type Limits = z.infer<typeof Limits>;

/** Channels for alerts to operators. */
export const AlertChannels = z.array(ChannelName).min(1, 'alerts to operators need at least one channel, such as log');

/** The configured limits. */
export const Hardening = Limits.extend({
  /** The same layers for each agent separately. */
  perAgent: Limits.optional(),
});
export type Hardening = z.infer<typeof Hardening>;

/** A limiter's answer to a call. Times are in whole seconds, rounded up. */
export type LimitAnswer =
  | { readonly kind: 'granted' }
  | { readonly kind: 'debounced'; readonly retryInSeconds: number }
  | { readonly kind: 'circuit_open'; readonly consecutiveFailures: number; readonly retryInSeconds: number }
  | { readonly kind: 'deferred_thermal'; readonly retryInSeconds: number };

export const AttemptOutcome = z.enum(['success', 'failure', 'unknown', 'waiting']);
export type AttemptOutcome = z.infer<typeof AttemptOutcome>;

/** Alerts to operators, sent once per transition. */
export type LimitAlert = 'breaker_opened' | 'breaker_closed' | 'thermal_tripped';

/** Retries of a repeatable call. */
export const RetryPolicy = z.strictObject({
  attempts: z.int().min(1),
  initialSeconds: z.number().min(0),
  factor: z.number().min(1),
  maxSeconds: z.number().min(0),
});
export type RetryPolicy = z.infer<typeof RetryPolicy>;

/** The state of one limiter layer, for operators. */
const LayerView = z.object({
  layer: z.enum(['pause', 'hold', 'cooldown', 'hourly_cap', 'breaker', 'thermal']),
  /** Null if the layer applies to all tools. */
  tool: z.string().nullable(),
  /** Calls pass in `off`, `ready`, `closed` and `half_open`. */
  state: z.enum(['off', 'ready', 'waiting', 'paused', 'closed', 'open', 'half_open', 'probing']),
  /** How long calls are refused; null if unknown. */
  retryInSeconds: z.number().nullable(),
  /** Calls counted now, and the maximum. */
  used: z.number().exactOptional(),
  of: z.number().exactOptional(),
  consecutiveFailures: z.number().exactOptional(),
  by: z.string().exactOptional(),
  since: z.string().exactOptional(),
  reason: z.string().exactOptional(),
  /** The affected provider, if several serve the tool. */
  provider: z.string().optional(),
});
export type LayerView = Readonly<z.infer<typeof LayerView>>;

/** A layer of the shared limiter (scope `all`) or of an agent's limiter (`agent/<id>`). */
export const LimitView = LayerView.extend({ scope: z.string() });
export type LimitView = Readonly<z.infer<typeof LimitView>>;
