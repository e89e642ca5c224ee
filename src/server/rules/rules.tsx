import { describeMeaning, listBypasses } from '../../judge/line-conflicts.ts';
import { countText } from '../../policy/review/phrases.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { BackLink, Frame, type Viewer } from '../frame/frame.tsx';
import { Icon, type Html, type IconName } from '../frame/icon.tsx';
import { Notice } from '../frame/message.tsx';
import { PeriodTabs, type ShownPeriod } from '../record/period.tsx';
import { RulesHistory } from './rule-history.tsx';
import { RuleLines } from './rule-lines.tsx';
import type { RulesRecord } from './rule-record.ts';
import { rulesPath, type ShownRules } from './rule-sets.ts';
import { TrialForm, type Tried } from './trial-form.tsx';

const GROUPS: readonly (readonly [title: string, icon: IconName, sorts: readonly ShownRules['sort'][]])[] = [
  ['Agents with a key', 'agent', ['agent']],
  ['Coding agents and MCP servers, by project', 'rules', ['project', 'built-in']],
];

export function RulesPage({ viewer, all }: { viewer: Viewer; all: readonly ShownRules[] }): Html {
  return (
    <Frame title="Rules" place="Rules" viewer={viewer}>
      {GROUPS.map(([title, icon, sorts]) => {
        const rows = all.filter(({ sort }) => sorts.includes(sort));
        return (
          rows.length > 0 && (
            <section class="group">
              <h2>{title}</h2>
              <ul class="rows rule-sets">
                {rows.map((shown) => (
                  <li class="row">
                    <Icon name={shown.sort === 'built-in' ? 'shield' : icon} />
                    <p class="row-title">
                      <a href={rulesPath(shown)}>{escapeMisleadingCharacters(shown.name)}</a>
                      {Boolean(shown.source?.faults) && <span class="badge is-failed">Has mistakes</span>}
                    </p>
                    <small class="rule-origin">{escapeMisleadingCharacters(shown.origin)}</small>
                  </li>
                ))}
              </ul>
            </section>
          )
        );
      })}
      <p class="small hint">
        To change rules, edit their file, or run <code>mandate apply</code>. An operator may also have set a minimum for
        approvals, which <code>mandate rules</code> shows.
      </p>
    </Frame>
  );
}

interface RuleSetProps {
  readonly viewer: Viewer;
  readonly shown: ShownRules;
  readonly period: ShownPeriod;
  readonly record: RulesRecord;
  readonly tried: Tried | undefined;
}

export function RuleSetPage({ viewer, shown, period, record, tried }: RuleSetProps): Html {
  const { sort, id, name, origin, source, loaded } = shown;
  const { approvers, isShadow } = loaded.rules;
  return (
    <Frame title={`Rules of ${name}`} place="Rules" viewer={viewer} top={<BackLink href="/rules">Rules</BackLink>}>
      <header class="head">
        <h1>{escapeMisleadingCharacters(name)}</h1>
        <p class="byline rule-origin">{escapeMisleadingCharacters(origin)}</p>
      </header>
      {source?.faults && (
        <Notice isBad>
          <>
            <b>The file has {countText(source.faults.split('\n').length, 'mistake')}.</b>{' '}
            {sort === 'agent'
              ? 'Every call is denied until it is corrected.'
              : 'Until it is corrected, coding agents follow the last working version below, and MCP servers run no tool.'}{' '}
            {escapeMisleadingCharacters(source.faults)}
          </>
        </Notice>
      )}
      {isShadow && sort !== 'agent' && (
        <Notice>These rules are in shadow mode, so they do not stop coding agents.</Notice>
      )}
      {listBypasses(loaded.rules).map(({ line, message }) => (
        <Notice>{escapeMisleadingCharacters(`Line ${line}: ${message}.`)}</Notice>
      ))}
      <PeriodTabs action={`/rules/${sort}`} shown={period} others={{ id }} />
      <RuleLines sort={sort} record={record} />
      <p class="small hint">
        {describeMeaning(loaded.rules)}{' '}
        {approvers && <>Approvers, unless a line names others: {escapeMisleadingCharacters(approvers.join(', '))}. </>}
        {sort !== 'agent' && 'The counts leave out most allowed calls of coding agents.'}
      </p>
      <TrialForm viewer={viewer} shown={shown} tried={tried} />
      <RulesHistory changes={record.changes} clock={viewer.clock} />
    </Frame>
  );
}
