import { isFullyReversible } from '../../contract/dispatch/kinds.ts';
import { createFault, type Fault } from '../../contract/issues.ts';
import { readApproval, type AgentStage, type Pipeline } from '../../contract/run/pipeline.ts';
import type { RunRecord } from './record.ts';
import { listModelUses } from './stage-models.ts';
import { listAllStages, toPipelineSegments } from './stage-paths.ts';

const PROOF =
  'a proof of who starts the run; set MANDATE_TOKEN to your personal token, use createMandate(client, { token }), or sign the input with: mandate prove start';
export const UNPROVEN_MODEL = `Mandate's models need ${PROOF}`;

/**
 * Returns a warning if the run may propose an irreversible action, which would be refused because its requester is not
 * proven. The run goes on, because it may never propose that action.
 */
export function warnOfUnprovenStart({ isRequesterProven, request }: RunRecord): string | undefined {
  if (isRequesterProven) return undefined;
  const actions = listAllStages(request.pipeline, 1).flatMap(({ stage }) =>
    stage.kind === 'agent' ? listUnexcusedKinds(stage) : [],
  );
  const refused = actions.filter((kind) => !isFullyReversible(kind));
  if (refused.length === 0) return undefined;
  const kinds = [...new Set(refused)].join(', ');
  return (
    `Mandate can't verify that ${request.requester} started this run. Its irreversible actions (${kinds}) will be refused. ` +
    'To allow them, start a new run with the input from: mandate prove start WORKFLOW_ID FILE'
  );
}

/** `approval: none` only excuses the steps of an exact plan from their requester's proof. */
function listUnexcusedKinds({ actions, plan }: AgentStage): string[] {
  return actions
    .filter((rule) => plan?.exact !== true || readApproval(rule) !== 'none' || rule.mayFollowRules === true)
    .map(({ kind }) => kind);
}

/** Refuses the reads and models of an unproven start. Nobody approves those, so anyone who reaches Temporal could use them. */
export function findUnprovenAccess(pipeline: Pipeline): Fault[] {
  const ofReads = listAllStages(pipeline, 1).flatMap(({ path, stage }) =>
    stage.kind === 'agent' && stage.reads?.length
      ? createFault([...toPipelineSegments(path), 'reads'], `reads need ${PROOF}`)
      : [],
  );
  // One proof solves both.
  if (ofReads.length > 0) return ofReads;
  return listModelUses(pipeline).map(({ path }) => createFault([...path, 'model'], UNPROVEN_MODEL));
}
