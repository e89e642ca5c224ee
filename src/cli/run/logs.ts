import type { Command } from 'commander';
import type { Reader } from '../../client/reader.ts';
import { readConfig } from '../../config/config.ts';
import { BUILT_IN_AGENT } from '../../contract/agent/model.ts';
import type { TranscriptEntry } from '../../contract/agent/transcript.ts';
import { agentWorkflowId } from '../../contract/ids.ts';
import type { RunView, StageResult } from '../../contract/run/run.ts';
import { escapeControls, quoteIdForShell } from '../../values/plain-text.ts';
import { withReader } from '../access/reader.ts';
import { CommandError } from '../errors.ts';
import { resolveId } from '../ids.ts';
import { printAnswer, printToStderr } from '../output.ts';
import { followLogs } from './follow-logs.ts';
import { formatLog, listLoggingStages, nameStage } from './log-text.ts';
import { formatTranscript, withTranscript, type ReadTranscript } from './transcript.ts';

interface LogsOptions {
  readonly follow?: boolean;
  readonly as?: string;
  readonly json?: boolean;
}

interface StageLog {
  readonly stage: string;
  readonly log: string;
  /** Only for a workflow agent. */
  readonly transcript?: readonly TranscriptEntry[];
  /** Why the transcript may be incomplete. */
  readonly transcriptGap?: string;
}

export function addAgentLogsCommand(program: Command): void {
  program
    .command('logs')
    .description("print an agent's transcript or log")
    .argument('[run]', 'ID of the run, from: mandate runs (default: the latest)')
    .argument('[stage]', 'name of the stage (default: all stages with an agent)')
    .option('-f, --follow', 'keep printing until the run ends')
    .option('--as <person>', 'for a transcript: your name, if you have no token (default: your login name)')
    .option('--json', 'print one JSON document, or with --follow one for each entry')
    .addHelpText(
      'after',
      `
Examples:
  mandate logs --follow
  mandate logs 5062745219882361 publish

A transcript has the model's prompts, replies and calls.
A log has the last 64 KiB of a program's standard error.`,
    )
    .action(async (given: string | undefined, stage: string | undefined, options: LogsOptions) => {
      const { follow = false, as, json = false } = options;
      const runId = given === undefined ? await findLatestRun() : await resolveId(given, 'run');
      await withReader(async (reader) => {
        const run = await reader.show(runId);
        const print = (readTranscript: ReadTranscript): Promise<void> =>
          follow
            ? followLogs({ runId, stage, json, reader, readTranscript })
            : printLogs(run, stage, json, reader, readTranscript);
        // A running one may not have listed its later stages yet.
        const mayHaveTranscript = follow || run.stages.some(({ workflow }) => workflow !== undefined);
        if (mayHaveTranscript) return withTranscript(runId, as, readConfig(process.env), print);
        return print(async () => ({ entries: [] }));
      });
    });
}

async function findLatestRun(): Promise<string> {
  const [latest] = await withReader((reader) => reader.runs({ limit: 1 }), { prefersStore: true });
  if (latest === undefined)
    throw new CommandError('NothingHere', 'There are no runs yet. Start one with: mandate run PIPELINE');
  printToStderr(escapeControls(`The latest run is ${latest.runId} (${latest.pipeline}).`));
  return latest.runId;
}

async function printLogs(
  run: RunView,
  onlyStage: string | undefined,
  json: boolean,
  reader: Reader,
  readTranscript: ReadTranscript,
): Promise<void> {
  const { runId, stages } = run;
  const hints = new Set<string>();
  const logs: StageLog[] = [];
  for (const stage of listLoggingStages(run, onlyStage)) {
    const log = await reader.log(runId, stage);
    const result = stages.find(({ name }) => name === stage);
    if (result?.workflow === undefined) {
      logs.push({ stage, log });
      continue;
    }
    const { entries, gap } = await readTranscript({ stage });
    logs.push({ stage, log, transcript: entries, ...(gap !== undefined && { transcriptGap: gap }) });
    if (gap !== undefined) hints.add(gap);
    if (entries.length === 0 && result.workflow !== BUILT_IN_AGENT) hints.add(explainWorkflowLog(runId, result));
  }

  for (const hint of hints) printToStderr(escapeControls(hint));
  const written = logs.filter(({ log, transcript = [] }) => log !== '' || transcript.length > 0);
  const place = onlyStage === undefined ? `run ${runId}` : `stage ${onlyStage} of run ${runId}`;
  if (json || written.length > 0)
    printAnswer(json, logs, () => written.map((each) => formatStage(each, written.length > 1)).join('\n\n'));
  else if (hints.size === 0)
    printToStderr(
      `No agent has written a log yet in ${escapeControls(place)}. Show all stages with: mandate show ${quoteIdForShell(runId)}`,
    );
}

function explainWorkflowLog(runId: string, { name, workflow }: StageResult): string {
  return `The agent in stage ${name} is the workflow ${workflow}, so its log is in your own worker's output. In Temporal's web UI, its turns are children of the workflow ${agentWorkflowId(runId, name)}.`;
}

function formatStage({ stage, log, transcript = [] }: StageLog, isOneOfMany: boolean): string {
  const parts = [isOneOfMany && nameStage(stage), formatTranscript(transcript), log !== '' && formatLog(log)];
  return parts.filter(Boolean).join('\n');
}
