import type { RunRow } from '../../contract/run/run-table.ts';
import { capitalizeFirstLetter } from '../../contract/text.ts';
import { actionCountsText, reportedCostText, rowStatusText, runCountText } from '../../display/run/run-row-text.ts';
import type { JobTotals } from '../../policy/run/job-totals.ts';
import { Empty } from '../frame/empty.tsx';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { BackLink, Frame, ShowMoreButton, type Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { DateFields, PeriodTabs, type ShownPeriod } from '../record/period.tsx';
import { runPath } from './run-text.ts';

export const RUNS_REPORT_PATH = '/report/runs';

/** What the report is limited to. An empty `pipeline` means all. */
export interface ReportSelection {
  readonly shown: ShownPeriod;
  readonly pipeline: string;
}

interface RunsReportProps extends ReportSelection {
  readonly viewer: Viewer;
  readonly rows: readonly RunRow[];
  /** Of the whole period. Only the first page has them. */
  readonly totals: JobTotals | undefined;
  readonly next: string | undefined;
}

const HEAD = ['Run', 'Started', 'Status', 'Started by', 'Approved by', 'Actions', 'Cost'];

/** Shows one row for each run of a period, the newest first. */
export function RunsReportPage({ viewer, shown, pipeline, rows, totals, next }: RunsReportProps): Html {
  const selection = { shown, pipeline };
  return (
    <Frame title="Report of runs" place="Runs" viewer={viewer} top={<BackLink href="/runs">Runs</BackLink>}>
      <header class="head">
        <h1>{escapeMisleadingCharacters(`Runs ${pipeline === '' ? '' : `of ${pipeline} `}${shown.text}`.trim())}</h1>
        {pipeline !== '' && (
          <p class="byline">
            <a href={`${RUNS_REPORT_PATH}?${toReportQuery({ shown, pipeline: '' })}`}>Show all jobs</a>
          </p>
        )}
      </header>
      <PeriodTabs action={RUNS_REPORT_PATH} shown={shown} others={{ pipeline }} hasAll />
      {rows.length === 0 && <Empty icon="play" title="No runs in this period" />}
      {rows.length > 0 && totals !== undefined && <Totals totals={totals} shown={shown} />}
      {rows.length > 0 && (
        <table class="records">
          <Head names={HEAD} />
          <tbody>
            {rows.map((row) => (
              <Row row={row} viewer={viewer} />
            ))}
          </tbody>
        </table>
      )}
      <p class="hint buttons">
        <ShowMoreButton next={next} />
        {rows.length > 0 && (
          <a class="button" href={`${RUNS_REPORT_PATH}.csv?${toReportQuery(selection)}`} download="runs.csv">
            Download CSV
          </a>
        )}
      </p>
      <details class="agent-dates" open={shown.query.from !== '' || shown.query.to !== ''}>
        <summary class="link">Choose dates</summary>
        <form class="filter dates" action={RUNS_REPORT_PATH}>
          {pipeline !== '' && <input type="hidden" name="pipeline" value={pipeline} />}
          <DateFields shown={shown} />
          <button class="button">Show</button>
        </form>
      </details>
    </Frame>
  );
}

/** Returns the query with which a link keeps the selection. */
export function toReportQuery({ shown, pipeline }: ReportSelection, after = ''): string {
  const { period, from, to } = shown.query;
  const given = { period: period + from + to === '' ? 'all' : period, from, to, pipeline, after };
  return new URLSearchParams(Object.entries(given).filter(([, value]) => value !== '')).toString();
}

function Totals({ totals, shown }: { totals: JobTotals; shown: ShownPeriod }): Html {
  const [all, jobs] = [totals.sum(), totals.list()];
  return (
    <>
      <p>
        Cost of {runCountText(all)}: <b>{reportedCostText(all.cost)}</b>
      </p>
      {jobs.length > 1 && (
        <table class="records">
          <Head names={['Job', 'Runs', 'Cost']} />
          <tbody>
            {jobs.map(([pipeline, total]) => (
              <tr>
                <td class="title" data-label="Job">
                  <a href={`${RUNS_REPORT_PATH}?${toReportQuery({ shown, pipeline })}`}>
                    {escapeMisleadingCharacters(pipeline)}
                  </a>
                </td>
                <td data-label="Runs">{runCountText(total)}</td>
                <td data-label="Cost">{reportedCostText(total.cost)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </>
  );
}

function Head({ names }: { names: readonly string[] }): Html {
  return (
    <thead>
      <tr>
        {names.map((name) => (
          <th scope="col">{name}</th>
        ))}
      </tr>
    </thead>
  );
}

function Row({ row, viewer }: { row: RunRow; viewer: Viewer }): Html {
  const { runId, pipeline, title } = row;
  return (
    <tr>
      <td class="title" data-label="Run">
        <a href={runPath(runId)}>
          {escapeMisleadingCharacters(title === undefined ? pipeline : `${pipeline}: ${title}`)}
        </a>
      </td>
      <td data-label="Started">{viewer.clock.formatDateTime(row.startedAt)}</td>
      <td data-label="Status">{capitalizeFirstLetter(rowStatusText(row))}</td>
      <td data-label="Started by">{escapeMisleadingCharacters(row.requester)}</td>
      <td data-label="Approved by">{escapeMisleadingCharacters(row.approvers.join(', '))}</td>
      <td data-label="Actions">{actionCountsText(row.actions)}</td>
      <td data-label="Cost">{reportedCostText(row.cost)}</td>
    </tr>
  );
}
