import { isOwnLedgerRun, isOwnWorkflowId, runIdOf } from '../../contract/ids.ts';
import { Line } from '../../contract/text.ts';
import { quoteInvalidValue } from '../../values/plain-text.ts';

const RunId = Line.min(1).max(200);

/** Temporal appends the time to the workflow ID of a scheduled run. */
export const SCHEDULED_AT = /-\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z$/;

const ADVICE = 'Start the run with a different ID.';

/** Returns why a new run cannot have this workflow id, or undefined if it can. */
export function validateRunWorkflowId(workflowId: string): string | undefined {
  const runId = runIdOf(workflowId);
  const quoted = quoteInvalidValue(runId);
  if (!RunId.safeParse(runId).success) return `A run ID must be one line of 1 to 200 characters. ${ADVICE}`;
  // Browsers and HTTP clients remove these parts from a path, even if they are escaped.
  if (runId === '.' || runId === '..') return `The ID ${quoted} cannot be used in a URL. ${ADVICE}`;
  if (isOwnWorkflowId(workflowId)) return `The ID ${quoted} is reserved for Mandate's own workflows. ${ADVICE}`;
  // The report of a run is built from its section, and retention removes the section's content.
  if (isOwnLedgerRun(runId)) return `The ID ${quoted} is reserved for a section of the audit log. ${ADVICE}`;
  return undefined;
}
