import { isFullyReversible } from '../../contract/dispatch/kinds.ts';
import { readApproval } from '../../contract/run/pipeline.ts';
import type { RunRecord } from './record.ts';
import { listAllStages } from './stage-paths.ts';

/**
 * Returns a warning if the run may propose an irreversible action, which would be refused because its requester is not
 * proven. The run goes on, because it may never propose that action.
 */
export function warnOfUnprovenStart({ isRequesterProven, request }: RunRecord): string | undefined {
  if (isRequesterProven) return undefined;
  const actions = listAllStages(request.pipeline, 1).flatMap(({ stage }) =>
    stage.kind === 'agent' ? stage.actions : [],
  );
  const needingApproval = actions.filter((rule) => readApproval(rule) !== 'none' || rule.mayFollowRules === true);
  const refused = needingApproval.filter(({ kind }) => !isFullyReversible(kind));
  if (refused.length === 0) return undefined;
  const kinds = [...new Set(refused.map(({ kind }) => kind))].join(', ');
  return (
    `Mandate can't verify that ${request.requester} started this run. Its irreversible actions (${kinds}) will be refused, unless a standing approval covers them. ` +
    'To allow them, start a new run with the input from: mandate prove start WORKFLOW_ID FILE'
  );
}
