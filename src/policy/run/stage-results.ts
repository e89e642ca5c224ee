import { RESULT_OUTPUT } from '../../contract/agent/workflow-turn.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import type { AgentResult } from '../../contract/run/run.ts';
import { asText } from '../../values/own-value.ts';
import { quoteIdForShell } from '../../values/plain-text.ts';

/** Returns the checksum of each stage's result, by the stage's name. */
export function mapResultChecksums(entries: readonly LedgerEntry[]): Map<string, string> {
  const checksums = new Map<string, string>();
  for (const { type, body } of entries) {
    const stage = asText(body['stage']) ?? '';
    // The result of work that was sent back doesn't count, even if the next round has none.
    if (type === 'agent.recovering' || (type === 'agent.event' && body['event'] === 'round')) checksums.delete(stage);
    if (type !== 'output.recorded' || body['name'] !== RESULT_OUTPUT || body['phase'] !== 'EXECUTE') continue;
    const isFile = body['digest'] !== undefined;
    if (isFile) checksums.delete(stage);
    else checksums.set(stage, asText(body['checksum']) ?? '');
  }
  return checksums;
}

export const ERASED_RESULT: AgentResult = {
  resultOmitted: { code: 'erased', text: 'The result was removed by retention.' },
};

export const DAMAGED_RESULT: AgentResult = {
  resultOmitted: { code: 'damaged', text: 'The result was changed or deleted in the database.' },
};

export function omitLargeResult(runId: string, stage: string): AgentResult {
  const command = `mandate report ${quoteIdForShell(runId)} --result ${quoteIdForShell(stage)}`;
  return {
    resultOmitted: { code: 'too_large', text: `The result doesn't fit in the report. Print it with: ${command}` },
  };
}
