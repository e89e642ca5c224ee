import path from 'node:path';
import { listFaults, summarizeFaults } from '../../contract/issues.ts';
import { NamedStart, type NamedPipeline } from '../../contract/run/named-pipeline.ts';
import type { RunInput } from '../../contract/run/run.ts';
import { createFailure } from '../../failures.ts';
import { toTrustedUnregisteredPerson, type Roles } from '../../policy/roles.ts';
import { mayStart } from '../../policy/run/named-start.ts';
import type { Store } from '../../store/open.ts';
import { findContinuation } from '../../policy/run/continuation.ts';

type Deps = Roles & { readonly store: Pick<Store, 'accessSettings' | 'principals' | 'runs'> };

export async function listStartable(id: string, deps: Deps): Promise<NamedPipeline[]> {
  const { pipelines = [] } = (await deps.store.accessSettings.getLimits()) ?? {};
  if (pipelines.length === 0) return [];
  const starter = (await deps.store.principals.get(id)) ?? toTrustedUnregisteredPerson(id);
  return pipelines.filter((each) => mayStart(starter, each, deps));
}

/** Fails unless the requester may start the pipeline. Doesn't reveal whether it exists. */
export async function requireStartable(given: NamedStart, deps: Deps): Promise<NamedPipeline> {
  const { data, error } = NamedStart.safeParse(given);
  if (error !== undefined) {
    const faults = listFaults(error, given);
    throw createFailure('InvalidInput', summarizeFaults(faults), undefined, [faults]);
  }
  const found = (await listStartable(data.requester, deps)).find(({ name }) => name === data.pipeline);
  if (found !== undefined) return found;
  const advice = 'Check the name, or ask an operator to add you to its starters.';
  throw createFailure('NotAllowed', `${data.requester} can't start a pipeline named ${data.pipeline}. ${advice}`);
}

/** Returns the whole request for a new run. The run keeps this copy of the pipeline. */
export async function expandNamedStart(given: NamedStart, runId: string, deps: Deps): Promise<RunInput> {
  const { name, file, pipeline, maxOpenRuns } = await requireStartable(given, deps);
  // Otherwise a starter could take the ID of a run that someone else will start.
  if (!runId.startsWith(`${name}-`))
    throw createFailure('InvalidInput', `The run ID must start with "${name}-", as in ${name}-4711.`);
  if (pipeline === undefined)
    throw createFailure('Unavailable', `The pipeline ${name} is invalid. Ask an operator to read the server's log.`);
  if ((await deps.store.runs.countOpen(name)) >= maxOpenRuns)
    throw createFailure('Unavailable', `${name} already has ${maxOpenRuns} open runs. Try again once one has ended.`);
  return { pipeline, inputs: given.inputs ?? {}, requester: given.requester, baseDirectory: path.dirname(file) };
}

/** Returns who started the runs that a run of a named pipeline continues. They still can't approve it. */
export async function listEarlierStarters(
  runId: string,
  store: Pick<Store, 'accessSettings' | 'ledger' | 'runs'>,
): Promise<string[]> {
  const of = findContinuation(await store.ledger.listEntries({ run: runId, limit: 1 }))?.of;
  const earlier = of === undefined ? undefined : await store.runs.get(of);
  if (earlier === undefined) return [];
  const { pipelines = [] } = (await store.accessSettings.getLimits()) ?? {};
  if (!pipelines.some(({ name }) => name === earlier.request.pipeline.name)) return [];
  return [earlier.request.requester, ...(await listEarlierStarters(earlier.runId, store))];
}
