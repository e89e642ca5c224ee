import type { ListedRuns } from '../../contract/read-activities.ts';
import type { RunChoices } from '../../store/run/run-search.ts';
import type { Clock } from '../frame/clock.ts';
import { Empty } from '../frame/empty.tsx';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Icon, type Html } from '../frame/icon.tsx';
import { Notice } from '../frame/message.tsx';
import { DateFields, parsePeriodQuery, type ShownPeriod } from '../record/period.tsx';

/** What the address of the list of runs selects, apart from its tab. Empty fields match everything. */
export interface RunSelection {
  readonly q: string;
  readonly job: string;
  readonly starter: string;
  /** `no` leaves out dry runs, as the overview's counts do. */
  readonly dry: 'no' | '';
  readonly period: ShownPeriod;
}

export function readRunSelection(query: Readonly<Partial<Record<string, string>>>, clock: Clock): RunSelection {
  const { q = '', job = '', starter = '' } = query;
  return { q: q.trim(), job, starter, dry: query['dry'] === 'no' ? 'no' : '', period: parsePeriodQuery(query, clock) };
}

export function toRunSearch({ q, job, starter, dry, period }: RunSelection): ListedRuns {
  const [search, pipeline, requester] = [q, job, starter].map((text) => text || undefined);
  return { search, pipeline, requester, since: period.from, until: period.to, omitsDryRuns: dry === 'no' };
}

/** Returns the parameters that links keep. */
export function toRunParameters({ period, ...fields }: RunSelection): Record<string, string> {
  return Object.fromEntries(Object.entries({ ...fields, ...period.query }).filter(([, value]) => value !== ''));
}

export function isWholeRunList(selection: RunSelection): boolean {
  return Object.keys(toRunParameters(selection)).length === 0;
}

interface FiltersProps {
  readonly tab: string;
  readonly selection: RunSelection;
  readonly choices: RunChoices;
}

/** Shows the search, and further filters folded, with those in use beside their button. */
export function RunFilters({ tab, selection, choices }: FiltersProps): Html {
  const { q, job, starter, dry, period } = selection;
  const used = [job, starter && `Started by ${starter}`, period.text, dry && 'Without dry runs'].filter(
    (text) => text !== '',
  );
  return (
    <>
      {period.problem !== undefined && <Notice isBad>{`${period.problem} This filter was ignored.`}</Notice>}
      <form class="ledger-search" role="search" action="/runs">
        <input type="hidden" name="tab" value={tab} />
        <input type="hidden" name="period" value={period.query.period} />
        <input
          type="search"
          name="q"
          value={q}
          data-key="/"
          autocomplete="off"
          aria-label="Search the runs"
          placeholder="Search for a title, an input or a person"
        />
        <details name="menu" class="filter-fold">
          <summary>
            <span class="button">
              <Icon name="filter" /> Filter
            </span>
            {used.map((text) => (
              <span class="badge">{escapeMisleadingCharacters(text)}</span>
            ))}
          </summary>
          <div class="filter">
            <Choice label="Job" name="job" all="All jobs" chosen={job} names={choices.pipelines} />
            <Choice label="Started by" name="starter" all="Anyone" chosen={starter} names={choices.requesters} />
            <DateFields shown={period} />
            <p class="buttons">
              <a class="button" href={`/runs?tab=${tab}`}>
                Clear
              </a>
              <button class="button button-primary">Search</button>
            </p>
          </div>
        </details>
      </form>
    </>
  );
}

interface ChoiceProps extends Readonly<Record<'label' | 'name' | 'all' | 'chosen', string>> {
  readonly names: readonly string[];
}

function Choice({ label, name, all, chosen, names }: ChoiceProps): Html {
  const offered = [...new Set([...names, chosen])].filter((each) => each !== '').sort();
  return (
    <label>
      {label}
      <select name={name}>
        <option value="">{all}</option>
        {offered.map((each) => (
          <option value={each} selected={each === chosen}>
            {escapeMisleadingCharacters(each)}
          </option>
        ))}
      </select>
    </label>
  );
}

export function NoRunsFound({ tab, selection: { q } }: Omit<FiltersProps, 'choices'>): Html {
  return (
    <Empty icon="filter" title="No runs found">
      No run in this list matches {q === '' ? 'these filters' : <>“{escapeMisleadingCharacters(q)}”</>}.{' '}
      <a href={`/runs?tab=${tab}`}>Clear the search</a>
    </Empty>
  );
}
