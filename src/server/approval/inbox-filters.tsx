import type { InboxRow } from '../../contract/approval/inbox-row.ts';
import { capitalizeFirstLetter } from '../../contract/text.ts';
import { nameAgent } from '../../policy/display-names.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Icon, type Html } from '../frame/icon.tsx';

/** Filters of the open requests, and of the decided ones. */
const FILTERS = {
  open: ['critical', 'overdue'],
  decided: ['done', 'failed', 'rejected'],
} as const;
export type InboxFilter = (typeof FILTERS)['open' | 'decided'][number];

/** What the address of the inbox selects. */
export interface InboxSelection {
  readonly tab: 'mine' | 'all' | 'decided';
  readonly q?: string | undefined;
  readonly only?: InboxFilter | undefined;
  readonly project?: string | undefined;
  readonly agent?: string | undefined;
}

export function readSelection({
  tab: wanted,
  q,
  only,
  project,
  agent,
}: Readonly<Record<string, string>>): InboxSelection {
  const tab = wanted === 'all' || wanted === 'decided' ? wanted : 'mine';
  return {
    tab,
    q: q?.trim() || undefined,
    only: listFilters(tab).find((each) => each === only),
    project: project || undefined,
    agent: agent || undefined,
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

/** Offers the projects and agents of `rows`, if there is a choice. */
export function FilterMenus({ selection, rows }: { selection: InboxSelection; rows: readonly InboxRow[] }): Html {
  const listNames = (field: 'project' | 'agent'): string[] => {
    const names = new Set([selection, ...rows].map((each) => each[field]).filter((name) => name !== undefined));
    const isUseful = selection[field] !== undefined || names.size > 1 || rows.some((row) => row[field] === undefined);
    return isUseful && (rows.length > 1 || selection[field] !== undefined) ? [...names].sort() : [];
  };
  const hasStates = selection.tab === 'decided' || selection.only !== undefined || rows.length > FEW;
  const menus = [
    { field: 'project', label: 'Project', all: 'All projects', values: listNames('project'), show: String },
    { field: 'agent', label: 'Agent', all: 'All agents', values: listNames('agent'), show: nameAgent },
    {
      field: 'only',
      label: selection.tab === 'decided' ? 'Result' : 'Urgency',
      all: 'All',
      values: hasStates ? listFilters(selection.tab) : [],
      show: capitalizeFirstLetter,
    },
  ] as const;
  if (menus.every(({ values }) => values.length === 0)) return <></>;
  return (
    <div class="menus small">
      {menus
        .filter(({ values }) => values.length > 0)
        .map(({ field, label, all, values, show }) => {
          const chosen = selection[field];
          return (
            <details name="filter" class={chosen === undefined ? 'menu' : 'menu menu-set'}>
              <summary>
                <span>
                  {label}
                  {chosen !== undefined && <>: {escapeMisleadingCharacters(show(chosen))}</>}
                </span>{' '}
                <Icon name="down" />
              </summary>
              <p>
                {[undefined, ...values].map((value) => (
                  <a
                    href={inboxPath({ ...selection, [field]: value })}
                    aria-current={value === chosen ? 'true' : undefined}
                  >
                    {value === undefined ? all : escapeMisleadingCharacters(show(value))}
                  </a>
                ))}
              </p>
            </details>
          );
        })}
    </div>
  );
}
