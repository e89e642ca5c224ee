import { existsSync, mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findRunInTranscript } from '../../adapters/claude/question.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import type { RecordedCall } from '../../../store/agent/agent-sessions.ts';
import { saveLocalRecord } from '../local-calls.ts';
import { tryParseJson } from '../../../values/json.ts';

/** The folder, within that of the hooks, with a file for each question whose answer is not known yet. */
export const QUESTIONS_FOLDER = 'questions';

// Claude Code deletes its transcripts after this time.
const KEPT_MS = 30 * 24 * 3600 * 1_000;

interface OpenQuestion {
  readonly asked: RecordedCall;
  readonly callId: string;
  readonly transcript: string;
  /** The length of the transcript at the time of the question, because some models reuse the ids of calls. */
  readonly start: number;
}

/** Records a question in the terminal, and keeps it until its answer is known. Throws if it cannot be kept. */
export function openQuestion(hookFolder: string, asked: RecordedCall, callId: string, transcript = ''): void {
  settleQuestions(hookFolder);
  const start = statSync(transcript, { throwIfNoEntry: false })?.size ?? 0;
  const question: OpenQuestion = { asked, callId, transcript, start };
  mkdirSync(join(hookFolder, QUESTIONS_FOLDER), { recursive: true, mode: 0o700 });
  writeFileSync(getQuestionPath(hookFolder, asked.sessionId, callId), JSON.stringify(question), { mode: 0o600 });
  saveLocalRecord(hookFolder, asked);
}

/** Records that a call has run, if it was asked about in the terminal. */
export function markRun(hookFolder: string, sessionId: string, callId: string): void {
  const file = getQuestionPath(hookFolder, sessionId, callId);
  const question = readQuestion(file);
  // After a No, this may be the end of a later call with the same id.
  if (question !== undefined) closeQuestion(hookFolder, file, question, findRun(question) ?? true);
}

/** Records the answers that Claude Code's transcripts have by now. */
export function settleQuestions(hookFolder: string): void {
  for (const file of listQuestionFiles(hookFolder)) {
    const question = readQuestion(file);
    const hasRun = question && findRun(question);
    if (question !== undefined && hasRun !== undefined) closeQuestion(hookFolder, file, question, hasRun);
    else if (isOld(file)) rmSync(file, { force: true });
  }
}

export function hasOpenQuestions(hookFolder: string): boolean {
  return listQuestionFiles(hookFolder).length > 0;
}

function findRun({ transcript, start, callId }: OpenQuestion): boolean | undefined {
  return findRunInTranscript(transcript, start, callId);
}

function listQuestionFiles(hookFolder: string): string[] {
  const folder = join(hookFolder, QUESTIONS_FOLDER);
  return existsSync(folder) ? readdirSync(folder).map((name) => join(folder, name)) : [];
}

/** If two processes close a question, the ledger keeps the first answer. */
function closeQuestion(hookFolder: string, file: string, { asked }: OpenQuestion, hasRun: boolean): void {
  saveLocalRecord(hookFolder, { ...asked, time: new Date().toISOString(), hasRun });
  rmSync(file, { force: true });
}

/** The name ends in the id of the call, which the hook's script looks for in each message after a call. */
function getQuestionPath(hookFolder: string, sessionId: string, callId: string): string {
  return join(hookFolder, QUESTIONS_FOLDER, `${sessionId.replaceAll('/', '-')}.${callId}`);
}

function readQuestion(file: string): OpenQuestion | undefined {
  return tryParseJson(readOptionalText(file)) as OpenQuestion | undefined;
}

function isOld(file: string): boolean {
  return (statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0) < Date.now() - KEPT_MS;
}
