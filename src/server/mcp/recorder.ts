import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../contract/text.ts';
import { McpBacklog, REPORT_PATIENCE_MS } from '../../integrations/mcp/backlog.ts';
import { waitAtMost } from '../../lib/wait.ts';
import { StoreUnavailable } from '../../store/database/unavailable.ts';
import type { PageEvent } from '../log.ts';

const KEEP_MS = 3_600_000;
// The store itself retries for some seconds before it fails.
const PAUSE_MS = 500;

type Log = (event: PageEvent) => void;

interface Recording {
  /** The action, if it's known. */
  readonly id?: string;
  /** What stays in memory until it's saved. */
  readonly report: object;
  /** Must be safe to repeat. */
  readonly save: () => Promise<void>;
}

/** Records how calls have ended, and keeps trying while the database is unavailable. */
export class OutcomeRecorder {
  private readonly log: Log;
  private readonly backlog = new McpBacklog(KEEP_MS);
  private isStopping = false;

  constructor(log: Log) {
    this.log = log;
  }

  /** Resolves once the report is saved or dropped. Never rejects. */
  async record(recording: Recording): Promise<void> {
    const { id, save } = recording;
    try {
      await save().catch((error: unknown) => {
        if (!(error instanceof StoreUnavailable) || this.isStopping) throw error;
        this.log({ level: 'WARN', message: 'the outcome of an MCP call is waiting for the database', id });
        return this.keepTrying(recording);
      });
    } catch (error) {
      const message = 'the outcome of an MCP call was not recorded';
      this.log({ level: 'ERROR', message, id, error: errorMessage(error) });
    }
  }

  /** Drops the waiting reports. Later ones get a single try. */
  stop(): void {
    this.isStopping = true;
    this.backlog.dropAll('Mandate is stopping.');
  }

  private async keepTrying({ report, save }: Recording): Promise<void> {
    let remove: (() => void) | undefined;
    const dropped = new Promise<never>((_, reject) => {
      remove = this.backlog.add(report, (why) => reject(new Error(why)));
    });
    try {
      for (;;) {
        await Promise.race([dropped, sleep(PAUSE_MS, undefined, { ref: false })]);
        try {
          return await Promise.race([dropped, save()]);
        } catch (error) {
          if (!(error instanceof StoreUnavailable)) throw error;
        }
      }
    } finally {
      remove?.();
    }
  }
}

/** Leaves a slow report to the background, because the model needs its result. */
export function waitBriefly(reported: Promise<void>): Promise<void> {
  return waitAtMost(reported, REPORT_PATIENCE_MS, undefined);
}
