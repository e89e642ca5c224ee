import { randomUUID } from 'node:crypto';
import type { RequestState } from '../../src/policy/approval/request-state.ts';
import { castVote } from '../support/cast-vote.ts';
import type { Refund } from '../support/refund-bank.ts';
import { until } from '../support/until.ts';
import type { Entrance, Session } from './entrances.ts';
import type { World } from './world.ts';

export interface Result {
  /** The amounts that the bank has paid. */
  readonly paid: readonly number[];
  /** Set if a request is open. */
  readonly asks?: 'with a warning' | 'without a warning';
}

const OPERATOR = { by: 'olga', reason: 'an audit' };

/** What an agent, an approver and an operator do about one order, through any entrance. */
export class Story {
  private readonly order = randomUUID();
  private readonly world: World;
  private readonly entrance: Entrance;
  private last: { readonly session: Session; readonly refund: Refund } | undefined;

  constructor(world: World, entrance: Entrance) {
    this.world = world;
    this.entrance = entrance;
  }

  async refund(amount: number, reason: string): Promise<void> {
    const refund = { order: this.order, amount, reason };
    const session = this.last?.session ?? (await this.entrance.open(refund));
    this.last = { session, refund };
    await session.call(refund);
  }

  /** The bank pays, but reports a timeout. */
  async refundWithTimeout(amount: number, reason: string): Promise<void> {
    this.world.bank.timeOutOnce(this.order);
    await this.refund(amount, reason);
  }

  /** The agent sees its waiting call through. Returns what its model reads. */
  async finish(): Promise<string> {
    if (this.last === undefined) throw new Error('The agent has made no call.');
    const { session, refund } = this.last;
    return JSON.stringify(await (session.finish?.() ?? session.call(refund)));
  }

  async reject(reason = 'checked'): Promise<void> {
    await castVote(this.world.client, await this.requireRequestId(), {
      by: 'ana',
      verdict: 'reject',
      reason,
    });
  }

  /** Mandate may refuse the edit. */
  async approveOnly(amount: number): Promise<void> {
    await this.world.client.decide(await this.requireRequestId(), { by: 'ana', verdict: 'approve', edits: { amount } });
  }

  /** Picks one of several open requests by its amount. */
  async approve(requested: number, edits?: { amount: number }): Promise<void> {
    const id = await this.requireRequestId(requested);
    await castVote(this.world.client, id, { by: 'ana', verdict: 'approve', ...(edits && { edits }) });
  }

  /** Runs the cleanup of MCP calls that is due some minutes after their answers. */
  async forgetAnsweredCalls(): Promise<void> {
    await this.world.mandate.store.mcpCalls.removeOver(new Date().toISOString(), new Date(0).toISOString());
  }

  async whilePaused(act: () => Promise<void>): Promise<void> {
    // The tools and the action kind share this name.
    const target = { scope: 'tool', tool: 'refund', agent: this.entrance.agent } as const;
    await this.world.client.pause(target, OPERATOR);
    try {
      await act();
    } finally {
      await this.world.client.resume(target, OPERATOR);
    }
  }

  async whileRevoked(act: () => Promise<void>): Promise<void> {
    const order = { ...OPERATOR, agent: this.entrance.agent };
    await this.world.client.orderAgent({ ...order, order: 'revoke' });
    try {
      await act();
      // The request's workflow closes it in the background.
      await until('the end of the request', async () => (await this.findRequest()) === undefined);
    } finally {
      await this.world.client.orderAgent({ ...order, order: 'reinstate' });
    }
  }

  async readResult(): Promise<Result> {
    const question = (await this.findRequest())?.question;
    const paid = this.world.bank.listPaid(this.order);
    if (question === undefined) return { paid };
    return { paid, asks: (question.warnings ?? []).length > 0 ? 'with a warning' : 'without a warning' };
  }

  private async findRequest(amount?: number): Promise<RequestState | undefined> {
    const open = await this.world.mandate.store.requests.listStates({ openStatus: 'pending', limit: 200 });
    return open
      .filter(({ draft }) => amount === undefined || draft?.request.action.payload['amount'] === amount)
      .find(({ question }) => JSON.stringify(question?.approval.action ?? {}).includes(this.order));
  }

  private async requireRequestId(amount?: number): Promise<string> {
    const request = await this.findRequest(amount);
    if (request === undefined) throw new Error('Nobody was asked.');
    return request.requestId;
  }
}
