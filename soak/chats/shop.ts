import { appendFileSync, existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { govern, NothingHappened, type GovernOptions, type LaterOutcome } from '../../packages/tools/index.ts';
import { REFUND, type Chat, type CrashPoint } from './plan.ts';

/** A refund that the tool has paid. */
export interface Refund {
  readonly chatId: string;
  readonly reason: string;
  /** The fact that the tool has paid to. It is no argument. */
  readonly account: string;
  /** When its facts were looked up, which is before its claim. */
  readonly lookedUpAtMs: number;
  readonly paidAtMs: number;
}

/** An attempt that the bank has refused temporarily. */
export interface Refusal {
  readonly chatId: string;
  readonly reason: string;
}

/** What `withdraw` has told a customer. */
export interface Withdrawal {
  readonly chatId: string;
  readonly reason: string;
  /** `ended` if the answer doesn't list the call. */
  readonly result: 'withdrawn' | 'tooLate' | 'ended';
  readonly sentAtMs: number;
  readonly answeredAtMs: number;
}

/** An outcome that `onOutcome` has added to its chat. */
export interface News {
  readonly chatId: string;
  readonly reason: string;
  readonly actionId: string;
  readonly status: LaterOutcome['status'];
}

export interface RefundInput {
  readonly amount: number;
  readonly reason: string;
}

type GovernedRefund = (input: RefundInput, call: { readonly callId: string }) => Promise<string>;
export type Access = Pick<GovernOptions, 'url' | 'agentKey' | 'retrySeconds'>;

const WORK_MS = 100;

/** The application of the chats. Its data is in files, which its processes share and which outlast a kill. */
export class Shop {
  private readonly folder: string;
  private readonly isPoller: boolean;

  constructor(folder: string, { isPoller }: { readonly isPoller: boolean }) {
    this.folder = folder;
    this.isPoller = isPoller;
  }

  saveChat(chat: Chat, account: string): void {
    const file = path.join(this.folder, chat.id);
    writeFileSync(`${file}.new`, JSON.stringify({ chat, account }));
    renameSync(`${file}.new`, file);
  }

  readChat(id: string): { readonly chat: Chat; readonly account: string } {
    return JSON.parse(readFileSync(path.join(this.folder, id), 'utf8')) as ReturnType<Shop['readChat']>;
  }

  /** Returns the tool for one call of a chat. */
  governRefund(chat: Chat, access: Access): GovernedRefund {
    let facts = { account: '', lookedUpAtMs: 0 };
    const context = (): { account: string } => {
      facts = { account: this.readChat(chat.id).account, lookedUpAtMs: Date.now() };
      return { account: facts.account };
    };
    const refund = async ({ reason }: RefundInput): Promise<string> => {
      await sleep(WORK_MS);
      if (this.isBankBusy(chat)) {
        this.append('refusals', { chatId: chat.id, reason } satisfies Refusal);
        throw new NothingHappened('The bank is busy.', { temporary: true });
      }
      this.crashOnce(chat, 'before effect');
      this.append('refunds', { chatId: chat.id, reason, ...facts, paidAtMs: Date.now() } satisfies Refund);
      this.crashOnce(chat, 'after effect');
      await sleep(WORK_MS);
      return 'refunded';
    };
    return govern(refund, { name: REFUND, session: chat.id, later: true, context, timeoutSeconds: 10, ...access });
  }

  addNews({ session, input, actionId, status }: LaterOutcome): void {
    const { chat } = this.readChat(session);
    this.crashOnce(chat, 'before delivery');
    this.append('news', { chatId: session, reason: String(input?.['reason']), actionId, status } satisfies News);
    this.crashOnce(chat, 'after delivery');
  }

  addWithdrawal(withdrawal: Withdrawal): void {
    this.append('withdrawals', withdrawal);
  }

  hasWithdrawn({ id }: Chat): boolean {
    return this.listWithdrawals().some(({ chatId }) => chatId === id);
  }

  listWithdrawals(): Withdrawal[] {
    return this.list('withdrawals');
  }

  listRefusals(): Refusal[] {
    return this.list('refusals');
  }

  listRefunds(): Refund[] {
    return this.list('refunds');
  }

  listNews(): News[] {
    return this.list('news');
  }

  private isBankBusy(chat: Chat): boolean {
    // The bank accepts the refund after the withdrawal, so that a further attempt would be paid.
    if (chat.withdrawsWhen === 'retrying') return !this.hasWithdrawn(chat);
    return this.listRefusals().filter(({ chatId }) => chatId === chat.id).length < chat.refusals;
  }

  private crashOnce({ id, crashesAt }: Chat, point: CrashPoint): void {
    const mark = path.join(this.folder, `${id}.crashed`);
    if (!this.isPoller || crashesAt !== point || existsSync(mark)) return;
    writeFileSync(mark, '');
    process.kill(process.pid, 'SIGKILL');
  }

  private append(name: string, line: object): void {
    appendFileSync(path.join(this.folder, `${name}.jsonl`), `${JSON.stringify(line)}\n`);
  }

  private list<Line>(name: string): Line[] {
    const file = path.join(this.folder, `${name}.jsonl`);
    const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : [];
    return lines.map((line) => JSON.parse(line) as Line);
  }
}
