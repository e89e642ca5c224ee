import { randomUUID } from 'node:crypto';
import { CallError, govern, NothingHappened, type LaterOutcome } from '../../packages/tools/index.ts';
import type { Access } from '../chats/shop.ts';
import { ALLOWED_AMOUNT } from '../jobs.ts';
import { CREDIT, type Sort } from './plan.ts';

/** What the model has read. */
export type Answer = 'a result' | 'Not done' | 'Not confirmed' | 'something else';

/** One start of the tool. */
export interface Execution {
  readonly by: 'first call' | 'repeat' | 'poller';
  readonly outcome: 'done' | 'failed';
}

type GovernedCredit = (input: CreditCall['input'], call: { readonly callId: string }) => Promise<string>;

/** A call in a session of its own, and what its application has seen of it. */
export class CreditCall {
  readonly session: string = randomUUID();
  readonly sort: Sort;
  readonly input: { readonly amount: number };
  readonly executions: Execution[] = [];
  readonly delivered: LaterOutcome['status'][] = [];
  firstAnswer: Answer | undefined;
  repeatAnswer: Answer | undefined;
  /** What the tool waits for before it ends. */
  private readonly work: Promise<unknown> | undefined;

  constructor(sort: Sort, work: Promise<unknown> | undefined) {
    this.sort = sort;
    this.input = { amount: sort.needsApproval ? ALLOWED_AMOUNT + 1 : ALLOWED_AMOUNT };
    this.work = work;
  }

  async make(access: Access): Promise<void> {
    this.firstAnswer = await this.send('first call', access);
  }

  async makeAgain(access: Access): Promise<void> {
    this.repeatAnswer = await this.send('repeat', access);
  }

  governTool(by: Execution['by'], access: Access): GovernedCredit {
    const { mode, fails } = this.sort;
    const credit = async ({ amount }: CreditCall['input']): Promise<string> => {
      this.executions.push({ by, outcome: fails ? 'failed' : 'done' });
      await this.work;
      if (fails) throw new NothingHappened('The account is closed.');
      return `credited ${amount}`;
    };
    return govern(credit, {
      name: CREDIT,
      session: this.session,
      later: mode === 'later',
      watch: mode === 'watch',
      waitSeconds: 0,
      // Short, so that some outcomes are already unknown when their reports arrive.
      timeoutSeconds: 10,
      ...access,
    });
  }

  private async send(by: Execution['by'], access: Access): Promise<Answer> {
    try {
      await this.governTool(by, access)(this.input, { callId: randomUUID() });
      return 'a result';
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      // The guarantee is about these words, because the model sees no fields.
      if (error.message.startsWith('Not done')) return 'Not done';
      return error.message.startsWith('Not confirmed') ? 'Not confirmed' : 'something else';
    }
  }
}
