import { digestOf } from '../../contract/canonical.ts';
import type { Principal } from '../../contract/approval/principal.ts';
import type { NamedPipeline, NamedStart } from '../../contract/run/named-pipeline.ts';
import { isAmong, roleOf, type RoleHolder, type Roles } from '../roles.ts';
import { resolveInputs } from './inputs.ts';
import type { RunRecord } from './record.ts';

export type Starter = RoleHolder & Partial<Pick<Principal, 'kind' | 'disabledAt'>>;

export function mayStart(starter: Starter, { starters = [] }: NamedPipeline, roles: Roles): boolean {
  if (starter.disabledAt) return false;
  // Without a list of operators, an agent would count as one.
  const role = starter.kind === 'agent' ? 'person' : roleOf(starter, roles);
  return role === 'operator' || (role === 'person' && isAmong(starter, starters));
}

/** Compares with the run's own copy of the pipeline, because the file may have changed since. */
export function isSameNamedStart(start: NamedStart, { runId, request }: RunRecord): boolean {
  const { pipeline, inputs = {}, requester } = start;
  if (pipeline !== request.pipeline.name || requester !== request.requester) return false;
  const resolved = resolveInputs(request.pipeline, inputs, { id: runId, requester });
  return resolved.ok && digestOf(resolved.inputs) === digestOf(request.inputs);
}
