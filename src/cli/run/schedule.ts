import { Option, type Command } from 'commander';
import type { Schedule, Schedules, ScheduleView, WhenBusy } from '../../client.ts';
import { isNoServerConfigured, readConfig } from '../../config/config.ts';
import { escapeControls, quoteIdForShell } from '../../values/plain-text.ts';
import { usageError } from '../errors.ts';
import { printAnswer, printToStderr, formatTable, formatFields } from '../output.ts';
import { withMandate, withPermanentServer, type ConnectedClient } from '../access/connect.ts';
import { formatMoment } from '../times.ts';
import { resolveRequester } from '../access/requester.ts';
import { createAsOption, currentUser, getTokenRejectingAsConflict } from '../access/current-user.ts';
import { readConfigForOrder } from '../access/stop-config.ts';
import { hasAccessToWorkersStore, withStore } from '../access/store.ts';
import { getPipelineName, type NamedStart } from '../../contract/run/named-pipeline.ts';
import { findListedFileStart, findNamedStart } from './named-request.ts';
import { createRunRequestFromFile } from './run-request.ts';
import { createRepeatableOption } from '../repeatable-option.ts';

interface SetOptions {
  readonly cron: string;
  readonly name?: string;
  readonly timeZone?: string;
  readonly whenBusy: WhenBusy;
  readonly input: readonly string[];
  readonly as?: string;
  readonly json?: boolean;
}

interface Acting {
  readonly as?: string;
}

interface Shown {
  readonly json?: boolean;
}

export function addScheduleCommands(program: Command): void {
  const schedule = program.command('schedule').description('run pipelines on a schedule');
  schedule
    .command('set', { isDefault: true })
    .description('create or change a schedule')
    .argument(
      '<pipeline>',
      "name of a pipeline on the server, or a file; a file that the server doesn't list is copied into the schedule",
    )
    .requiredOption(
      '--cron <times>',
      'run the pipeline at these times, as in crontab(5): "0 2 * * *" is every day at 2:00',
    )
    .option('--time-zone <zone>', "interpret the times in this time zone (default: this machine's time zone)")
    .option('--name <name>', 'give the schedule this name (default: name of the pipeline)')
    .addOption(
      new Option(
        '--when-busy <what>',
        'choose what to do if the previous run has not finished: skip the new run, cancel and replace the previous run, or run both',
      )
        .choices(['skip', 'replace', 'beside'])
        .default('skip'),
    )
    .addOption(createRepeatableOption('-i, --input <name=value>', 'set an input of the pipeline'))
    .option('--as <user>', 'start the runs as this user if MANDATE_TOKEN is not set (default: your login name)')
    .option('--json', 'print one JSON document: the schedule')
    .addHelpText('after', EXAMPLES)
    .allowExcessArguments()
    .action(setSchedule);
  schedule
    .command('list')
    .description('list schedules')
    .option('--json', 'print one JSON document: [{name, cron, timeZone, paused?, nextAt?, lastRun?}]')
    .addHelpText('after', '\nExample:\n  mandate schedule list')
    .action(printSchedules);
  schedule
    .command('show <name>')
    .description('show a schedule and its unfinished runs')
    .option(
      '--json',
      'print one JSON document: {name, cron, timeZone, paused?, nextAt?, lastRun?, pipeline, whenBusy, nextRuns, running, skipped}',
    )
    .addHelpText('after', '\nExample:\n  mandate schedule show maintenance')
    .action(printSchedule);
  schedule
    .command('pause <name>')
    .description('pause a schedule; runs in progress continue')
    .option('--reason <text>', 'show this reason in the list of schedules', 'no reason given')
    .addOption(createAsOption())
    .addHelpText('after', '\nExample:\n  mandate schedule pause maintenance --reason "release week"')
    .action((name: string, { reason, as }: Acting & { reason: string }) =>
      // The API adds the name of the caller.
      changeSchedule('pause', name, as, (schedules, by) => schedules.pause(name, by ? `${by}: ${reason}` : reason)),
    );
  schedule
    .command('resume <name>')
    .description('resume a schedule')
    .addOption(createAsOption())
    .addHelpText('after', '\nExample:\n  mandate schedule resume maintenance')
    .action((name: string, { as }: Acting) =>
      changeSchedule('resume', name, as, (schedules) => schedules.resume(name)),
    );
  schedule
    .command('delete <name>')
    .description('delete a schedule; runs in progress continue')
    .addOption(createAsOption())
    .addHelpText('after', '\nExample:\n  mandate schedule delete maintenance')
    .action((name: string, { as }: Acting) =>
      changeSchedule('delete', name, as, (schedules) => schedules.delete(name)),
    );
}

async function changeSchedule(
  command: string,
  name: string,
  as: string | undefined,
  change: (schedules: Schedules, by: string | undefined) => Promise<void>,
): Promise<void> {
  const config = await readConfigForOrder(command);
  getTokenRejectingAsConflict(as, config);
  return withMandate(
    async ({ schedules }, environment) =>
      change(schedules, await requireScheduleOperator(command, name, as, environment, config)),
    undefined,
    config,
  );
}

/** Returns the operator who changes a schedule, or undefined over the API, which checks its caller itself. */
async function requireScheduleOperator(
  command: string,
  name: string,
  as: string | undefined,
  environment: ConnectedClient['environment'],
  config = readConfig(process.env),
): Promise<string | undefined> {
  if (environment.source === 'api') return undefined;
  const hasToken = config.token !== undefined;
  if (hasAccessToWorkersStore(config)) {
    const { requireOperator } = await import('../access/operator.ts');
    return withStore(
      (store) => requireOperator(hasToken ? undefined : as, `schedule ${command}`, store, config),
      config,
    );
  }
  const by = currentUser(as);
  // The library has a worker check a token.
  if (!hasToken) {
    const { precheckInput } = await import('../../client/read-from-worker.ts');
    await precheckInput(environment.client, 'checkSchedule', { name, by });
  }
  return by;
}

const EXAMPLES = `
Examples:
  mandate schedule maintenance.yaml --cron "0 2 * * *"
  mandate schedule report.yaml --cron "0 8 * * MON" --time-zone Europe/Berlin --when-busy replace
  mandate schedule list

A run that is waiting for approval has not finished. By default, the new run is\nskipped, so approvers don't receive the same request twice.`;

async function setSchedule(pipelineFile: string, options: SetOptions, { args }: Command): Promise<void> {
  const { cron, whenBusy, json = false } = options;
  if (args.length > 1) throw createUnquotedError(cron, args);
  // An interval is the same in every zone.
  const timeZone = options.timeZone ?? (cron.startsWith('@every ') ? 'UTC' : requireLocalZone());
  const requester = await resolveRequester(options.as);
  const named = await findScheduledName(pipelineFile, options, requester);
  const { request, explain } =
    named === undefined
      ? await createRunRequestFromFile({
          file: pipelineFile,
          inputs: options.input,
          requester,
          runId: 'scheduled',
          sharesFiles: isNoServerConfigured(process.env),
        })
      : { request: named, explain: (error: unknown) => error };
  await withPermanentServer(readConfig(process.env), async ({ mandate, environment }) => {
    const { name = getPipelineName(request) } = options;
    await requireScheduleOperator('set', name, options.as, environment);
    const terms = { name, cron, timeZone, whenBusy };
    const made = await mandate.schedules.set(request, terms).catch((error: unknown) => {
      throw explain(error);
    });
    printAnswer(json, made, () => scheduleText(made));
    if (named === undefined && !json)
      printToStderr('The schedule has its own copy of the file. After you change the file, set the schedule again.');
  });
}

/** A schedule by name follows later changes, so a file that the server lists is scheduled by its name too. */
async function findScheduledName(
  given: string,
  { input, name }: SetOptions,
  requester: string,
): Promise<NamedStart | undefined> {
  const named = await findNamedStart(given, input, requester);
  if (named !== undefined) return named;
  const listed = await findListedFileStart(given, input, requester);
  // The IDs of a named pipeline's runs start with its name.
  const isNameFitting = name === undefined || `${name}-`.startsWith(`${listed?.pipeline}-`);
  return isNameFitting ? listed : undefined;
}

function createUnquotedError(cron: string, args: readonly string[]): Error {
  if (/^(?:@every|[\d*,/-]+)$/.test(cron)) {
    return usageError(`--cron got only "${cron}", because the quotes around its times are missing.`, {
      field: 'cron',
      hint: 'Put the times in quotes, as in: --cron "0 2 * * *"',
    });
  }
  return usageError(`A schedule has one pipeline, but ${args.length} were given: ${args.join(', ')}.`, {
    hint: 'Show all arguments and options with: mandate schedule set --help',
  });
}

/** Returns the name of this machine's time zone. A rule such as TZ=CEST-2 has none. */
function requireLocalZone(): string {
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone as string | undefined;
  if (zone !== undefined && zone !== 'Etc/Unknown') return zone;
  const given = process.env['TZ'] ?? '';
  if (['', 'UTC0', 'GMT0'].includes(given) && new Date().getTimezoneOffset() === 0) return 'UTC';
  throw usageError(`The time zone of this machine${given && ` (TZ=${given})`} has no name such as Europe/Berlin.`, {
    field: 'timeZone',
    hint: 'Set a time zone, for example: --time-zone Europe/Berlin',
  });
}

async function printSchedules({ json = false }: Shown): Promise<void> {
  const schedules = await withMandate((mandate) => mandate.schedules.list());
  const rows = schedules.map((schedule) => {
    const { name, cron, timeZone, lastRun = '' } = schedule;
    return [name, cron, timeZone, nextRunText(schedule), lastRun];
  });
  printAnswer(json, schedules, () =>
    formatTable(
      ['name', 'cron', 'time zone', 'next', 'last run'],
      rows,
      'No schedules. Create one with: mandate schedule PIPELINE --cron TIMES',
    ),
  );
}

async function printSchedule(name: string, { json = false }: Shown): Promise<void> {
  const schedule = await withMandate((mandate) => mandate.schedules.show(name));
  printAnswer(json, schedule, () => scheduleText(schedule));
}

function scheduleText(schedule: ScheduleView): string {
  const { name, pipeline, cron, timeZone, nextRuns, paused, whenBusy, running, skipped, lastRun } = schedule;
  return formatFields([
    ['schedule', escapeControls(name)],
    ['pipeline', escapeControls(pipeline)],
    ['cron', `${escapeControls(cron)}, ${escapeControls(timeZone)}`],
    ...nextRuns.slice(0, 3).map((time) => ['next', formatTimeInZone(timeZone, time)] as const),
    ['paused by', paused && escapeControls(paused)],
    ['when busy', whenBusy],
    ['last run', lastRun && escapeControls(lastRun)],
    ...running.map(
      (run) => ['unfinished', `${escapeControls(run)}; see: mandate show ${quoteIdForShell(run)}`] as const,
    ),
    [
      'skipped',
      skipped === 0 ? undefined : `${skipped} scheduled runs did not start, because the previous run had not ended`,
    ],
  ]);
}

/** Formats a time in the time zone of the schedule. */
function formatTimeInZone(timeZone: string, iso: string): string {
  return new Date(iso).toLocaleString(undefined, {
    timeZone,
    weekday: 'short',
    year: 'numeric',
    month: 'short',
    day: 'numeric',
    hour: 'numeric',
    minute: '2-digit',
    timeZoneName: 'short',
  });
}

function nextRunText({ paused, nextAt }: Schedule): string {
  if (paused !== undefined) return `paused by ${escapeControls(paused)}`;
  return nextAt === undefined ? 'never' : formatMoment(nextAt);
}
