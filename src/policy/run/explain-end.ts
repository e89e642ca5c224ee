import { redactSecrets } from '../../values/secrets.ts';
import { hasOwnWorkflow, type RunRecord } from './record.ts';

/** Returns why a finished run didn't complete. */
export function explainRunEnd({ status, stopping, stages }: RunRecord): string | undefined {
  if (status === 'completed') return undefined;
  const failed = stages.filter((stage) => stage.status === 'failed' && stage.error !== undefined);
  // The first failure stops the stages beside it, and fails those around it.
  const [first] = failed.filter(hasOwnWorkflow).toSorted((a, b) => (a.endedAt ?? '').localeCompare(b.endedAt ?? ''));
  const reason = stopping?.reason ?? (first ?? failed.at(-1))?.error;
  return reason && redactSecrets(reason);
}
