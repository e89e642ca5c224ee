import type { CallDeps } from '../../../src/integrations/calls/deps.ts';
import { withdrawWaiting } from '../../../src/integrations/calls/withdraw.ts';
import type { SessionWithdrawal, SessionWithdrawalAnswer } from '../../../src/contract/call/waiting.ts';

/** A withdrawal that stops before each write, so that others can act between its reading and its writing. */
export class Withdrawer {
  answer: SessionWithdrawalAnswer | undefined;
  private readonly start: () => Promise<SessionWithdrawalAnswer>;
  private running: Promise<SessionWithdrawalAnswer> | undefined;
  private onPause: (() => void) | undefined;
  private resume: (() => void) | undefined;

  constructor(agent: string, withdrawal: SessionWithdrawal, deps: CallDeps) {
    const { requests } = deps.store;
    const updateRequest: typeof requests.updateRequest = async (...given) => {
      await new Promise<void>((resolve) => {
        this.resume = resolve;
        this.onPause?.();
      });
      return requests.updateRequest(...given);
    };
    const store = { ...deps.store, requests: { ...requests, updateRequest } };
    this.start = () => withdrawWaiting(agent, withdrawal, { ...deps, store });
  }

  /** Continues until the next write, or the answer. */
  async advance(): Promise<void> {
    const paused = new Promise<undefined>((resolve) => {
      this.onPause = () => resolve(undefined);
    });
    this.resume?.();
    this.running ??= this.start();
    this.answer = await Promise.race([paused, this.running]);
  }
}
