import { setTimeout as sleep } from 'node:timers/promises';
import { digestOf } from '../../contract/canonical.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { toBudgetPart } from '../../judge/budget.ts';

interface Holder {
  readonly attempt: string;
  readonly released: AbortController;
}

/**
 * Makes changing calls with an equal fetch take turns. Three parallel refunds would otherwise each read that nothing of
 * their order is refunded yet. The subject of a fetch is its tool with its arguments.
 */
export class SubjectLocks {
  private readonly holders = new Map<string, Holder>();

  /** Returns false if another call holds the subject. */
  take(subject: string, attempt: string): boolean {
    const holder = this.holders.get(subject) ?? { attempt, released: new AbortController() };
    this.holders.set(subject, holder);
    return holder.attempt === attempt;
  }

  /** Releases all subjects of a call. */
  release(attempt: string): void {
    for (const [subject, holder] of this.holders) {
      if (holder.attempt !== attempt) continue;
      this.holders.delete(subject);
      holder.released.abort();
    }
  }

  /** Returns false if the time is up, or the client has left. The caller must hold no subject, or two could deadlock. */
  async waitFor(subject: string, ms: number, left: AbortSignal): Promise<boolean> {
    const released = this.holders.get(subject)?.released.signal;
    if (released === undefined) return true;
    await sleep(Math.max(ms, 0), undefined, { signal: AbortSignal.any([released, left]) }).catch(() => undefined);
    return released.aborted && !left.aborted;
  }
}

/** A server may take the orders 17 and "17", or "a7" and "A7", for the same. */
export function identifySubject(tool: string, input: JsonObject): string {
  const normalize = (value: Json): Json => {
    if (typeof value !== 'object' || value === null) return toBudgetPart(value);
    return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, normalize(member)]));
  };
  return digestOf([tool, normalize(input)]);
}
