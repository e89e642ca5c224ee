interface Turn<Answer> {
  hasStarted: boolean;
  readonly answer: Promise<Answer>;
}

/**
 * Runs the reads of one key one at a time. Callers share a read that has yet to start, but never a running one, whose
 * answer may be older than their question.
 */
export class SharedReads<Answer> {
  readonly #latest = new Map<string, Turn<Answer>>();

  read(key: string, ask: () => Promise<Answer>): Promise<Answer> {
    const before = this.#latest.get(key);
    if (before?.hasStarted === false) return before.answer;

    const start = async (): Promise<Answer> => {
      turn.hasStarted = true;
      try {
        return await ask();
      } finally {
        if (this.#latest.get(key) === turn) this.#latest.delete(key);
      }
    };
    const turn: Turn<Answer> = { hasStarted: false, answer: Promise.resolve(before?.answer).then(start, start) };
    this.#latest.set(key, turn);
    return turn.answer;
  }
}
