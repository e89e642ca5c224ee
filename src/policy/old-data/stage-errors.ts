// Up to 0.9.0, a stage's error named the agent's phase, and ended with the command that restarts its run.

const PHASE = /(?:^| )(?:PREFLIGHT|PLAN|EXECUTE|VERIFY|PACKAGE) failed[:.] /;
const RESTART = / (?:Start the stage again|Try again|Continue) with: mandate run (?:--from \S+ )?--of \S+/;

export function removeRestartHint(error: string): string {
  return error.replace(RESTART, '');
}

/** Returns the agent's own error, if there is one, and what followed the phase. A newer error is one part. */
export function splitAtPhase(error: string): string[] {
  return removeRestartHint(error).split(PHASE).filter(Boolean);
}
