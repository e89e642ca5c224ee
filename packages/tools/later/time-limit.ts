/** Rejects when its time is over, so that one call that hangs cannot block the others. The work itself goes on. */
export class TimeLimit {
  readonly #what: string;
  readonly #seconds: number;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #reject: ((error: Error) => void) | undefined;
  readonly #expiry = new Promise<never>((_resolve, reject) => {
    this.#reject = reject;
  });

  constructor(what: string, seconds: number) {
    this.#what = what;
    this.#seconds = seconds;
  }

  start(): void {
    const error = new Error(`${this.#what} has not returned within ${this.#seconds} seconds.`);
    this.#timer = setTimeout(() => this.#reject?.(error), this.#seconds * 1_000);
  }

  async apply<Result>(work: () => Result): Promise<Awaited<Result>> {
    try {
      return await Promise.race([work(), this.#expiry]);
    } finally {
      clearTimeout(this.#timer);
    }
  }
}

export function withTimeLimit<Result>(what: string, seconds: number, work: () => Result): Promise<Awaited<Result>> {
  const limit = new TimeLimit(what, seconds);
  limit.start();
  return limit.apply(work);
}
