import type { Pipeline, Stage } from '../../contract/run/pipeline.ts';

/**
 * Gives a sandbox to each coding agent whose stage doesn't mention one. A run keeps this in its copy of the pipeline.
 * As a default of the schema, it would also confine stored runs whose clones were set up without one.
 */
export function addDefaultSandboxes(pipeline: Pipeline): Pipeline {
  return { ...pipeline, stages: pipeline.stages.map(addSandbox) };
}

function addSandbox(stage: Stage): Stage {
  switch (stage.kind) {
    case 'agent':
      if (stage.agent.adapter === 'command' || stage.agent.workflow !== undefined) return stage;
      return { ...stage, agent: { ...stage.agent, sandbox: stage.agent.sandbox ?? true } };
    case 'gate':
      return stage;
    case 'parallel':
      return { ...stage, branches: stage.branches.map((branch) => branch.map(addSandbox)) };
    case 'forEach':
      return { ...stage, stages: stage.stages.map(addSandbox) };
    case 'condition':
      // oxlint-disable-next-line unicorn/no-thenable
      return { ...stage, then: stage.then.map(addSandbox), ...(stage.else && { else: stage.else.map(addSandbox) }) };
  }
}
