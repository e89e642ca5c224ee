import type { Store } from '../../../src/store/open.ts';
import type { Report } from './caller.ts';

const MAX_ATTEMPTS = 6;

/**
 * Checks the attempts of calls. Each attempt has an action of its own, so a call is known by several names: its first
 * action, the request that approved it, and its ID as a due call.
 */
export class Attempts {
  readonly faults: string[] = [];
  private readonly store: Store;
  private readonly namesOfClaim = new Map<string, string[]>();
  private readonly reported = new Map<string, Report>();
  /** Why a name must not get another attempt. */
  private readonly closed = new Map<string, string>();

  constructor(store: Store) {
    this.store = store;
  }

  async listNames(actionId: string): Promise<string[]> {
    const action = await this.store.toolCalls.get(actionId);
    if (action === undefined) throw new Error(`Action ${actionId} isn't stored.`);
    const { question, draft } = action.state;
    const earlier = draft.call.replaces === undefined ? [] : await this.listNames(draft.call.replaces);
    return [...new Set([...earlier, question?.approvedIn ?? actionId, actionId])];
  }

  /** Returns the number of the attempt. */
  async addClaim(actionId: string, dueId?: string): Promise<number> {
    const names = [...(await this.listNames(actionId)), ...(dueId === undefined ? [] : [dueId])];
    const closedBy = this.findEnd(names);
    if (closedBy !== undefined) this.faults.push(`attempt after ${closedBy}`);
    if (this.mayHaveRun(names)) this.faults.push('attempt although an earlier one may have run');
    this.namesOfClaim.set(actionId, names);
    const number = this.count(names);
    if (number > MAX_ATTEMPTS) this.faults.push('too many attempts');
    return number;
  }

  /** Only the first report of a claim counts. Returns whether it has used up the call's attempts. */
  addReport(actionId: string, report: Report, retryAt: string | undefined): boolean {
    const names = this.namesOfClaim.get(actionId);
    if (names === undefined || this.reported.has(actionId)) return false;
    this.reported.set(actionId, report);
    const isLast = this.count(names) >= MAX_ATTEMPTS;
    if (retryAt !== undefined && isLast) this.faults.push('retry promised after the last attempt');
    if (retryAt !== undefined && this.findEnd(names) !== undefined) this.faults.push('retry promised after the end');
    if (report !== 'unstarted' && retryAt === undefined) this.close(names, 'the last one');
    return report === 'temporary' && isLast;
  }

  close(names: readonly string[], cause: string): void {
    for (const name of names) if (!this.closed.has(name)) this.closed.set(name, cause);
  }

  /** Records what a withdrawal has answered about an action. */
  async addWithdrawal(actionId: string, result: 'withdrawn' | 'tooLate'): Promise<void> {
    const names = await this.listNames(actionId);
    if (result === 'withdrawn' && this.mayHaveRun(names)) this.faults.push('withdrawn although it has started');
    this.close(names, result === 'withdrawn' ? 'a withdrawal' : 'a withdrawal that was too late');
  }

  hasHappened(actionId: string): boolean {
    return this.reported.get(actionId) === 'happened';
  }

  private findEnd(names: readonly string[]): string | undefined {
    return names.map((name) => this.closed.get(name)).find((cause) => cause !== undefined);
  }

  private mayHaveRun(names: readonly string[]): boolean {
    return this.listReports(names).some((each) => each === undefined || each === 'happened' || each === 'unknown');
  }

  private count(names: readonly string[]): number {
    return this.listReports(names).filter((each) => each !== 'unstarted').length;
  }

  private listReports(names: readonly string[]): (Report | undefined)[] {
    const claims = [...this.namesOfClaim].filter(([, own]) => own.some((name) => names.includes(name)));
    return claims.map(([actionId]) => this.reported.get(actionId));
  }
}
