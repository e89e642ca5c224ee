/** How long the answer of a server is held back for its report. */
export const REPORT_PATIENCE_MS = 10_000;

const MAX_REPORTS = 10_000;
const MAX_BYTES = 64 * 1_024 * 1_024;

type Drop = (why: string) => void;

/** Limits the number, size and age of the reports that wait for an outage to end. The oldest are dropped first. */
export class McpBacklog {
  private readonly maxAgeMs: number;
  private readonly drops = new Set<Drop>();
  private bytes = 0;

  constructor(maxAgeMs: number) {
    this.maxAgeMs = maxAgeMs;
  }

  /** Returns a function that removes the report once it's recorded. */
  add(report: object, onDrop: Drop): () => void {
    const bytes = Buffer.byteLength(JSON.stringify(report));
    const remove = (): void => {
      clearTimeout(timer);
      if (this.drops.delete(drop)) this.bytes -= bytes;
    };
    const drop: Drop = (why) => {
      remove();
      onDrop(why);
    };
    const timer = setTimeout(drop, this.maxAgeMs, 'The outage has lasted too long.').unref();
    this.drops.add(drop);
    this.bytes += bytes;
    for (const dropOldest of this.drops) {
      if (this.drops.size <= MAX_REPORTS && this.bytes <= MAX_BYTES) break;
      dropOldest('Too many reports are waiting.');
    }
    return remove;
  }

  dropAll(why: string): void {
    for (const drop of this.drops) drop(why);
  }
}
