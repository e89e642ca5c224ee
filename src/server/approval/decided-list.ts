import type { Context } from 'hono';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { REQUEST_RESULTS } from '../../contract/request-table.ts';
import { findAllowedProject } from '../../policy/request-row.ts';
import type { ListedRequest, RequestTableFilter } from '../../store/approval/request-table.ts';
import type { Store } from '../../store/open.ts';
import { createCursor, DECIDED_ORDER, splitCursor } from '../cursor.ts';
import type { Viewer } from '../frame/frame.tsx';
import { streamCsvFile } from '../record/csv.ts';
import { parsePeriodQuery } from '../record/period.tsx';
import { recordExport } from '../record/record-export.ts';
import { toRequestCsv } from '../record/request-csv.ts';
import { completeRows, streamRequestRows } from '../record/request-rows.ts';
import type { PageEnv } from '../routes.ts';
import { listProjects, readSelection, type FilterChoices, type InboxSelection } from './inbox-filters.tsx';
import { extractInboxRows, ROWS_PER_PAGE } from './requests.tsx';

// A longer menu would not help to find a name.
const MAX_NAMES = 100;
// The filter offers the projects of this many requests.
const ROWS_FOR_PROJECTS = 500;

/** Reads a page of "Decided". `end` is the cursor of the next one. */
export async function listDecided(
  selection: InboxSelection,
  after: string | undefined,
  viewer: Viewer,
  store: Store,
): Promise<{ readonly decided: ListedRequest[]; readonly end: string | undefined }> {
  const page = { after: splitCursor(after, DECIDED_ORDER), limit: ROWS_PER_PAGE };
  const decided = await completeRows(await store.requestTable.list({ ...toFilter(selection, viewer), ...page }), store);
  const last = decided[ROWS_PER_PAGE - 1];
  return { decided, end: last && createCursor(last.row, DECIDED_ORDER) };
}

/** No index lists the names in allowed calls, so the menus offer those on the page that is `shown`. */
export async function listDecidedChoices(
  shown: readonly ListedRequest[],
  { requestTable, requestPages, visibility }: Store,
): Promise<FilterChoices> {
  const [person, agent, tool, rows] = await Promise.all([
    requestTable.listNames('person', MAX_NAMES),
    requestTable.listNames('agent', MAX_NAMES),
    requestTable.listNames('tool', MAX_NAMES),
    // Finding that many for one person could read everyone's requests.
    visibility === undefined
      ? requestPages.listClosedRows(ROWS_FOR_PROJECTS)
      : extractInboxRows(shown.map(({ state }) => state)),
  ]);
  const allowed = shown.filter(({ row }) => row.answer === 'allowed');
  return {
    person,
    agent: [...agent, ...allowed.flatMap(({ row }) => row.agent ?? [])],
    tool: [...tool, ...allowed.map(({ row }) => row.tool)],
    project: [...listProjects(rows), ...allowed.flatMap(({ state }) => findAllowedProject(state) ?? [])],
    hasResults: true,
  };
}

/** Responds with what "Decided" shows, from all its pages. */
export async function sendDecidedCsv(context: Context<PageEnv>, store: Store): Promise<Response> {
  const viewer = context.get('viewer');
  const selection = readSelection({ ...context.req.query(), tab: 'decided' });
  const { problem } = parsePeriodQuery(selection, viewer.clock);
  if (problem !== undefined) return context.text(problem, 400);
  const filter = toFilter(selection, viewer);
  const { since, until } = filter;
  const includeArguments = context.req.query('arguments') === 'included' || undefined;
  await recordExport(store.ledger, {
    by: viewer.person,
    via: 'page',
    what: 'requests',
    ...omitUndefined({ since, until, includeArguments }),
  });
  const rows = streamRequestRows({ ...filter, includeArguments }, store);
  return streamCsvFile(context, ...toRequestCsv(rows, includeArguments));
}

function toFilter(selection: InboxSelection, viewer: Viewer): RequestTableFilter {
  const { q: search, only, project, person, agent, tool, missed } = selection;
  const { from, to } = parsePeriodQuery(selection, viewer.clock);
  return {
    search,
    project,
    person,
    agent,
    tool,
    since: [from, missed]
      .filter((time) => time !== undefined)
      .sort()
      .at(-1),
    until: to,
    missedBy: missed === undefined ? undefined : viewer.person,
    result: REQUEST_RESULTS.find((each) => each === only),
    isClosed: true,
    includeAllowed: selection.allowed === 'included',
  };
}
