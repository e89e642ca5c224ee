import type { Command } from 'commander';
import { printAnswer, parseLimitOption, formatTable, printToStderr } from '../output.ts';
import { toTimeCell } from '../times.ts';
import { withVisibleStore } from '../access/store.ts';

const AGENT_CALLS =
  'These are calls that Mandate makes. To see an agent\'s calls, list the sessions\nwith "mandate runs --sessions", and show one with: mandate show ID';

interface CallsOptions {
  readonly subject?: string;
  readonly limit: number;
  readonly json?: boolean;
}

export function addListOutgoingCallsCommand(program: Command): void {
  program
    .command('calls')
    .description('list attempts at notifications, retries and lookups')
    .option('--subject <id>', 'list only attempts for this action or notification (default: all)')
    .option('--limit <count>', 'list at most this many of the latest attempts', parseLimitOption, 100)
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      `\nExamples:\n  mandate calls\n  mandate calls --subject effect_unknown/Q-zCyviofqJKaZ_DDCSiutsH\n\n${AGENT_CALLS}`,
    )
    .action(printAttempts);
}

async function printAttempts({ subject, limit, json = false }: CallsOptions): Promise<void> {
  const listed = await withVisibleStore((store) => store.calls.listLatestChronologically({ subject, limit }));
  printAnswer(json, listed, () =>
    formatTable(
      ['started', 'call', 'subject', 'attempt', 'outcome', 'duration', 'error'],
      listed.map(({ time, name, subject: about, number, outcome, elapsedMs, error }) => [
        toTimeCell(time),
        name,
        about,
        String(number),
        outcome,
        outcome === 'begun' ? '' : `${elapsedMs} ms`,
        error ?? '',
      ]),
      subject === undefined
        ? 'No notifications were sent, actions retried or outcomes looked up in the last 30 days. List the channels for notifications with: mandate routes'
        : `Nothing was sent, retried or looked up for ${subject} in the last 30 days. List all attempts with: mandate calls`,
    ),
  );
  if (!json) printToStderr(AGENT_CALLS);
}
