import { describeBudget } from '../../judge/budget.ts';
import type { RuleLine } from '../../judge/rule-line.ts';
import { RULES, type Permission, type RuleName } from '../../judge/rules.ts';
import { approversText } from '../../policy/approval/approval-rules.ts';
import { countText } from '../../policy/review/phrases.ts';
import { formatRoughDuration } from '../frame/clock.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import type { BudgetRecord, LineRecord, RulesRecord } from './rule-record.ts';
import type { ShownRules } from './rule-sets.ts';

const BADGES = { allow: ['is-done', 'Allow'], ask: ['is-open', 'Ask'], deny: ['is-rejected', 'Deny'] } as const;
const AMOUNT = new Intl.NumberFormat('en', { maximumFractionDigits: 6 });

export function VerdictBadge({ verdict }: { verdict: Permission }): Html {
  const [tone, label] = BADGES[verdict];
  return <span class={`badge ${tone}`}>{label}</span>;
}

/** Shows the lines in the order of the file. Below a file, its built-in rules are folded. */
export function RuleLines({ sort, record }: { sort: ShownRules['sort']; record: RulesRecord }): Html {
  const isFolded = ({ line }: LineRecord): boolean => sort === 'project' && line.line === undefined;
  const folded = record.lines.filter(isFolded);
  return (
    <ul class="rows">
      {record.lines
        .filter((each) => !isFolded(each))
        .map((each) => (
          <LineRow {...each} />
        ))}
      {folded.length > 0 && (
        <li>
          <details class="rule-fold">
            <summary>
              {countText(folded.length, 'built-in rule')}{' '}
              <CallCount count={folded.reduce((sum, { count }) => sum + count, 0)} />
            </summary>
            <ul>
              {folded.map((each) => (
                <LineRow {...each} />
              ))}
            </ul>
          </details>
        </li>
      )}
      <li class="rule-line">
        <VerdictBadge verdict="ask" />
        <p>{sort === 'agent' ? 'All other calls' : 'Other MCP tools that may change something'}</p>
        <CallCount count={record.unmatched.count} />
        <Answers answers={record.unmatched.answers} />
      </li>
      {sort !== 'agent' && (
        <li class="rule-line">
          <VerdictBadge verdict="allow" />
          <p>All other calls</p>
        </li>
      )}
    </ul>
  );
}

function LineRow({ line, count, answers, budgets }: LineRecord): Html {
  const { verdict, kind, text, when, budget } = line;
  const isCounted = count > 0 || verdict !== 'allow' || kind === 'tool' || budget !== undefined;
  return (
    <li class="rule-line">
      <VerdictBadge verdict={verdict} />
      <div>
        <p>
          {kind === 'write' && 'write '}
          <code>
            <b>{escapeMisleadingCharacters(text)}</b>
          </code>
          {line.except && escapeMisleadingCharacters(` except ${line.except.map((each) => each.text).join(', ')}`)}
          {when !== undefined && (
            <>
              {' '}
              when <code>{escapeMisleadingCharacters(when)}</code>
            </>
          )}
        </p>
        <small>{escapeMisleadingCharacters(listDetails(line).join(' · '))}</small>
        {budgets.map((each) => (
          <BudgetLeft {...each} />
        ))}
      </div>
      {isCounted && <CallCount count={count} />}
      <Answers answers={answers} />
    </li>
  );
}

function Answers({ answers }: Pick<LineRecord, 'answers'>): Html {
  // On a phone, the line breaks only between two figures.
  const figures = (answers?.listFigures() ?? []).map((figure) => figure.replaceAll(' ', '\u00A0'));
  return figures.length === 0 ? <></> : <small class="rule-answers">{figures.join('\u00A0· ')}</small>;
}

function CallCount({ count }: { count: number }): Html {
  return <span class={count === 0 ? 'deadline' : 'deadline rule-count'}>{countText(count, 'call')}</span>;
}

function listDetails({ verdict, kind, text, line, because, terms = {}, isIrreversible }: RuleLine): string[] {
  const { approvers, quorum, timeoutSeconds } = terms;
  return [
    line !== undefined && `Line ${line}`,
    because ?? (kind === 'rule' && verdict !== 'allow' && RULES[text as RuleName].because),
    approvers && `${quorum === undefined ? 'asks' : `needs ${quorum} of`} ${approversText(approvers)}`,
    approvers === undefined && quorum !== undefined && `needs ${quorum} approvals`,
    timeoutSeconds !== undefined && `within ${formatRoughDuration(timeoutSeconds * 1_000)}`,
    isIrreversible !== undefined && (isIrreversible ? 'irreversible' : 'reversible'),
  ].filter((detail) => typeof detail === 'string');
}

/** The values of `by` are not stored, so each total is known by its calls. */
function BudgetLeft({ budget, totals }: BudgetRecord): Html {
  return (
    <>
      {(totals.length === 0 ? [{ spent: 0, calls: 0 }] : totals).map(({ spent, calls, lastCall }) => {
        const left = Math.max(budget.max - spent / 1e6, 0);
        const after = `, after ${countText(calls, 'call')}${lastCall === undefined ? '' : `, last: ${lastCall}`}`;
        return (
          <label class="rule-budget">
            <meter min={0} max={budget.max} low={budget.max / 5} optimum={budget.max} value={left} />
            <small>
              <b>{AMOUNT.format(left)} left</b> of {escapeMisleadingCharacters(describeBudget(budget))}
              {budget.by !== undefined && calls > 0 && escapeMisleadingCharacters(after)}
            </small>
          </label>
        );
      })}
    </>
  );
}
