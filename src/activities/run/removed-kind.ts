// A run keeps its copy of a named pipeline, and can wait for weeks. An operator who takes a kind out of that pipeline, or
// the pipeline out of the configuration, expects it to stop happening.
import type { AgentRunInput } from '../../contract/agent/agent.ts';
import type { NamedPipeline } from '../../contract/run/named-pipeline.ts';
import { listAllStages } from '../../policy/run/stage-paths.ts';
import type { Store } from '../../store/open.ts';

export interface NamedPipelineDeps {
  readonly store: Pick<Store, 'accessSettings'>;
  /** Set in a process with the role `worker`. Others may lack the files, and read the copy that a worker has saved. */
  readonly namedPipelines?: readonly NamedPipeline[] | undefined;
}

export interface KindCheck {
  /** Why the action must not run. */
  readonly removal?: string;
  /** Why there's no telling whether it may. */
  readonly unknown?: string;
}

/** Checks whether the named pipeline of an agent's run still has a kind that the agent's stage allows. */
export async function checkNamedKind(
  kind: string,
  spec: Pick<AgentRunInput, 'namedPipeline' | 'stage'> | undefined,
  { namedPipelines, store }: NamedPipelineDeps,
): Promise<KindCheck> {
  const name = spec?.namedPipeline;
  if (name === undefined || !spec?.stage.actions.some((rule) => rule.kind === kind)) return {};
  const listed = namedPipelines ?? (await store.accessSettings.getLimits())?.pipelines ?? [];
  const entry = listed.find((each) => each.name === name);
  if (entry === undefined) return { removal: `The pipeline ${name} was removed after this run started.` };
  if (entry.pipeline === undefined)
    return { unknown: `The pipeline ${name} is disabled. Fix the cause, which is in the worker's log.` };

  const rules = listAllStages(entry.pipeline, 1).flatMap(({ stage }) => (stage.kind === 'agent' ? stage.actions : []));
  if (rules.some((rule) => rule.kind === kind)) return {};
  return { removal: `The kind ${kind} was removed from the pipeline ${name} after this run started.` };
}
