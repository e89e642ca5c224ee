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
  const positions = new Map<string, number>();
  let wasIncomplete = false;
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

  /** An approver gets a stage's entries with its plan, when later ones of a parallel stage may have been printed. */
  async function printTranscript(names: readonly string[]): Promise<string | undefined> {
    const queries = wasIncomplete
      ? names.map((name) => ({ stage: name, after: positions.get(name) }))
      : [{ stage, after: lastEntry?.position }];
    let lastGap: string | undefined;
    for (const query of queries) {
      const { entries, gap } = await readTranscript(query);
      if (entries.length > 0) await printEntries(entries);
      wasIncomplete ||= gap !== undefined;
      lastGap = gap ?? lastGap;
    }
    return lastGap;
  }

  async function printEntries(entries: readonly TranscriptEntry[]): Promise<void> {
    await printLines(json ? entries.map((entry) => toEscapedJson(entry)) : [formatTranscript(entries, lastEntry), '']);
    for (const entry of entries) positions.set(entry.stage, entry.position);
    lastEntry = entries.at(-1);
    lastStage = stage;
  }

  /** The status is read first, so that nothing is missing once it says that the run has ended. */
  async function printNews(): Promise<boolean> {
    const run = await reader.show(runId);
    const withWorkflow: string[] = [];
    for (const name of listLoggingStages(run, stage)) {
      const { workflow, endedAt } = run.stages.find((each) => each.name === name) ?? {};
      if (workflow !== undefined) withWorkflow.push(name);
      if (logs.get(name)?.isComplete !== true) await printLog(name, endedAt !== undefined);
    }
    notify(withWorkflow.length > 0 ? await printTranscript(withWorkflow) : undefined);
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
