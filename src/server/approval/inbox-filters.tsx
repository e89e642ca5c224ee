import type { PropsWithChildren } from 'hono/jsx';
import type { InboxRow } from '../../contract/approval/inbox-row.ts';
import { REQUEST_RESULTS } from '../../contract/request-table.ts';
import { capitalizeFirstLetter } from '../../contract/text.ts';
import { nameToolInWords } from '../../values/label.ts';
import { nameAgent } from '../../policy/display-names.ts';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Icon, type Html } from '../frame/icon.tsx';
import { Notice } from '../frame/message.tsx';
import { DateFields, parsePeriodQuery, PERIOD_LABELS } from '../record/period.tsx';

/** Filters of the open requests, and of the decided ones. */
const FILTERS = {
  open: ['critical', 'overdue'],
  decided: REQUEST_RESULTS,
} as const;
type InboxFilter = (typeof FILTERS)['open' | 'decided'][number];

const DECIDED_FIELDS = ['person', 'tool', 'period', 'from', 'to'] as const;

/** What the address of the inbox selects. */
export type InboxSelection = {
  readonly tab: 'mine' | 'all' | 'decided';
  readonly only?: InboxFilter | undefined;
  /** Selects what has expired for the viewer since this time. */
  readonly missed?: string | undefined;
  /** Adds automatically allowed calls to the decided requests. */
  readonly allowed?: 'included' | undefined;
} & { readonly [Field in 'q' | 'project' | 'agent' | (typeof DECIDED_FIELDS)[number]]?: string | undefined };

/** What the menus offer. A menu without names is left out, unless it is in use. */
export interface FilterChoices extends Readonly<Partial<Record<'project' | 'agent' | 'person' | 'tool', string[]>>> {
  /** Whether to offer the results of decided requests, or the urgency of open ones. */
  readonly hasResults: boolean;
}

export function readSelection(query: Readonly<Record<string, string>>): InboxSelection {
  const { tab: wanted, q, only, project, agent, missed = '' } = query;
  const tab = wanted === 'all' || wanted === 'decided' ? wanted : 'mine';
  const selection = {
    tab,
    q: q?.trim() || undefined,
    only: listFilters(tab).find((each) => each === only),
    project: project || undefined,
    agent: agent || undefined,
  } as const;
  if (tab !== 'decided') return selection;
  return {
    ...selection,
    ...Object.fromEntries(DECIDED_FIELDS.map((field) => [field, query[field] || undefined])),
    allowed: query['allowed'] === 'included' ? 'included' : undefined,
    missed: Number.isNaN(Date.parse(missed)) ? undefined : new Date(missed).toISOString(),
  };
}

export function listSelected(selection: InboxSelection & { readonly after?: string }): [string, string][] {
  return Object.entries(selection).filter((entry): entry is [string, string] => entry[1] !== undefined);
}

export function inboxPath(selection: InboxSelection & { readonly after?: string }): string {
  return `/inbox?${new URLSearchParams(listSelected(selection)).toString()}`;
}

function listFilters(tab: InboxSelection['tab']): readonly InboxFilter[] {
  return FILTERS[tab === 'decided' ? 'decided' : 'open'];
}

// Fewer open requests need no filter by urgency.
const FEW = 10;

/** Offers the projects and agents of open requests, if there is a choice. */
export function listOpenChoices(rows: readonly InboxRow[]): FilterChoices {
  return { project: listProjects(rows), agent: listNames(rows, 'agent'), hasResults: rows.length > FEW };
}

export function listProjects(rows: readonly InboxRow[]): string[] {
  return listNames(rows, 'project');
}

function listNames(rows: readonly InboxRow[], field: 'project' | 'agent'): string[] {
  const names = new Set(rows.map((row) => row[field]));
  return names.size > 1 ? [...names].filter((name) => name !== undefined) : [];
}

interface MenusProps {
  readonly selection: InboxSelection;
  readonly choices: FilterChoices;
  readonly clock: Clock;
}

export function FilterMenus({ selection, choices, clock }: MenusProps): Html {
  const isDecided = selection.tab === 'decided';
  const listValues = (field: 'project' | 'agent' | 'person' | 'tool'): string[] =>
    [...new Set([...(choices[field] ?? []), selection[field]])].filter((name) => name !== undefined).sort();
  const menus = [
    { field: 'person', label: 'Person', all: 'Anyone', values: listValues('person'), show: String },
    { field: 'project', label: 'Project', all: 'All projects', values: listValues('project'), show: String },
    { field: 'agent', label: 'Agent', all: 'All agents', values: listValues('agent'), show: nameAgent },
    { field: 'tool', label: 'Tool', all: 'All tools', values: listValues('tool'), show: nameToolInWords },
    {
      field: 'only',
      label: isDecided ? 'Result' : 'Urgency',
      all: 'All',
      values: choices.hasResults || selection.only !== undefined ? listFilters(selection.tab) : [],
      show: capitalizeFirstLetter,
    },
    {
      field: 'allowed',
      label: 'Allowed calls',
      all: 'Not included',
      values: isDecided ? ['included'] : [],
      show: capitalizeFirstLetter,
    },
  ] as const;
  if (menus.every(({ values }) => values.length === 0)) return <></>;
  const { problem } = parsePeriodQuery(selection, clock);
  return (
    <>
      {problem !== undefined && <Notice isBad>{`${problem} This filter was ignored.`}</Notice>}
      <div class="menus small">
        {isDecided && <PeriodMenu selection={selection} clock={clock} />}
        {menus
          .filter(({ values }) => values.length > 0)
          .map(({ field, label, all, values, show }) => (
            <Menu label={label} chosen={selection[field] === undefined ? undefined : show(selection[field])}>
              <p>
                {[undefined, ...values].map((value) => (
                  <MenuLink to={{ ...selection, [field]: value }} isCurrent={value === selection[field]}>
                    {value === undefined ? all : escapeMisleadingCharacters(show(value))}
                  </MenuLink>
                ))}
              </p>
            </Menu>
          ))}
        {isDecided && (
          <>
            <a class="menus-download" href={csvPath(selection)} download="requests.csv">
              Download CSV
            </a>
            <a class="menus-download" href={csvPath(selection, [['arguments', 'included']])} download="requests.csv">
              CSV with all values
            </a>
          </>
        )}
      </div>
    </>
  );
}

function csvPath(selection: InboxSelection, options: readonly [string, string][] = []): string {
  const filters = listSelected(selection).filter(([name]) => name !== 'tab');
  return `/inbox/decided.csv?${new URLSearchParams([...filters, ...options]).toString()}`;
}

/** Offers the usual periods, and a form for days. */
function PeriodMenu({ selection, clock }: Omit<MenusProps, 'choices'>): Html {
  const { query, text } = parsePeriodQuery(selection, clock);
  const { missed } = selection;
  const others = { ...selection, period: undefined, from: undefined, to: undefined, missed: undefined };
  const length = Object.entries(PERIOD_LABELS).find(([period]) => period === query.period)?.[1];
  const chosen =
    missed === undefined ? (length ?? (text || undefined)) : `missed since ${clock.formatDateTime(missed)}`;
  return (
    <Menu label="Period" chosen={chosen}>
      <form action="/inbox">
        <MenuLink to={others} isCurrent={chosen === undefined}>
          All time
        </MenuLink>
        {Object.entries(PERIOD_LABELS).map(([period, label]) => (
          <MenuLink to={{ ...others, period }} isCurrent={label === chosen}>
            {label}
          </MenuLink>
        ))}
        {listSelected(others).map(([name, value]) => (
          <input type="hidden" name={name} value={value} />
        ))}
        <DateFields shown={{ query, text }} />
        <button class="button">Show these days</button>
      </form>
    </Menu>
  );
}

function Menu({ label, chosen, children }: PropsWithChildren<{ label: string; chosen: string | undefined }>): Html {
  return (
    <details name="filter" class={chosen === undefined ? 'menu' : 'menu menu-set'}>
      <summary>
        <span>
          {label}
          {chosen !== undefined && <>: {escapeMisleadingCharacters(chosen)}</>}
        </span>{' '}
        <Icon name="down" />
      </summary>
      {children}
    </details>
  );
}

function MenuLink({ to, isCurrent, children }: PropsWithChildren<{ to: InboxSelection; isCurrent: boolean }>): Html {
  return (
    <a href={inboxPath(to)} aria-current={isCurrent ? 'true' : undefined}>
      {children}
    </a>
  );
}
