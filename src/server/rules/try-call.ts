import { LocalTrialQuery, type TrialAnswer } from '../../contract/call/trial.ts';
import { summarizeIssues } from '../../contract/issues.ts';
import type { ServerOptions } from '../routes.ts';
import type { ShownRules } from './rule-sets.ts';
import { toSceneRules, tryGate } from './try-gate.ts';
import { tryRules, type TrialCall, type TrialProblem, type TrialVerdict } from './try-rules.ts';

export interface TriedCall {
  /** What the rules alone say. */
  readonly byRules: TrialVerdict;
  /** Missing if this server governs no calls. */
  readonly answer: TrialAnswer | undefined;
}

const FIELDS: Readonly<Record<string, keyof TrialCall>> = {
  input: 'input',
  context: 'facts',
  agent: 'agent',
  session: 'session',
  key: 'key',
};

/** Tries the call that somebody has typed. The store of `options` is theirs. */
export async function tryCall(
  shown: ShownRules,
  trial: TrialCall,
  { calls, store, agentCalls }: Pick<ServerOptions, 'calls' | 'store' | 'agentCalls'>,
  mayReadFiles: boolean,
): Promise<TriedCall | TrialProblem> {
  const byRules = tryRules(shown, trial, { mayReadFiles, agentCalls });
  if ('problem' in byRules) return byRules;
  const [named, session, key] = [trial.agent, trial.session, trial.key].map((text) => text?.trim() || undefined);
  const given = { ...byRules.query, agent: shown.sort === 'agent' ? shown.id : named, session, key };
  const { data: query, error } = LocalTrialQuery.safeParse(given);
  if (error !== undefined)
    return { field: FIELDS[String(error.issues[0]?.path[0])] ?? 'tool', problem: summarizeIssues(error, given) };
  const answer = calls && (await tryGate(query, { calls, store, agentCalls, mayReadFiles, ...toSceneRules(shown) }));
  return { byRules, answer };
}
