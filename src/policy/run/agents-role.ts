import { createFault, type Fault } from '../../contract/issues.ts';
import type { AgentStage, Pipeline } from '../../contract/run/pipeline.ts';
import { needsAgentsRole } from '../agent/workflow-turn.ts';
import { listAllStages, toPipelineSegments } from './stage-paths.ts';

export interface AgentsRoleSupport {
  /** Default: the role is supported. */
  readonly mode?: { readonly supportsAgentsRole: boolean };
}

/** Refuses the stages that would wait forever for a worker with the `agents` role. */
export function findUnsupportedStages(pipeline: Pipeline, { mode }: AgentsRoleSupport): Fault[] {
  if (mode?.supportsAgentsRole !== false) return [];
  return listAllStages(pipeline, 1).flatMap(({ path, stage }) =>
    stage.kind === 'agent' && needsAgentsRole(stage)
      ? createFault(toPipelineSegments(path), explainRefusal(stage))
      : [],
  );
}

function explainRefusal({ agent }: AgentStage): string {
  const [cause, remedy] =
    agent.workflow === undefined
      ? ["an agent's program needs", 'Use a workflow agent, run the pipeline on your own machine']
      : ['"preflight", "verify" and "task" need', 'Remove those fields'];
  return `this server can't run the stage, because ${cause} a worker with the agents role, which its embedded Temporal doesn't have. ${remedy}, or move the server to an external Temporal, as docs/operations/deploy.md describes`;
}
