import { join } from 'node:path';
import { Option, type Command } from 'commander';
import type { InboxFilters, InboxItem, InboxRow } from '../../client.ts';
import { MandateError } from '../../client/error.ts';
import type { Reader } from '../../client/reader.ts';
import { readConfig } from '../../config/config.ts';
import type { DispatchOutcome } from '../../contract/dispatch/dispatch.ts';
import { Priority } from '../../contract/notification.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { readCodingAgentCall } from '../../policy/approval/agent-call-request.ts';
import { getDueTime } from '../../policy/approval/due-time.ts';
import { isOpen } from '../../policy/approval/request-state.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { findApiCaller } from '../access/api.ts';
import { fetchUnknownValues, withCallNames, withRunNames } from '../displayed-calls.ts';
import { usageError } from '../errors.ts';
import { colors, printAnswer, parseLimitOption, printToStderr } from '../output.ts';
import { withReader } from '../access/reader.ts';
import { findTeamPage } from '../access/team-laptop.ts';
import { requestSessionText } from '../run/sessions.ts';
import { HOOK_FOLDER } from '../../integrations/hook/hook-server.ts';
import { findStartingServerPid } from '../../integrations/hook/start-in-background.ts';
import { currentUser } from '../access/current-user.ts';
import { formatInbox } from './inbox-table.ts';
import { findConfiguredToken } from './owned-token.ts';
import { fetchBriefReads } from './plan-reads.ts';
import { displayWithFacts } from './request-facts.ts';
import { viewRequest } from './request-view.ts';
import { requestViewText } from './review-text.ts';
import { explainSkipping } from './skip.ts';
import {
  formatBlocking,
  formatHeld,
  formatRunUnknowns,
  formatUnknowns,
  isRunUnknown,
  type ListedUnknown,
} from './unknown-text.ts';
import { resolveId } from '../ids.ts';
import { readWidth } from '../text-width.ts';
import { formatMoment } from '../times.ts';
import { fitText } from '../wrap-text.ts';

const MAX_DIFF_ROWS = 2_000;
const DEFAULT_LIMIT = 50;
// Each costs a request. The others name the command that shows them.
const MAX_WITH_VALUES = 20;

interface InboxOptions extends Omit<InboxFilters, 'who' | 'limit'> {
  readonly mine?: boolean;
  readonly for?: string;
  readonly limit: number;
  readonly unknown?: boolean;
  readonly json?: boolean;
}

export function addInboxCommand(program: Command): void {
  program
    .command('inbox')
    .description('list open requests, or show one request')
    .argument('[request]', 'ID of a request (default: list all)')
    .addOption(new Option('--mine', 'list only requests that you can decide').conflicts('for'))
    .option('--for <person>', 'list only requests that this person can decide (default: all)')
    .option('--group <name>', 'list only requests sent to this group (default: all)')
    .option('--run <run>', 'list only requests from this run (default: all)')
    .option('--search <words>', 'list only requests that have all of these words (default: all)')
    .option('--overdue', 'list only open requests that are past their deadline')
    .addOption(
      new Option('--priority <priority>', 'list only requests with this priority (default: all)').choices(
        Priority.options,
      ),
    )
    .option('--limit <count>', 'list at most this many requests, most urgent first', parseLimitOption, DEFAULT_LIMIT)
    .option('--unknown', 'list actions with an unknown outcome instead of requests')
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      '\nExamples:\n  mandate inbox\n  mandate inbox --mine --priority P0\n  mandate inbox 3Vw9hX2b\n  mandate inbox --unknown',
    )
    .action(async (requestId: string | undefined, options: InboxOptions) => {
      const { mine = false, for: whom, limit, unknown = false, json = false, ...filters } = options;
      if (requestId !== undefined) return printRequest(await resolveId(requestId, 'request'), json);
      if (unknown) return printUnknownOutcomes(json);
      return printInbox(
        { ...filters, ...omitUndefined({ who: mine ? await resolveCurrentPerson() : whom }) },
        limit,
        json,
      );
    });
}

/** Returns the owner of MANDATE_TOKEN according to the database, or the login name without a token. */
export async function resolveCurrentPerson(): Promise<string> {
  const config = readConfig(process.env);
  if (config.token === undefined) return currentUser(undefined);
  const callApi = await findApiCaller(config);
  if (callApi !== undefined) return (await callApi('me', {})).id;
  const { id, known } = await findConfiguredToken(config);
  if (known !== undefined) return known.owner;
  throw usageError(`The token ${id} in MANDATE_TOKEN is not in this database. Use --for PERSON instead of --mine.`, {
    field: 'mine',
    hint: 'To use --mine, set MANDATE_DATA or DATABASE_URL to the database that has the token.',
  });
}

async function printRequest(requestId: string, json: boolean): Promise<void> {
  const { item, text } = await withReader(async (reader) => {
    const found = await reader.request(requestId);
    return { item: found, text: json ? '' : await readRequestText(reader, found) };
  });
  printAnswer(json, item, () => text);
}

/** Formats a request with its evidence, its diff, and the other calls of its session. */
export async function readRequestText(reader: Reader, item: InboxItem): Promise<string> {
  const { requestId } = item;
  const sessionId = readCodingAgentCall(item)?.session;
  const session = sessionId && (await reader.agentSession(sessionId).catch(ignoreUnknownSession));
  // A pipe gets the whole diff.
  const maxRows = process.stdout.isTTY ? MAX_DIFF_ROWS : Infinity;
  const more = `Read all of it with: mandate inbox ${escapeControls(requestId)} | less`;
  const config = readConfig(process.env);
  const view = { ...(await viewRequest(item, config)), ...(await displayWithFacts(reader, item, config, sessionId)) };
  const { display } = view;
  const parts = [
    requestViewText(
      { ...view, reads: await fetchBriefReads(item, config) },
      { colors, maxRows, more, width: readWidth() },
    ),
    Boolean(display?.plan?.steps.length) && isOpen(item) && fitText('', explainSkipping(item)),
    process.stdout.isTTY && (await describeAgentWait(reader, item)),
    session && requestSessionText(display?.sessionCalls ?? session.calls, requestId),
  ];
  return parts.filter(Boolean).join('\n\n');
}

async function describeAgentWait(reader: Reader, item: InboxItem): Promise<string> {
  // Requests for which an agent waits come first.
  const rows = isOpen(item) ? await reader.inbox({ limit: DEFAULT_LIMIT }) : [];
  const row = rows.find(({ requestId }) => requestId === item.requestId);
  return row?.waitsUntil === undefined ? '' : fitText('', `The agent waits until ${formatMoment(getDueTime(row))}.`);
}

/** Any program can ask about a call, and name a session that does not exist. */
function ignoreUnknownSession(error: unknown): undefined {
  if (error instanceof MandateError && error.type === 'UnknownSession') return undefined;
  throw error;
}

async function printInbox(filters: InboxFilters, limit: number, json: boolean): Promise<void> {
  const list = async (mandate: Reader, own = {}): Promise<InboxRow[]> => {
    const stored = await mandate.inbox({ ...filters, ...own, limit: limit + 1 });
    return json ? stored : withRunNames(mandate, await withCallNames(mandate, stored));
  };
  const isWhole = !json && Object.keys(filters).every((name) => name === 'who');
  const [exact, unknowns] = await withReader((mandate) =>
    Promise.all([list(mandate), isWhole ? listNamedUnknowns(mandate) : []]),
  );
  // Requests can name a run that only their program knows, so the exact name comes first.
  const run = exact.length === 0 && filters.run !== undefined ? await resolveId(filters.run, 'run') : filters.run;
  const found = run === filters.run ? exact : await withReader((mandate) => list(mandate, { run }));
  const rows = found.slice(0, limit);
  printAnswer(json, rows, () => {
    const table = rows.length === 0 ? '' : formatInbox(rows, readWidth());
    const parts = [table, formatBlocking(unknowns), formatRunUnknowns(unknowns), formatHeld(unknowns)];
    return parts.filter((text) => text !== '').join('\n\n') || explainEmptyInbox(filters);
  });
  const teamPage = findTeamPage(readConfig(process.env));
  if (teamPage !== undefined) printToStderr(`Your coding agents' requests are in your team's web UI: ${teamPage}`);
  if (found.length > limit) {
    printToStderr(
      `Showing the ${limit} most urgent requests. Use --limit for more, or filter with --mine, --group, --run, --priority or --search.`,
    );
  }
}

function explainEmptyInbox(filters: InboxFilters): string {
  if (findStartingServerPid(join(readConfig(process.env).dataFolder, HOOK_FOLDER)) !== undefined)
    return 'Mandate is starting, so new requests are not listed yet. Run the command again in a few seconds.';
  return Object.keys(filters).length === 0
    ? 'No open requests.'
    : 'No open requests match these options. List all open requests with: mandate inbox';
}

async function printUnknownOutcomes(json: boolean): Promise<void> {
  const drafts = await withReader((mandate) => (json ? mandate.unknowns() : listUnknownsWithValues(mandate)));
  printAnswer(json, drafts, () => formatUnknowns(drafts));
  // A run's action says this itself.
  if (!json && !drafts.every(isRunUnknown)) {
    printToStderr('Before you record an outcome, check the system that the action was sent to.');
  }
}

async function listUnknownsWithValues(reader: Reader): Promise<ListedUnknown[]> {
  const listed: ListedUnknown[] = [];
  for (const action of await listNamedUnknowns(reader)) {
    const values = listed.length < MAX_WITH_VALUES ? await fetchUnknownValues(reader, action) : undefined;
    listed.push({ ...action, values });
  }
  return listed;
}

async function listNamedUnknowns(reader: Reader): Promise<DispatchOutcome[]> {
  return withCallNames(reader, await reader.unknowns());
}
