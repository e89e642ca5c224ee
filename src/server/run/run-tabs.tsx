import type { RunFilter } from '../../contract/read-activities.ts';
import type { RunCounts } from '../../store/run/run-states.ts';
import type { Html } from '../frame/icon.tsx';

const TABS: readonly (readonly [RunFilter | 'all', string])[] = [
  ['running', 'Running'],
  ['waiting', 'Waiting'],
  ['failed', 'Failed'],
  ['all', 'All'],
];

interface RunTabsProps {
  readonly currentTab: RunFilter | 'all';
  readonly counts: RunCounts;
  /** The parameters of the search, which the links keep. */
  readonly search: Readonly<Record<string, string>>;
}

/** Shows links to the lists of runs, without empty ones. */
export function RunListTabs({ currentTab: now, counts, search }: RunTabsProps): Html {
  return (
    <nav class="tabs" aria-label="Runs">
      {TABS.filter(([tab]) => counts[tab] > 0 || tab === now || tab === 'all').map(([tab, label]) => (
        <a href={runsPath(tab, search)} aria-current={tab === now ? 'page' : undefined}>
          {label} <span class="count">{counts[tab].toLocaleString('en')}</span>
        </a>
      ))}
    </nav>
  );
}

export function runsPath(tab: RunFilter | 'all', search: RunTabsProps['search']): string {
  return `/runs?${new URLSearchParams({ tab, ...search }).toString()}`;
}
