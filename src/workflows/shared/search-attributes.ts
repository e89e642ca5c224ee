import { defineSearchAttributeKey, type SearchAttributePair } from '@temporalio/common';
import { upsertMemo, upsertSearchAttributes } from '@temporalio/workflow';
import type { ApprovalRequestInput } from '../../contract/approval/request.ts';
import type { RunReport } from '../../contract/run/run.ts';
import { countJsonBytes } from '../../values/json-bytes.ts';
import { hasPatch } from './patches.ts';

/**
 * Search attributes for Temporal's web interface, registered by `mandate migrate` and the embedded server. They contain
 * only ids, because Temporal does not encrypt them.
 */
export const MandateAgent = defineSearchAttributeKey('MandateAgent', 'KEYWORD');
export const MandateRun = defineSearchAttributeKey('MandateRun', 'KEYWORD');
const MandateApprovers = defineSearchAttributeKey('MandateApprovers', 'KEYWORD_LIST');
const MandatePriority = defineSearchAttributeKey('MandatePriority', 'KEYWORD');
const MandateStatus = defineSearchAttributeKey('MandateStatus', 'KEYWORD');

// Temporal's default for limit.searchAttributesSizeOfValue, in bytes of JSON. Beyond it, the server ends the workflow.
const MAX_SEARCH_ATTRIBUTE = 2_048;

export function createAgentAttributes(run: string, agent: string): SearchAttributePair[] {
  return [
    { key: MandateRun, value: run },
    { key: MandateAgent, value: agent },
  ];
}

/** Returns the search attributes of a request, with as many approvers as fit. */
export function createSearchAttributes({
  run,
  priority = 'P1',
  approvers,
}: Pick<ApprovalRequestInput, 'run' | 'priority' | 'approvers'>): SearchAttributePair[] {
  const asked: string[] = [];
  for (const each of approvers) {
    const name = 'group' in each ? `group:${each.group}` : each.id;
    if (countJsonBytes([...asked, name]) > MAX_SEARCH_ATTRIBUTE) break;
    asked.push(name);
  }
  return [
    { key: MandateApprovers, value: asked },
    { key: MandatePriority, value: priority },
    ...(run === undefined ? [] : [{ key: MandateRun, value: run }]),
  ];
}

/**
 * Shows the outcome of a run, and returns its report. Temporal itself lists each run with a report as Completed.
 * Activities of earlier releases did not say whether the namespace has the attribute.
 */
export function showOutcome(report: RunReport, hasStatusAttribute: boolean | undefined): RunReport {
  if (hasStatusAttribute === undefined || !hasPatch('showsOutcome')) return report;
  upsertMemo({ status: report.status });
  if (hasStatusAttribute) upsertSearchAttributes([{ key: MandateStatus, value: report.status }]);
  return report;
}
