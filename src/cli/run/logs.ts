import type { Command } from 'commander';
import { agentWorkflowId } from '../../contract/ids.ts';
import type { StageResult } from '../../contract/run/run.ts';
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
      const { logs, shown } = await withReader(async (mandate) => {
        const { stages } = await mandate.show(runId);
        const begun = stages.filter(({ agentId, startedAt }) => agentId !== undefined && startedAt !== undefined);
        const names = stage === undefined ? begun.map(({ name }) => name) : [stage];
        const read = async (name: string): Promise<StageLog> => ({ stage: name, log: await mandate.log(runId, name) });
        return { logs: await Promise.all(names.map(read)), shown: stages.filter(({ name }) => names.includes(name)) };
      });
      const hints = shown.flatMap((each) => explainWorkflowLog(runId, each) ?? []);
      for (const hint of hints) printToStderr(escapeControls(hint));
      const written = logs.filter(({ log }) => log !== '');
      const place = stage === undefined ? `run ${runId}` : `stage ${stage} of run ${runId}`;
      if (json || written.length > 0)
        printAnswer(json, logs, () => written.map((each) => stageLogText(each, written.length > 1)).join('\n\n'));
      else if (hints.length === 0)
        printToStderr(
          `No agent has written a log yet in ${escapeControls(place)}. Show all stages with: mandate show ${quoteIdForShell(runId)}`,
        );
    });
}

function explainWorkflowLog(runId: string, { name, workflow }: StageResult): string | undefined {
  if (workflow === undefined) return undefined;
  return `The agent in stage ${name} is the workflow ${workflow}, so its log is in your own worker's output. In Temporal's web UI, its turns are children of the workflow ${agentWorkflowId(runId, name)}.`;
}

/** Returns the log of a stage. Escapes control characters except tabs. */
function stageLogText({ stage, log }: StageLog, isOneOfMany: boolean): string {
  const lines = log.replace(/\r?\n$/, '').split(/\r?\n/);
  const text = lines.map((line) => line.split('\t').map(escapeControls).join('\t')).join('\n');
  return isOneOfMany ? `==> ${escapeControls(stage)} <==\n${text}` : text;
}
