/** The phases of an agent in order. REVOKED can follow any phase except EXIT. */
export const PHASES = [
  'BOOTSTRAP',
  'PREFLIGHT',
  'PLAN',
  'EXECUTE',
  'VERIFY',
  'PACKAGE',
  'REPORT',
  'EXIT',
  'REVOKED',
] as const;
export type Phase = (typeof PHASES)[number];

export type OutputClass = 'alpha' | 'beta' | 'gamma';

/** Thrown for an unknown phase, so that it never counts as finished. */
export class UnknownPhase extends Error {
  override readonly name = 'UnknownPhase';

  constructor(given: string) {
    super(`Unknown phase ${JSON.stringify(given)}; allowed: ${PHASES.join(', ')}`);
  }
}

/** Returns the next phase, or null after the last one. Throws {@link UnknownPhase}. */
export function nextPhase(phase: string): Phase | null {
  const at = requirePhaseIndex(phase);
  return at < PHASES.indexOf('EXIT') ? (PHASES[at + 1] ?? null) : null;
}

/**
 * Returns whether a transition is allowed: to the next phase, to REVOKED, and for an agent with rounds from VERIFY back
 * to EXECUTE. Throws {@link UnknownPhase}.
 */
export function isAllowedTransition(from: string, to: string, hasRounds = false): boolean {
  if (hasRounds && from === 'VERIFY' && to === 'EXECUTE') return true;
  const next = nextPhase(from);
  const goal = PHASES[requirePhaseIndex(to)];
  return next !== null && (goal === next || goal === 'REVOKED');
}

/** Returns how final the outputs of a phase are, or null for REVOKED, which has none. Throws {@link UnknownPhase}. */
export function outputClass(phase: string): OutputClass | null {
  const at = requirePhaseIndex(phase);
  if (phase === 'REVOKED') return null;
  return at < PHASES.indexOf('PLAN') ? 'alpha' : at < PHASES.indexOf('VERIFY') ? 'beta' : 'gamma';
}

function requirePhaseIndex(name: string): number {
  const at = PHASES.findIndex((each) => each === name);
  if (at === -1) throw new UnknownPhase(name);
  return at;
}
