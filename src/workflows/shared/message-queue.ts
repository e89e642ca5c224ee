import { CancellationScope, condition } from '@temporalio/workflow';

// Messages are passed to an activity, whose input may have 2 MiB. An edit of a long text fits.
const LONGEST_PAYLOAD = 128 * 1_024;
const BATCH = { messages: 50, length: 256 * 1_024 };

/** What the workflow knew when a message came. */
interface Circumstances {
  readonly listed?: readonly string[];
}

interface Message<Kind> extends Circumstances {
  readonly kind: Kind;
  readonly payload?: unknown;
  /** When the workflow received it. */
  readonly atMs: number;
}

interface QueuedMessage<Kind, Answer> {
  readonly message: Message<Kind>;
  /** The length of the payload as JSON. */
  readonly length: number;
  answer?: Answer | null;
}

/** The messages to a workflow that no activity has judged yet, in order. */
export class MessageQueue<Kind extends string, Answer> {
  private readonly waiting: QueuedMessage<Kind, Answer>[] = [];

  get length(): number {
    return this.waiting.length;
  }

  has(isWanted: (kind: Kind) => boolean): boolean {
    return this.waiting.some(({ message }) => isWanted(message.kind));
  }

  get firstKind(): Kind | undefined {
    return this.waiting[0]?.message.kind;
  }

  /** Adds a message from outside. A payload that no activity could take is replaced by one that is refused. */
  receive(kind: Kind, payload?: unknown, known?: Circumstances): QueuedMessage<Kind, Answer> {
    try {
      const length = jsonLength(payload);
      return this.add(kind, length > LONGEST_PAYLOAD ? { tooLong: length } : payload, known);
    } catch {
      return this.add(kind, { tooDeep: true });
    }
  }

  /** Adds a message that the workflow creates. */
  add(kind: Kind, payload?: unknown, known?: Circumstances): QueuedMessage<Kind, Answer> {
    const waiting = { message: { kind, payload, atMs: Date.now(), ...known }, length: jsonLength(payload) };
    this.waiting.push(waiting);
    return waiting;
  }

  /** Adds a message and waits for its answer, even after a cancellation. */
  async ask(kind: Kind, payload: unknown): Promise<Answer> {
    const waiting = this.receive(kind, payload);
    await CancellationScope.nonCancellable(() => condition(() => waiting.answer !== undefined));
    if (waiting.answer === undefined || waiting.answer === null) {
      throw new Error(
        `The workflow did not answer "${kind}". Open the request or run, and check whether it has changed before you try again.`,
      );
    }
    return waiting.answer;
  }

  /** Returns the first messages, as many as one activity call takes. Ends before one that is not wanted. */
  peekBatch<Wanted extends Kind = Kind>(isWanted?: (kind: Kind) => kind is Wanted): readonly Message<Wanted>[] {
    const batch: Message<Wanted>[] = [];
    let total = 0;
    for (const { message, length } of this.waiting.slice(0, BATCH.messages)) {
      total += length;
      if (isWanted?.(message.kind) === false || (total > BATCH.length && batch.length > 0)) break;
      batch.push(message as Message<Wanted>);
    }
    return batch;
  }

  /** Answers the first messages and removes them. */
  answerBatch(answers: readonly (Answer | null)[]): void {
    for (const [index, each] of this.waiting.splice(0, answers.length).entries()) each.answer = answers[index] ?? null;
  }
}

function jsonLength(payload: unknown): number {
  return payload === undefined ? 0 : (JSON.stringify(payload) ?? '').length;
}
