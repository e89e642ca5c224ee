// After a quiet minute, the next call gets its full time again.
const REMEMBER_MS = 60_000;

/** The servers that have recently let a call wait for its full time. */
class RecentOutages {
  private readonly seenAt = new Map<string, number>();

  has(url: string): boolean {
    return Date.now() - (this.seenAt.get(url) ?? -Infinity) < REMEMBER_MS;
  }

  add(url: string): void {
    this.seenAt.set(url, Date.now());
  }

  /** Does nothing if the server has answered in the meantime. */
  renew(url: string): void {
    if (this.seenAt.has(url)) this.add(url);
  }

  end(url: string): void {
    this.seenAt.delete(url);
  }
}

/** Any answer ends these. */
export const serverOutages = new RecentOutages();

/** Only the permission to run a tool ends these. Without Temporal, Mandate still answers everything else. */
export const claimOutages = new RecentOutages();
