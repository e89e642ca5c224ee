// Keeps the wait for Mandate from timing an activity out. Its workflow would take a payment for a failure.
import type { Context, Info } from '@temporalio/activity';

// Mandate normally answers sooner, and then no heartbeat is needed.
const FIRST_BEAT_MS = 250;
const LONGEST_REPORT_MS = 3_600_000;

/** Returns how long a report may take: half of the time that the activity has left. */
export function getReportMs(info: Info, startedAt: number): number | undefined {
  const deadlines: number[] = [];
  if (info.startToCloseTimeoutMs > 0) deadlines.push(startedAt + info.startToCloseTimeoutMs);
  if (info.scheduleToCloseTimeoutMs > 0) deadlines.push(info.scheduledTimestampMs + info.scheduleToCloseTimeoutMs);
  const halfMs = Math.ceil((Math.min(...deadlines) - Date.now()) / 2);
  // After the timeout, only the report can still save the result.
  return halfMs > 0 && halfMs < LONGEST_REPORT_MS ? halfMs : undefined;
}

/** Sends heartbeats before and after the activity's own code. They repeat its details, from which a retry resumes. */
export class Heartbeats {
  private readonly context: Context;
  private readonly intervalMs: number;
  private details: unknown;
  private timer: NodeJS.Timeout | undefined;

  constructor(context: Context) {
    this.context = context;
    this.intervalMs = (context.info.heartbeatTimeoutMs ?? 0) / 3;
    this.details = context.info.heartbeatDetails;
    // The SDK has no interceptor for heartbeats.
    const send = context.heartbeat;
    const heartbeat = (details?: unknown): void => {
      this.details = details;
      send(details);
    };
    Object.assign(context, { heartbeat });
  }

  beforeActivity(): void {
    this.schedule(this.intervalMs);
  }

  /** The activity's own last heartbeat may be almost too old. */
  afterActivity(): void {
    this.schedule(Math.min(FIRST_BEAT_MS, this.intervalMs));
  }

  stop(): void {
    clearTimeout(this.timer);
  }

  private schedule(delayMs: number): void {
    if (this.intervalMs === 0) return;
    this.timer = setTimeout(() => {
      this.context.heartbeat(this.details);
      this.schedule(this.intervalMs);
    }, delayMs);
  }
}
