import type { InboxItem } from '../../contract/approval/request.ts';
import type { InboxRow } from '../../contract/approval/inbox-row.ts';
import { capitalizeFirstLetter } from '../../contract/text.ts';
import { Empty, FIRST_COMMANDS } from '../frame/empty.tsx';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Frame, ShowMoreLink } from '../frame/frame.tsx';
import type { Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { AlarmList } from './alarms.tsx';
import type { Alarms } from './alarms.tsx';
import { DecidedRow } from './decided-row.tsx';
import type { Decided } from './decided-row.tsx';
import { InboxGroups } from './inbox-groups.tsx';

export type InboxTab = 'mine' | 'all' | 'decided';

/** Filters of the open requests, and of the decided ones. */
export const FILTERS = {
  open: ['critical', 'overdue'],
  decided: ['done', 'failed', 'rejected'],
} as const;
export type InboxFilter = (typeof FILTERS)['open' | 'decided'][number];

export interface InboxProps {
  readonly viewer: Viewer;
  readonly tab: InboxTab;
  readonly rows: readonly InboxRow[];
  readonly decided: readonly Decided[];
  /** Whether any request was ever closed. */
  readonly hasDecided: boolean;
  readonly alarms: Alarms;
  /** The pipelines of the runs, by run id. */
  readonly pipelines: ReadonlyMap<string, string>;
  /** Requests that can be decided together with others, by their ids. */
  readonly alike: ReadonlyMap<string, InboxItem>;
  readonly search: string;
  readonly only: InboxFilter | undefined;
  /** Whether this is the first page of the list. */
  readonly isFirst: boolean;
  /** The URL of the next page; undefined on the last one. */
  readonly next?: string | undefined;
  readonly notice?: Html | undefined;
}

/** Shows the open requests, most urgent first, or the decided ones. */
export function InboxPage(props: InboxProps): Html {
  const { viewer, tab, rows, decided, alarms, pipelines, alike, search, only, isFirst, next, notice } = props;
  const { requests: mine, all } = viewer.counts;
  const isComplete = isFirst && next === undefined;
  return (
    <Frame
      title={mine > 0 ? `(${mine}) Inbox` : 'Inbox'}
      place="Inbox"
      viewer={viewer}
      top={
        <>
          <h1>Inbox</h1>
          <form class="search" role="search" action="/inbox">
            <input type="hidden" name="tab" value={tab} />
            {only !== undefined && <input type="hidden" name="only" value={only} />}
            <input
              type="search"
              name="q"
              value={search}
              aria-label="Search requests"
              placeholder="Search"
              data-key="/"
            />
          </form>
        </>
      }
      notice={notice}
    >
      <AlarmList alarms={alarms} viewer={viewer} />
      <div class="tabs" data-live="tabs">
        <Tab tab="mine" now={tab} count={mine}>
          For me
        </Tab>
        {(all > mine || tab === 'all') && (
          <Tab tab="all" now={tab} count={all}>
            Everyone’s
          </Tab>
        )}
        {(props.hasDecided || tab === 'decided') && (
          <Tab tab="decided" now={tab}>
            Decided
          </Tab>
        )}
      </div>
      {tab !== 'decided' && (
        <p class="new-rows" data-new>
          <a href={`/inbox?tab=${tab}`} hidden></a>
        </p>
      )}
      {(tab === 'decided' || only !== undefined || rows.length > FEW) && (
        <FilterLinks tab={tab} only={only} search={search} />
      )}
      <div data-live="rows">
        {rows.length + decided.length === 0 ? (
          <NoRequests {...props} />
        ) : tab === 'decided' ? (
          <ul class="rows">
            {decided.map((each) => (
              <DecidedRow decided={each} clock={viewer.clock} />
            ))}
          </ul>
        ) : (
          <InboxGroups rows={rows} pipelines={pipelines} alike={alike} viewer={viewer} isComplete={isComplete} />
        )}
      </div>
      <ShowMoreLink next={next} />
      {rows.length > 0 && (
        <p class="small hint">
          A request without a decision is rejected at its deadline, unless its row says otherwise.{' '}
          <button class="link" type="button" data-notify hidden>
            Notify me in this browser
          </button>
        </p>
      )}
    </Frame>
  );
}

// Fewer rows need no filters.
const FEW = 10;

function Tab({ tab, now, count, children }: { tab: InboxTab; now: InboxTab; count?: number; children?: string }): Html {
  return (
    <a href={`/inbox?tab=${tab}`} aria-current={tab === now ? 'page' : undefined}>
      {children} {count !== undefined && <span class="count">{count.toLocaleString('en')}</span>}
    </a>
  );
}

function FilterLinks({ tab, only, search }: Pick<InboxProps, 'tab' | 'only' | 'search'>): Html {
  const link = (filter: InboxFilter | undefined): Html => {
    const query = new URLSearchParams({ tab, ...(search !== '' && { q: search }), ...(filter && { only: filter }) });
    return (
      <a href={`/inbox?${query.toString()}`} aria-current={filter === only ? 'true' : undefined}>
        {filter === undefined ? 'All' : capitalizeFirstLetter(filter)}
      </a>
    );
  };
  return (
    <p class="filters small">
      {[undefined, ...FILTERS[tab === 'decided' ? 'decided' : 'open']].map((filter) => link(filter))}
    </p>
  );
}

const EMPTY = {
  mine: ['No request waits for your decision', 'New requests appear here by themselves.'],
  all: ['No open requests', 'New requests appear here by themselves.'],
  decided: ['No decisions yet', 'Requests appear here once they are approved, rejected or expired.'],
} as const;

function NoRequests({ tab, search, only, hasDecided, viewer: { counts } }: InboxProps): Html {
  if (search !== '' || only !== undefined) {
    const what = only === undefined ? 'No requests' : `No ${only} requests`;
    return (
      <Empty
        icon="filter"
        title={
          <>
            {what} {search !== '' && <>match “{escapeMisleadingCharacters(search)}”</>}
          </>
        }
      >
        <a href={`/inbox?tab=${tab}`}>Show all</a>
      </Empty>
    );
  }
  const [title, text] = EMPTY[tab];
  return (
    <Empty icon="inbox" title={title} commands={hasDecided || counts.all > 0 ? undefined : FIRST_COMMANDS}>
      {text} {tab === 'mine' && counts.all > 0 && <a href="/inbox?tab=all">Requests to others</a>}
    </Empty>
  );
}
