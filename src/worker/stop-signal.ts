// The exit codes of shells for programs that a signal has ended.
const SIGNALS = { SIGINT: 130, SIGTERM: 143 } as const;
type StopSignal = keyof typeof SIGNALS;

export interface StopRequest {
  /** Resolves at the first signal. */
  readonly received: Promise<void>;
  isReceived(): boolean;
}

/** Runs `work`, which should finish after the first SIGTERM or SIGINT. The second signal exits the process. */
export async function withStopSignal(
  say: (line: string) => void,
  work: (stop: StopRequest) => Promise<void>,
): Promise<void> {
  let isReceived = false;
  let resolveReceived: () => void;
  const received = new Promise<void>((resolve) => (resolveReceived = resolve));
  const onSignal = (signal: StopSignal): void => {
    if (isReceived) process.exit(SIGNALS[signal]);
    isReceived = true;
    say(`${signal}: waiting for running work to finish. Send the signal again to stop immediately.`);
    resolveReceived();
  };
  const names = Object.keys(SIGNALS) as StopSignal[];
  for (const name of names) process.on(name, onSignal);
  try {
    await work({ received, isReceived: () => isReceived });
  } finally {
    for (const name of names) process.off(name, onSignal);
  }
}
