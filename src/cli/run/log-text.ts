import type { RunView } from '../../contract/run/run.ts';
import { escapeControls } from '../../values/plain-text.ts';

export function listLoggingStages({ stages }: RunView, onlyStage: string | undefined): string[] {
  if (onlyStage !== undefined) return [onlyStage];
  return stages
    .filter(({ agentId, startedAt }) => agentId !== undefined && startedAt !== undefined)
    .map(({ name }) => name);
}

export function nameStage(stage: string): string {
  return `==> ${escapeControls(stage)} <==`;
}

/** Escapes control characters except tabs. */
export function formatLog(log: string): string {
  const lines = log.replace(/\r?\n$/, '').split(/\r?\n/);
  return lines.map((line) => line.split('\t').map(escapeControls).join('\t')).join('\n');
}

/** Returns what a log has gained. A full one also loses its start, so this looks for the longest overlap. */
export function findAddedText(before: string, now: string): string {
  if (now === '') return '';
  const opening = now.slice(0, 1);
  for (let start = before.indexOf(opening); start >= 0; start = before.indexOf(opening, start + 1))
    if (now.startsWith(before.slice(start))) return now.slice(before.length - start);
  return now;
}
