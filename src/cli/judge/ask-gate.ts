import { join } from 'node:path';
import type { Config } from '../../config/config.ts';
import type { LocalTrialQuery, TrialAnswer, Unchecked } from '../../contract/call/trial.ts';
import { nameUnchecked, explainTrial, OUTCOME_VERDICTS } from '../../display/call/trial-text.ts';
import { HOOK_FOLDER, findRunningHookServer, postToServer } from '../../integrations/hook/hook-server.ts';
import { citeApprovalRules } from '../../judge/grounds.ts';
import type { MinimumApprovalRule } from '../../policy/approval/approval-rules.ts';
import { parsePersonalToken } from '../../policy/approval/token.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { ensureEndPunctuation, escapeControls } from '../../values/plain-text.ts';
import { findApiCaller } from '../access/api.ts';
import { fitText } from '../wrap-text.ts';

// A suspended server mustn't make the command hang.
const ANSWER_WITHIN_MS = 5_000;

const OUTCOME_LABELS = {
  runs: 'Allowed',
  asks: 'Needs approval',
  waits: 'Waits',
  refused: 'Denied',
  duplicate: 'Not run again',
} as const;

const OPTIONS: Readonly<Partial<Record<Unchecked, string>>> = {
  caller: '--agent NAME',
  agent: '--agent NAME',
  facts: '--context JSON',
};

/** Has the server try a call. Returns undefined if none answers, so that the command also works offline. */
export async function askGate(query: LocalTrialQuery, config: Config): Promise<TrialAnswer | undefined> {
  const { via } = query;
  const callApi = via === 'key' || via === 'run' ? await findApiCaller(config) : undefined;
  if (callApi !== undefined && (via === 'key' || via === 'run'))
    return callApi('tryCall', {}, { ...query, via }).catch(() => undefined);

  const server = findRunningHookServer(join(config.dataFolder, HOOK_FOLDER));
  if (server === undefined) return undefined;
  const tokenId = config.token === undefined ? undefined : parsePersonalToken(config.token)?.id;
  const [to, message] = [{ ...server, url: `${server.url}/trial` }, JSON.stringify({ query, tokenId })];
  const answer = await postToServer(to, 'none', message, { timeoutMs: ANSWER_WITHIN_MS });
  return answer?.status === 200 ? (JSON.parse(answer.text) as TrialAnswer) : undefined;
}

/** Without a server, this shell's approval rules still say that an allowed call needs approval. */
export function requireApproval({ allowNone, where }: MinimumApprovalRule): TrialAnswer | undefined {
  return allowNone ? undefined : { outcome: 'asks', cause: 'rules', ...citeApprovalRules(where), unchecked: [] };
}

export function formatOutcome(answer: TrialAnswer): string {
  const why = explainTrial(answer, (iso) => iso);
  const detail = answer.cause === 'cannot_ask' ? ` (${answer.because})` : '';
  return escapeControls(`${OUTCOME_LABELS[answer.outcome]}: ${ensureEndPunctuation(why + detail)}`);
}

/** Returns a paragraph, unless everything was checked. */
export function formatUnchecked(unchecked: readonly Unchecked[], options = OPTIONS): string | undefined {
  const lines = unchecked.map((each) => {
    const option = options[each] ?? OPTIONS[each];
    return fitText('Not checked: ', `${nameUnchecked(each)}.${option === undefined ? '' : ` Add: ${option}`}`);
  });
  return lines.length === 0 ? undefined : lines.join('\n');
}

/** Returns the JSON fields of a trial. If it has `overruled` the rules, they replace the verdict and its reason. */
export function toTrialFields(
  answer: TrialAnswer | undefined,
  overruled: { readonly verdict: string } | undefined,
  unchecked: readonly Unchecked[],
): object {
  if (answer === undefined) return unchecked.length === 0 ? {} : { unchecked };
  const { outcome, cause, grounds, until, requestId } = answer;
  const replaced = overruled && {
    verdict: OUTCOME_VERDICTS[outcome],
    because: explainTrial(answer, (iso) => iso),
    grounds,
    rulesVerdict: overruled.verdict,
  };
  return { ...replaced, outcome, cause, ...omitUndefined({ until, requestId }), unchecked };
}
