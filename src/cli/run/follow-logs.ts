import { setTimeout as sleep } from 'node:timers/promises';
import { MandateError } from '../../client/error.ts';
import type { Reader } from '../../client/reader.ts';
import type { TranscriptEntry } from '../../contract/agent/transcript.ts';
import { escapeControls, toEscapedJson } from '../../values/plain-text.ts';
import { printParts, printToStderr } from '../output.ts';
import { findAddedText, formatLog, listLoggingStages, nameStage } from './log-text.ts';
import { formatTranscript, type ReadTranscript } from './transcript.ts';

const LOOK_EVERY_MS = 1_000;

interface FollowedLogs {
  readonly runId: string;
  /** Default: all stages with an agent. */
  readonly stage: string | undefined;
  readonly json: boolean;
  readonly reader: Pick<Reader, 'show' | 'log'>;
  readonly readTranscript: ReadTranscript;
}

/** Prints a run's transcript and logs as they grow, until the run ends. */
export async function followLogs({ runId, stage, json, reader, readTranscript }: FollowedLogs): Promise<void> {
  const logs = new Map<string, { readonly text: string; readonly isComplete: boolean }>();
  let lastEntry: TranscriptEntry | undefined;
  let lastStage = stage;
  let lastNotice: string | undefined;

  const notify = (notice: string | undefined): void => {
    if (notice !== undefined && notice !== lastNotice) printToStderr(escapeControls(notice));
    lastNotice = notice;
  };

  async function printLog(name: string, isComplete: boolean): Promise<void> {
    const text = await reader.log(runId, name);
    const added = findAddedText(logs.get(name)?.text ?? '', text);
    logs.set(name, { text, isComplete });
    if (added === '') return;
    const heading = name === lastStage ? [] : [nameStage(name)];
    lastStage = name;
    await printLines(
      json ? [toEscapedJson({ type: 'log', stage: name, text: added })] : [...heading, formatLog(added)],
    );
  }

  async function printEntries(): Promise<string | undefined> {
    const { entries, gap } = await readTranscript({ stage, after: lastEntry?.position });
    if (entries.length === 0) return gap;
    await printLines(json ? entries.map((entry) => toEscapedJson(entry)) : [formatTranscript(entries, lastEntry), '']);
    lastEntry = entries.at(-1);
    lastStage = stage;
    return gap;
  }

  /** The status is read first, so that nothing is missing once it says that the run has ended. */
  async function printNews(): Promise<boolean> {
    const run = await reader.show(runId);
    let hasWorkflow = false;
    for (const name of listLoggingStages(run, stage)) {
      const { workflow, endedAt } = run.stages.find((each) => each.name === name) ?? {};
      hasWorkflow ||= workflow !== undefined;
      if (logs.get(name)?.isComplete !== true) await printLog(name, endedAt !== undefined);
    }
    notify(hasWorkflow ? await printEntries() : undefined);
    return run.endedAt !== undefined;
  }

  for (; ; await sleep(LOOK_EVERY_MS)) {
    try {
      if (await printNews()) return;
    } catch (error) {
      if (!(error instanceof MandateError) || (error.type !== 'Unavailable' && error.type !== 'NoWorker')) throw error;
      notify(`${error.message} Retrying ...`);
    }
  }
}

function printLines(lines: readonly string[]): Promise<void> {
  return printParts(lines.map((line) => `${line}\n`));
}
