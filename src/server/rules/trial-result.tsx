import type { TrialAnswer } from '../../contract/call/trial.ts';
import { capitalizeFirstLetter } from '../../contract/text.ts';
import { rewordForAuthor } from '../../display/call/author-reason.ts';
import { rewordReason } from '../../display/call/reword.ts';
import { confirmsVerdict, nameUnchecked, explainTrial, OUTCOME_VERDICTS } from '../../display/call/trial-text.ts';
import { joinWords } from '../../values/join-words.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { requestPath } from '../approval/request-summary.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { VerdictBadge } from './rule-lines.tsx';
import type { TriedCall } from './try-call.ts';
import type { TrialVerdict } from './try-rules.ts';

const RULES_ALONE = { allow: 'allow it', ask: 'ask for approval', deny: 'deny it' } as const;

export function TrialResult({ byRules, answer, viewer }: TriedCall & { readonly viewer: Viewer }): Html {
  const { verdict, notes = [], errors = [], isAmbiguous } = byRules;
  const { approvers = [], requestId, unchecked = ['server' as const] } = answer ?? {};
  return (
    <p class="rule-result" role="status">
      {answer === undefined || confirmsVerdict(answer, verdict) ? (
        <RulesVerdict {...byRules} />
      ) : (
        <>
          <OutcomeBadge outcome={answer.outcome} />{' '}
          {toSentence(explainTrial(answer, (iso) => viewer.clock.formatDateTimeWithSeconds(iso)))}{' '}
          {requestId !== undefined && <a href={requestPath(requestId)}>Open the earlier call</a>}
          <small>
            The rules alone would {RULES_ALONE[verdict]}
            {byRules.rule !== '' && escapeMisleadingCharacters(` (${citeRule(byRules)})`)}.
          </small>
        </>
      )}
      {viewer.isOperator && answer?.cause === 'cannot_ask' && (
        <small>{escapeMisleadingCharacters(answer.because)}</small>
      )}
      {approvers.length > 0 && <small>{toSentence(`it would go to ${joinWords(approvers)}`)}</small>}
      {notes.map((note) => (
        <small>{escapeMisleadingCharacters(capitalizeFirstLetter(note))}</small>
      ))}
      {isAmbiguous && (
        <small>
          {' '}
          This was judged as a shell command. For a tool, enter its arguments, or <code>{'{}'}</code>.
        </small>
      )}
      {errors.map((error) => (
        <small>
          <b>Error:</b> {escapeMisleadingCharacters(error)}
        </small>
      ))}
      {unchecked.map((each) => (
        <small>
          <b>Not checked:</b> {nameUnchecked(each)}.
        </small>
      ))}
    </p>
  );
}

function RulesVerdict(result: TrialVerdict): Html {
  const { verdict, rule, hasBudget } = result;
  // Whoever tests a rule needs its exact reason, such as which fact is missing.
  const reason = rule === '' ? rewordReason(result) : rewordForAuthor(result);
  return (
    <>
      <VerdictBadge verdict={verdict} /> {rule !== '' && <b>{capitalizeFirstLetter(citeRule(result))}.</b>}{' '}
      {toSentence(hasBudget ? 'allowed while the budget lasts. After that, it needs approval' : reason)}
    </>
  );
}

function OutcomeBadge({ outcome }: Pick<TrialAnswer, 'outcome'>): Html {
  if (outcome === 'waits') return <span class="badge is-open">Waits</span>;
  if (outcome === 'duplicate') return <span class="badge is-expired">Not run again</span>;
  return <VerdictBadge verdict={OUTCOME_VERDICTS[outcome]} />;
}

function citeRule({ rule, line }: TrialVerdict): string {
  return line === undefined ? `rule ${rule}` : `line ${line}`;
}

function toSentence(text: string): ReturnType<typeof escapeMisleadingCharacters> {
  return escapeMisleadingCharacters(ensureEndPunctuation(capitalizeFirstLetter(text)));
}
