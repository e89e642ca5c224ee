import { capitalizeFirstLetter } from '../../contract/text.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { VerdictBadge } from './rule-lines.tsx';
import { rulesPath, type ShownRules } from './rule-sets.ts';
import type { TrialCall, TrialResult } from './try-call.ts';

export interface Tried {
  readonly trial: TrialCall;
  readonly result: TrialResult;
}

interface TrialProps {
  readonly viewer: Viewer;
  readonly shown: ShownRules;
  readonly tried: Tried | undefined;
}

const LITERAL = { autocomplete: 'off', autocapitalize: 'off', spellcheck: false } as const;

export function TrialForm({ viewer, shown, tried }: TrialProps): Html {
  const isAgent = shown.sort === 'agent';
  const { tool = '', input = '', facts = '' } = tried?.trial ?? {};
  return (
    <section class="group" id="try">
      <h2>Try a call</h2>
      <form class="card rule-trial" method="post" action={`${rulesPath(shown)}#try`}>
        <input type="hidden" name="form" value={viewer.formToken} />
        {tried !== undefined && <Result result={tried.result} />}
        <label class="field">
          {isAgent ? 'Tool' : 'Shell command, or tool'}
          <input name="tool" value={tool} required placeholder={isAgent ? 'refund' : 'git push --force'} {...LITERAL} />
        </label>
        <label class="field">
          {isAgent ? 'Arguments, as JSON' : 'Arguments of a tool such as bank/pay, as JSON'}
          <textarea name="input" rows={2} placeholder='{"amount": 50}' {...LITERAL}>
            {input}
          </textarea>
        </label>
        {(isAgent || shown.loaded.rules.factSources !== undefined) && (
          <label class="field">
            Facts, as JSON
            <textarea name="facts" rows={2} placeholder='{"order": {"status": "paid"}}' {...LITERAL}>
              {facts}
            </textarea>
          </label>
        )}
        <p class="rule-submit">
          <button class="button button-primary">Try</button> <small>Nothing is executed or recorded.</small>
        </p>
      </form>
    </section>
  );
}

function Result({ result }: { result: TrialResult }): Html {
  if ('problem' in result) {
    return (
      <p class="danger" role="alert">
        {escapeMisleadingCharacters(result.problem)}
      </p>
    );
  }
  const { verdict, rule, line, because, budget, notes = [], isAmbiguous } = result;
  const why = budget === undefined ? because : `within its budget of ${budget}; calls beyond that need approval`;
  return (
    <p class="rule-result" role="status">
      <VerdictBadge verdict={verdict} /> {rule !== '' && <b>{line === undefined ? `Rule ${rule}` : `Line ${line}`}.</b>}{' '}
      {escapeMisleadingCharacters(ensureEndPunctuation(capitalizeFirstLetter(why)))}
      {notes.map((note) => (
        <small>{escapeMisleadingCharacters(capitalizeFirstLetter(note))}</small>
      ))}
      {isAmbiguous && (
        <small>
          {' '}
          This was judged as a shell command. For a tool, enter its arguments, or <code>{'{}'}</code>.
        </small>
      )}
    </p>
  );
}
