/** Runs `work` while the clock of this process and its workers is ahead of the Temporal server's. */
export async function withClockAhead<T>(ms: number, work: () => Promise<T>): Promise<T> {
  const now = Date.now.bind(Date);
  Date.now = () => now() + ms;
  try {
    return await work();
  } finally {
    Date.now = now;
  }
}
