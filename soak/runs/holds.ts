import type { Point } from './plan.ts';

/** Keeps runs waiting at chosen points, so that they're in flight however fast the machine is. */
export class Holds {
  private readonly holds = new Map<string, { readonly point: Point; isReached: boolean }>();

  set(runId: string, point: Point): void {
    this.holds.set(runId, { point, isReached: false });
  }

  release(runId: string): void {
    this.holds.delete(runId);
  }

  /** Records that a run is at a point, and returns whether it has to wait there. */
  arrive(runId: string, point: Point): boolean {
    const hold = this.holds.get(runId);
    if (hold?.point !== point) return false;
    hold.isReached = true;
    return true;
  }

  isWaiting(runId: string): boolean {
    return this.holds.get(runId)?.isReached === true;
  }
}
