// Watchdogs look at least this often.
const STEP_MS = 1_000;
// A longer gap between two looks means that the machine slept, or that this process was halted.
const LONGEST_GAP_MS = 2 * STEP_MS;

/**
 * Returns a clock in milliseconds that leaves out the time in which this process did not run. It must be read at least
 * once a second.
 */
export function createAwakeClock(): () => number {
  let awakeMs = 0;
  let readMs = performance.now();
  return () => {
    const nowMs = performance.now();
    awakeMs += Math.min(nowMs - readMs, LONGEST_GAP_MS);
    readMs = nowMs;
    return awakeMs;
  };
}

/** Calls `onDue` after this process has run for `ms`. Returns a function that stops the timer and returns the time left. */
export function setAwakeTimeout(onDue: () => void, ms: number): () => number {
  const clock = createAwakeClock();
  const look = (): void => {
    const leftMs = ms - clock();
    if (leftMs > 0) timer = setTimeout(look, Math.min(leftMs, STEP_MS));
    else onDue();
  };
  let timer = setTimeout(look, Math.min(ms, STEP_MS));
  return () => {
    clearTimeout(timer);
    return ms - clock();
  };
}
