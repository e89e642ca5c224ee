import type { WaitingAnswer } from './answer.ts';
import type { LaterOutcome } from './later/types.ts';
import { field, type Fields } from './values.ts';

// FOR OLDER SERVERS. This is the only file that reads the server's English, because servers up to 0.3.0 lack the
// fields that say the same. Their sentences can no longer change.

/** What a user has asked for if a call has one of these fields. */
const FEATURES: Readonly<Record<string, string>> = {
  later: 'the option later',
  alias: 'a tool that the model knows by another name',
  context: 'the option context',
  contextFailed: 'the option context',
  remarks: 'the option remarks',
  temporary: 'temporary failures',
  isToolMissing: 'reports of a missing tool',
};

/** Returns what a call waits for, from an answer without `waitsFor`. */
export function inferWaitsFor(answer: Fields): WaitingAnswer['waitsFor'] {
  if (answer['isRunning'] === true) return 'call';
  const namesRequest = String(answer['message']).includes(`request ${String(answer['id'])}`);
  return namesRequest ? 'person' : 'limit';
}

/** Returns an outcome's message unless it quotes the result, which a server without `summary` does for a string. */
export function inferSummary({ message, result }: LaterOutcome): string | undefined {
  return typeof result === 'string' ? undefined : message;
}

/** Returns the feature that a server lacks if it does not know a route. */
export function findMissingRoute(path: string): string | undefined {
  if (path === '/watched') return 'the option watch';
  if (path === '/due') return 'runApproved';
  if (path === '/waiting') return 'listWaiting';
  if (path === '/waiting/withdrawal') return 'withdraw';
  if (path.endsWith('/withdraw')) return 'withdrawals';
  return undefined;
}

/** Returns the feature that a server lacks if it has refused a call with this error. */
export function findMissingFeature(error: unknown): string | undefined {
  const faults = listFaults(error);
  if (faults.includes('repeatable: must be true or false, given "ask"')) return "repeatable: 'ask'";
  const unknown = Object.keys(FEATURES).find((name) => new RegExp(`\\b${name}: unknown field`).test(faults));
  return unknown && FEATURES[unknown];
}

export function isAboutRemarks(feature: string): boolean {
  return feature === FEATURES['remarks'];
}

/** Prefers `faults`, because the message may name only the first of them. */
function listFaults(error: unknown): string {
  const faults = field(error, 'faults');
  if (!Array.isArray(faults)) return String(field(error, 'message'));
  return (faults as Fields[]).map(({ path, message }) => `${String(path)}: ${String(message)}`).join('\n');
}
