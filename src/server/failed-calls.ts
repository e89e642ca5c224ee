// One failure may be the fault of its call.
const FAILURES = 3;
// A server that is not ready gets no calls that could succeed, so failures expire.
const VALID_MS = 30_000;

/** Remembers whether the latest calls of agents have failed within this server. */
export class FailedCalls {
  #count = 0;
  #lastMs = 0;

  /** Takes the HTTP status of an answer. A wrong request shows nothing about the server. */
  note(status: number): void {
    if (status < 300) this.#count = 0;
    if (status < 500) return;
    this.#count += 1;
    this.#lastMs = Date.now();
  }

  get areFailing(): boolean {
    return this.#count >= FAILURES && Date.now() - this.#lastMs < VALID_MS;
  }
}
