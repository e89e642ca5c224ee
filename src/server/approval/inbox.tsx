import type { RunContext } from '../../activities/approval/run-context.ts';
import type { InboxRow } from '../../contract/approval/inbox-row.ts';
import type { ShownCall } from '../../contract/call/shown-call.ts';
import type { PlanStanding } from '../../display/plan/plan-standing.ts';
import type { RunName } from '../../policy/display-names.ts';
import type { ListedRequest } from '../../store/approval/request-table.ts';
import { Empty, type CommandHint } from '../frame/empty.tsx';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Frame, ShowMoreLink, type Viewer, mayReconcile } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { BlockingCalls, UnknownOutcomesHint, type BlockedCall } from '../run/unknown-calls.tsx';
import { AlarmList, type Alarms } from './alarms.tsx';
import { DecidedNotes } from './decided-notes.tsx';
import { DecidedRow, findRunId } from './decided-row.tsx';
import { FilterMenus, inboxPath, listSelected, type FilterChoices, type InboxSelection } from './inbox-filters.tsx';
import { InboxGroups } from './inbox-groups.tsx';
import type { ShownItem } from './requests.tsx';

export interface InboxProps {
  readonly viewer: Viewer;
  readonly firstSteps: readonly CommandHint[];
  readonly selection: InboxSelection;
  readonly rows: readonly InboxRow[];
  readonly decided: readonly ListedRequest[];
  /** The calls among the decided requests, by ID. */
  readonly calls: ReadonlyMap<string, ShownCall>;
  /** How the plans among them stand, by ID. */
  readonly plans: ReadonlyMap<string, PlanStanding>;
  /** Calls whose unknown outcome blocks their agent. */
  readonly blocking: readonly BlockedCall[];
  /** The number of further unknown outcomes to point to. */
  readonly otherUnknowns: number;
  readonly hasDecidedTab: boolean;
  readonly alarms: Alarms;
  readonly runs: ReadonlyMap<string, RunName>;
  /** The requests of the rows, by id. */
  readonly items: ReadonlyMap<string, ShownItem>;
  /** The runs of the rows that may be decided together, by request ID. */
  readonly jobs: ReadonlyMap<string, RunContext>;
  readonly choices: FilterChoices;
  /** Whether this is the first page of the list. */
  readonly isFirst: boolean;
  /** The URL of the next page; undefined on the last one. */
  readonly next?: string | undefined;
  readonly notice?: Html | undefined;
  /** What has happened since the viewer's last visit. */
  readonly news: Html | undefined;
}

/** Shows the open requests, most urgent first, or the decided ones. */
export function InboxPage(props: InboxProps): Html {
  const { viewer, selection, rows, decided, alarms, runs, items, choices, isFirst, next, notice } = props;
  const { tab, q = '' } = selection;
  const mayDecide = tab === 'mine' && viewer.stop?.holds.decisions === undefined && !viewer.isAuditor;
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
            {listSelected({ ...selection, q: undefined }).map(([name, value]) => (
              <input type="hidden" name={name} value={value} />
            ))}
            <input
              type="search"
              autocomplete="off"
              name="q"
              value={q}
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
      <div class="tabs">
        <Tab tab="mine" now={selection} count={mine}>
          For me
        </Tab>
        {(all > mine || tab === 'all') && (
          <Tab tab="all" now={selection} count={all}>
            Everyone’s
          </Tab>
        )}
        {props.hasDecidedTab && (
          <Tab tab="decided" now={selection}>
            Decided
          </Tab>
        )}
      </div>
      {props.news}
      <FilterMenus selection={selection} choices={choices} clock={viewer.clock} />
      <div class="inbox-rows">
        {tab === 'decided' && <DecidedNotes selection={selection} decided={decided} isComplete={isComplete} />}
        <BlockingCalls calls={props.blocking} others={props.otherUnknowns} viewer={viewer} back="inbox" />
        {rows.length + decided.length + props.blocking.length + props.otherUnknowns === 0 ? (
          <NoRequests {...props} />
        ) : tab === 'decided' ? (
          <ul class="rows">
            {decided.map((each) => (
              <DecidedRow
                decided={each}
                call={props.calls.get(each.row.requestId)}
                standing={props.plans.get(each.row.requestId)}
                run={runs.get(findRunId(each) ?? '')}
                viewer={viewer}
              />
            ))}
          </ul>
        ) : (
          <InboxGroups {...{ rows, runs, items, mayDecide, viewer, isComplete }} jobs={props.jobs} />
        )}
      </div>
      <ShowMoreLink next={next} />
      {!mayReconcile(viewer) && tab !== 'decided' && <UnknownOutcomesHint viewer={viewer} />}
      {rows.length > 0 && (
        <p class="small hint">
          Requests expire at their deadline, unless they're labelled otherwise.{' '}
          <button class="link" type="button" data-notify hidden>
            Notify me in this browser
          </button>
        </p>
      )}
    </Frame>
  );
}

interface TabProps {
  readonly tab: InboxSelection['tab'];
  readonly now: InboxSelection;
  readonly count?: number;
  readonly children?: string;
}

function Tab({ tab, now, count, children }: TabProps): Html {
  return (
    <a
      href={inboxPath({ tab, project: now.project, agent: now.agent })}
      aria-current={tab === now.tab ? 'page' : undefined}
    >
      {children} {count !== undefined && <span class="count">{count.toLocaleString('en')}</span>}
    </a>
  );
}

const EMPTY = {
  mine: ['Nothing needs your decision', 'New requests appear here as they arrive.'],
  all: ['No open requests', 'New requests appear here as they arrive.'],
  decided: ['No decisions yet', 'Requests appear here once they are approved, rejected or expired.'],
} as const;

function NoRequests({ selection, firstSteps, viewer: { counts } }: InboxProps): Html {
  const { tab, q: search = '', only, allowed: _allowed, ...filters } = selection;
  const isFiltered = Object.values(filters).some((value) => value !== undefined);
  if (search !== '' || only !== undefined || isFiltered) {
    const what = only === undefined ? 'No requests' : `No ${only} requests`;
    return (
      <Empty
        icon="filter"
        title={
          <>
            {what} {isFiltered && search === '' && 'match these filters'}
            {search !== '' && <>match “{escapeMisleadingCharacters(search)}”</>}
          </>
        }
      >
        {search !== '' &&
          "Search doesn't cover facts, such as a customer's name. Try a word from the request's title or values. "}
        <a href={`/inbox?tab=${tab}`}>Show all</a>
      </Empty>
    );
  }
  const [title, text] = EMPTY[tab];
  return (
    <Empty icon="inbox" title={title} commands={firstSteps}>
      {text} {tab === 'mine' && counts.all > 0 && <a href="/inbox?tab=all">See other people’s requests</a>}
    </Empty>
  );
}
