import { Option } from 'commander';
import type { Command } from 'commander';
import type { RunView, RunReport } from '../../client.ts';
import { formatTwoColumns, escapeControls } from '../../policy/plain-text.ts';
import { totalCostText } from '../../policy/review/phrases.ts';
import { printAnswer, parseLimitOption, formatTable } from '../output.ts';
import { withReader } from '../access/reader.ts';
import { activityText } from './activity-text.ts';
import { sessionsTable, sessionText } from './sessions.ts';
import { formatDuration, formatLocalTime, formatAge } from '../times.ts';
import { reportMarkdown, reportText } from './report-text.ts';
import { usageError } from '../errors.ts';

interface RunsOptions {
  readonly limit: number;
  readonly sessions?: boolean;
  readonly json?: boolean;
}

export function addRunsCommand(program: Command): void {
  program
    .command('runs')
    .description('list runs and sessions of agents, newest first')
    .option('--limit <count>', 'list at most this number of runs, and of sessions', parseLimitOption, 20)
    .option('--sessions', 'only list sessions of agents')
    .option('--json', 'print one JSON document: the runs, or the sessions with --sessions')
    .addHelpText('after', '\nExamples:\n  mandate runs --limit 50\n  mandate runs --sessions --json')
    .action(async ({ limit, sessions: onlySessions = false, json = false }: RunsOptions) => {
      if (onlySessions) {
        const sessions = await withReader((mandate) => mandate.agentSessions({ limit }));
        return printAnswer(json, sessions, () => sessionsTable(sessions));
      }
      const { runs, sessions } = await withReader(async (mandate) => ({
        runs: await mandate.runs({ limit }),
        // Programs that read the JSON expect only runs.
        sessions: json ? [] : await mandate.agentSessions({ limit }),
      }));
      const rows = runs.map(({ runId, pipeline, status, phase = '', startedAt, endedAt }) => [
        runId,
        pipeline,
        status,
        phase,
        formatLocalTime(startedAt),
        formatDuration((endedAt === undefined ? Date.now() : Date.parse(endedAt)) - Date.parse(startedAt)),
      ]);
      printAnswer(json, runs, () => {
        const runsTable = formatTable(
          ['run', 'pipeline', 'status', 'phase', 'started', 'duration'],
          rows,
          'No runs. Start one with: mandate run PIPELINE',
        );
        return sessions.length === 0 ? runsTable : `${runsTable}\n\n${sessionsTable(sessions)}`;
      });
    });
}

export function addShowCommand(program: Command): void {
  program
    .command('show')
    .description('show a run, or a session of an agent')
    .argument('<run>', 'id of the run or session, from: mandate runs')
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      '\nExamples:\n  mandate show 5062745219882361\n  mandate show claude/3f2a1b9c-7d4e-4c11-9a55-0c2d8e6f7a10',
    )
    .action(async (runId: string, { json = false }: { json?: boolean }) => {
      const shown = await withReader(async (mandate) => {
        if (!runId.includes('/')) return mandate.show(runId);
        // Programs can give a run an id that looks like that of a session.
        return mandate
          .agentSession(runId)
          .catch((error: unknown) => mandate.show(runId).catch(() => Promise.reject(error)));
      });
      printAnswer(json, shown, () => ('sessionId' in shown ? sessionText(shown) : runText(shown)));
    });
}

function runText(run: RunView): string {
  const { runId, pipeline, status, phase, pause, overdue, startedAt, endedAt, stages, effects } = run;
  const summary = formatTwoColumns([
    ['run', escapeControls(runId)],
    ['pipeline', escapeControls(pipeline)],
    ['status', phase === undefined ? status : `${status} (${phase})`],
    [
      'paused',
      pause && `by ${escapeControls(pause.by)} since ${formatLocalTime(pause.since)}: ${escapeControls(pause.reason)}`,
    ],
    [
      'overdue',
      overdue &&
        `the run is paused until request ${escapeControls(overdue)} is decided with: mandate approve ${escapeControls(overdue)}`,
    ],
    ['started', `${formatLocalTime(startedAt)} (${formatAge(startedAt)} ago)`],
    ['ended', endedAt === undefined ? undefined : formatLocalTime(endedAt)],
    ...run.waitingForRequests.map((id) => ['waits for', `mandate approve ${escapeControls(id)}`] as const),
    ...stages.map((stage) => {
      const activity = stage.status === 'running' ? run.activity?.[stage.name] : undefined;
      const text = activity && `${stage.name}: ${activityText({ ...stage, activity })}`;
      return ['working', text && escapeControls(text)] as const;
    }),
    ['cost', totalCostText(Object.values(run.activity ?? {}))],
    ...Object.entries(run.undelivered ?? {}).map(
      ([id, text]) => ['not notified', `${escapeControls(id)}: ${escapeControls(text)}`] as const,
    ),
    ...effects.map(
      (effect) => ['action', `${escapeControls(effect.kind)} ${effect.status}, ${effect.draftId}`] as const,
    ),
  ]);
  const rows = stages.map(({ name, kind, status: stageStatus, note = '', error = note }) => [
    name,
    kind,
    stageStatus,
    error,
  ]);
  return `${summary}\n\n${formatTable(['stage', 'kind', 'status', 'error'], rows, 'no stages')}`;
}

const FORMATS = {
  text: reportText,
  markdown: reportMarkdown,
  json: (report: RunReport) => JSON.stringify(report),
} as const;

interface ReportOptions {
  readonly format: keyof typeof FORMATS | 'csv';
  readonly since?: string;
  readonly until?: string;
  readonly json?: boolean;
}

export function addReportCommand(program: Command): void {
  program
    .command('report')
    .description('print the report of a run or of a period')
    .argument('[run]', 'id of the run, from: mandate runs')
    .option(
      '--since <time>',
      'report the decisions since this time, such as 30d or 2026-01-01, and all that is open (required without a run)',
    )
    .option('--until <time>', 'end the period before this time (default: now)')
    .addOption(
      new Option('--format <format>', 'output format; markdown is for a run, csv for a period')
        .choices([...Object.keys(FORMATS), 'csv'])
        .default('text'),
    )
    .option('--json', 'print JSON, like --format json')
    .addHelpText(
      'after',
      '\nExamples:\n  mandate report 5062745219882361 --format markdown > report.md\n  mandate report --since 30d --format csv > decisions.csv',
    )
    .action(printReport);
}

async function printReport(runId: string | undefined, options: ReportOptions): Promise<void> {
  const { since, until, format, json = format === 'json' } = options;
  if (runId === undefined && since !== undefined && format !== 'markdown')
    return (await import('../operations/period-report.ts')).printPeriodReport({ since, until, format, json });
  if (runId === undefined || (since ?? until) !== undefined || format === 'csv') {
    throw usageError(
      'Name either a run (as text, markdown or json), or a period with --since (as text, csv or json).',
      {
        hint: 'For example: mandate report RUN, or: mandate report --since 30d',
      },
    );
  }
  const report = await withReader((mandate) => mandate.report(runId));
  printAnswer(json, report, () => FORMATS[format](report));
}
