import type { NamedPipeline } from '../contract/run/named-pipeline.ts';
import type { RequestState } from './approval/request-state.ts';
import { listLevels } from './approval/rights.ts';
import { isAmong, type Role, type RoleHolder } from './roles.ts';
import { hasNamedPipeline, type RunRecord } from './run/record.ts';

// Who may see a record. Each run and request lists its watchers when it's saved, and the store only returns the rows
// whose watchers a reader's `Visibility` matches. A request belongs to its run, so they're seen together.

/** Someone who may see a run or a request. */
export interface Watcher {
  /** `person/<id>`, or `pipeline/<name>` for whoever owns that pipeline today. */
  readonly who: string;
  /** The group through which a person was asked. They lose sight of the record when they leave it. Otherwise empty. */
  readonly via: string;
}

/** What a person who is neither an operator nor an auditor may see. */
export interface Visibility {
  readonly person: string;
  /** The named pipelines that the person owns. */
  readonly owned: readonly string[];
}

type OwnedPipeline = Pick<NamedPipeline, 'name' | 'owners'>;

/** Returns undefined for operators and auditors, who see everything. */
export function findVisibility(
  person: Pick<RoleHolder, 'id' | 'groups'>,
  role: Role,
  pipelines: readonly OwnedPipeline[],
): Visibility | undefined {
  if (role !== 'person') return undefined;
  const owned = pipelines.filter(({ owners = [] }) => isAmong(person, owners));
  return { person: person.id, owned: owned.map(({ name }) => name) };
}

/** Returns the values of `who` that a person stands for: their own, and then one for each of their pipelines. */
export function listWatcherKeys({ person, owned }: Visibility): string[] {
  return [toPersonWatcher(person).who, ...owned.map((name) => toPipelineWatcher(name).who)];
}

type OwnedRun = Pick<RunRecord, 'request' | 'isNamed' | 'continuesNamed'>;

/** A pipeline that a client has sent belongs to no owners, whatever it calls itself. */
export function ownsRun(visibility: Visibility | undefined, run: OwnedRun | undefined): boolean {
  return run !== undefined && hasNamedPipeline(run) && visibility?.owned.includes(run.request.pipeline.name) === true;
}

/** Returns the watchers of a new run. Those who are asked to decide one of its requests join them later. */
export function listRunWatchers(run: OwnedRun): Watcher[] {
  const { requester, pipeline } = run.request;
  return [toPersonWatcher(requester), ...(hasNamedPipeline(run) ? [toPipelineWatcher(pipeline.name)] : [])];
}

/** Returns who has been asked to decide a request so far. */
export function listAskedWatchers({ question }: RequestState): Watcher[] {
  if (question === undefined) return [];
  const { approval, askedAs } = question;
  const reached = listLevels(approval.terms).slice(0, approval.level + 1);
  return reached.flatMap((people, level) =>
    people.flatMap(({ id, groups }) => {
      const isNamed = askedAs[level]?.some((each) => 'id' in each && each.id === id) === true;
      return isNamed || groups.length === 0 ? toPersonWatcher(id) : groups.map((group) => toPersonWatcher(id, group));
    }),
  );
}

/** Returns the watchers of a request, apart from those of its run. */
export function listRequestWatchers(state: RequestState): Watcher[] {
  const requester = findOwnRequester(state);
  return [...(requester === undefined ? [] : [toPersonWatcher(requester)]), ...listAskedWatchers(state)];
}

/** An agent is the requester of its tool calls, and that of a stage's action already sees the run. */
function findOwnRequester({ question, draft }: RequestState): string | undefined {
  if (draft === undefined) return question?.approval.terms.requester;
  return draft.call === undefined && draft.request.stage === undefined ? draft.request.requester : undefined;
}

function toPersonWatcher(id: string, via = ''): Watcher {
  return { who: `person/${id}`, via };
}

function toPipelineWatcher(name: string): Watcher {
  return { who: `pipeline/${name}`, via: '' };
}
