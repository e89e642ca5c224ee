import type { Command } from 'commander';
import type { PauseView } from '../../contract/pause.ts';
import { describePausedScope, findStopStanding } from '../../display/operations/pause-name.ts';
import { describeStopStanding } from '../../display/operations/stop-standing.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { withReader } from '../access/reader.ts';
import { printAnswer, formatTable } from '../output.ts';
import { toTimeCell } from '../times.ts';

export function addPausedCommand(program: Command): void {
  program
    .command('paused')
    .description('list pauses and how to resume them')
    .option(
      '--json',
      'print one JSON document: [{scope, run?, tool?, agent?, by, reason, since, still?, resume, goesOn}]',
    )
    .addHelpText('after', '\nExample:\n  mandate paused')
    .action(async ({ json = false }: { json?: boolean }) => {
      const pauses = await withReader((reader) => reader.pauses(), { prefersStore: true });
      printAnswer(json, pauses, () => pausesText(pauses));
    });
}

function pausesText(pauses: readonly PauseView[]): string {
  const rows = pauses.map((pause) => [
    describePausedScope(pause),
    pause.by,
    toTimeCell(pause.since),
    pause.reason,
    pause.resume,
  ]);
  const goesOn = [...new Set(pauses.flatMap((pause) => pause.goesOn))].map((each) => `  ${escapeControls(each)}`);
  const stop = findStopStanding(pauses);
  return [
    formatTable(['paused', 'by', 'since', 'reason', 'resume with'], rows, 'Nothing is paused.'),
    ...(stop === undefined ? [] : [describeStopStanding(stop)]),
    ...(goesOn.length === 0 ? [] : [['Not stopped yet:', ...goesOn].join('\n')]),
  ].join('\n\n');
}
