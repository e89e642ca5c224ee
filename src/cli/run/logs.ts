import type { Command } from 'commander';
import { escapeControls, quoteIdForShell } from '../../values/plain-text.ts';
import { withReader } from '../access/reader.ts';
import { printAnswer, printToStderr } from '../output.ts';
import { resolveId } from '../ids.ts';

interface StageLog {
  readonly stage: string;
  readonly log: string;
}

export function addAgentLogsCommand(program: Command): void {
  program
    .command('logs')
    .description("print an agent's log")
    .argument('<run>', 'ID of the run, from: mandate runs')
    .argument('[stage]', 'name of the stage (default: all stages with an agent)')
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      `
Examples:
  mandate logs 5062745219882361
  mandate logs 5062745219882361 publish

The log contains the last 64 KiB of the agent's standard error for each stage.`,
    )
    .action(async (given: string, stage: string | undefined, { json = false }: { json?: boolean }) => {
      const runId = await resolveId(given, 'run');
      const logs = await withReader(async (mandate) => {
        const readStageLog = async (name: string): Promise<StageLog> => ({
          stage: name,
          log: await mandate.log(runId, name),
        });
        if (stage !== undefined) return [await readStageLog(stage)];
        const { stages } = await mandate.show(runId);
        const begun = stages.filter(({ agentId, startedAt }) => agentId !== undefined && startedAt !== undefined);
        return Promise.all(begun.map(({ name }) => readStageLog(name)));
      });
      const written = logs.filter(({ log }) => log !== '');
      const place = stage === undefined ? `run ${runId}` : `stage ${stage} of run ${runId}`;
      if (json) printAnswer(json, logs, () => '');
      else if (written.length === 0)
        printToStderr(
          `No agent has written a log yet in ${escapeControls(place)}. Show all stages with: mandate show ${quoteIdForShell(runId)}`,
        );
      else printAnswer(json, logs, () => written.map((each) => stageLogText(each, written.length > 1)).join('\n\n'));
    });
}

/** Returns the log of a stage. Escapes control characters except tabs. */
function stageLogText({ stage, log }: StageLog, isOneOfMany: boolean): string {
  const lines = log.replace(/\r?\n$/, '').split(/\r?\n/);
  const text = lines.map((line) => line.split('\t').map(escapeControls).join('\t')).join('\n');
  return isOneOfMany ? `==> ${escapeControls(stage)} <==\n${text}` : text;
}
