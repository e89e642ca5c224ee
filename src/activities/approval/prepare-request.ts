import { isMarkedExact } from '../../contract/agent/exact-plan.ts';
import type { ApprovalRequest, PreparedRequest } from '../../contract/approval/request.ts';
import { MAX_APPROVERS, type Approver, type ApproverList } from '../../contract/approval/terms.ts';
import { findClosestName } from '../../values/closest-name.ts';
import { createFault, type Fault } from '../../contract/issues.ts';
import type { PossibleApproval } from '../../policy/run/approvals.ts';
import { validateApprovalRequest } from '../../policy/approval/opening.ts';
import { isRequester } from '../../policy/approval/quorum.ts';
import { expandGroups } from '../../policy/approval/replace-approvers.ts';
import { mergeApprovers } from '../../policy/approval/state.ts';
import { validatePlanSize } from '../../policy/plan/limits.ts';
import { validateActionSize } from '../dispatch/admission.ts';
import { countIndependentChannels } from '../../notifications/channels.ts';
import { findRunAudience, isReserved, mayReceive, type PipelineAudience } from '../../notifications/audience.ts';
import { findRoute, narrowRoute } from '../../notifications/route.ts';
import type { RequestDeps } from './request-deps.ts';

type ReachDeps = Pick<RequestDeps, 'store' | 'channels' | 'namedPipelines'>;
type PeopleDeps = Pick<RequestDeps, 'store' | 'trustNamespace'>;
type PrepareDeps = ReachDeps & PeopleDeps;

/**
 * Resolves the approvers of a request and checks it before anyone is asked: groups must have members, channels must
 * exist, and if decisions need proof, enough approvers must have a token.
 */
export async function prepareRequest(request: ApprovalRequest, deps: PrepareDeps): Promise<PreparedRequest> {
  const findPipeline = async (): ReturnType<PipelineFinder> =>
    request.run === undefined ? undefined : findRunAudience(request.run, deps);
  const fault = validateSize(request) ?? (await validateChannels(request, findPipeline, deps));
  return fault === undefined ? prepareApprovers(request, deps) : { ok: false, message: fault };
}

/** Resolves the groups of a request, and checks that enough of its people can decide. */
export async function prepareApprovers(
  request: Parameters<typeof validateApprovalRequest>[0],
  deps: PeopleDeps,
): Promise<PreparedRequest> {
  const people = await expandApprovers(request, deps);
  if (!people.ok) return people;
  const { approvers, escalation } = people;
  const all = mergeApprovers(approvers, ...escalation.map(({ to }) => to));
  if (all.length > MAX_APPROVERS) {
    return createRefusedResult(
      `approvers: the request has ${all.length} approvers with all group members, but at most ${MAX_APPROVERS} are allowed; name fewer people`,
    );
  }
  const refused = await validateQuorum(request, approvers, all, deps);
  return refused === undefined ? people : createRefusedResult(refused.message);
}

/**
 * Returns problems with the approvals of a pipeline before its agents start: unknown approvers, empty groups, missing
 * channels. `pipeline` is set for a named pipeline.
 */
export async function validatePossibleApprovals(
  approvals: readonly PossibleApproval[],
  pipeline: PipelineAudience | undefined,
  deps: PrepareDeps,
): Promise<Fault[]> {
  const faults = await Promise.all(
    approvals.map(async (approval) => {
      const unreachable =
        validateChannelOwner(approval, pipeline, deps) ??
        (await validateChannels(approval, async () => pipeline, deps));
      const refused =
        unreachable === undefined ? await validatePossibleApprovers(approval, deps) : createRefusedResult(unreachable);
      if (refused === undefined) return [];
      const { message, unknownApprovers } = refused;
      const [, field = '', rest = message] = /^(\w+): (.*)$/s.exec(message) ?? [];
      const fault = createFault([...approval.path, ...(field === '' ? [] : [field])], rest);
      return [{ ...fault, ...(unknownApprovers && { unknownApprovers }) }];
    }),
  );
  return faults.flat();
}

async function validatePossibleApprovers(approval: PossibleApproval, deps: PrepareDeps): Promise<Refused | undefined> {
  const people = await expandApprovers(approval, deps);
  if (!people.ok) return people;
  const { approvers, escalation } = people;
  const all = mergeApprovers(approvers, ...escalation.map(({ to }) => to));
  const misspelt = await validateApproverLetterCase(all, deps);
  if (misspelt !== undefined) return createRefusedResult(misspelt);
  if (approval.asksOthers) return undefined;
  return (
    validateContinuedQuorum({ ...approval, approvers, escalation }) ?? validateQuorum(approval, approvers, all, deps)
  );
}

/** Takes an approval whose groups have been replaced by their members. */
function validateContinuedQuorum(approval: PossibleApproval): Refused | undefined {
  const { requester, authors, approvers } = approval;
  if (authors === undefined || validateApprovalRequest(approval)?.error !== 'UnsatisfiableQuorum') return undefined;
  const barred = approvers.flatMap((each) =>
    'id' in each && isRequester({ requester, authors }, each.id) ? each.id : [],
  );
  if (barred.length === 0) return undefined;
  return createRefusedResult(
    `approvers: too few people can decide, because whoever requested this run or one that it continues can't approve (${barred.join(', ')}); let someone who isn't an approver continue it, or start a new run`,
  );
}

/** Returns an error for an approver whose id differs from a known one only in upper and lower case. */
export async function validateApproverLetterCase(
  approvers: readonly Pick<Approver, 'id'>[],
  { store }: Pick<PrepareDeps, 'store'>,
): Promise<string | undefined> {
  const known = (await store.principals.list()).map(({ id }) => id);
  const isMisspelt = (id: string): boolean =>
    !known.includes(id) && known.some((each) => each.toLowerCase() === id.toLowerCase());
  const misspelt = approvers.find(({ id }) => isMisspelt(id));
  return misspelt && explainMisspeltApprover(misspelt.id, known);
}

function explainMisspeltApprover(id: string, known: readonly string[]): string | undefined {
  const meant = findClosestName(id, known);
  return meant === undefined ? undefined : `approvers: unknown approver ${id}; did you mean ${meant}?`;
}

// Includes the text for approvers. The server accepts messages of up to 2 MiB.
const MAX_REQUEST_BYTES = 320 * 1024;

function validateSize(request: ApprovalRequest): string | undefined {
  const { action, ...others } = request;
  if (isMarkedExact(action)) return validatePlanSize(action) ?? validateRequestSize(others);
  return validateActionSize(action) ?? validateRequestSize(request);
}

function validateRequestSize(request: Partial<ApprovalRequest>): string | undefined {
  const size = Buffer.byteLength(JSON.stringify(request));
  if (size <= MAX_REQUEST_BYTES) return undefined;
  return `The request has ${size} bytes; at most ${MAX_REQUEST_BYTES} are allowed. Replace large data in the field "context" with a link.`;
}

/** The approvers of a request, before groups are resolved. */
type Whom = Pick<ApprovalRequest, 'approvers' | 'escalation'>;

type Refused = Extract<PreparedRequest, { ok: false }> & Pick<Fault, 'unknownApprovers'>;

function createRefusedResult(message: string): Refused {
  return { ok: false, message };
}

/** Only checked at the start, so that a waiting run doesn't fail when a channel gets an owner. */
function validateChannelOwner(
  { channels = [] }: Pick<ApprovalRequest, 'channels'>,
  pipeline: PipelineAudience | undefined,
  deps: ReachDeps,
): string | undefined {
  const taken = channels.find((name) => isReserved(name, deps) && !mayReceive(name, pipeline, deps));
  return taken && `channels: the channel ${taken} is reserved for a named pipeline's own runs; use another channel`;
}

type PipelineFinder = () => Promise<PipelineAudience | undefined>;

/** The channels must exist, and some priorities require several independent ones. */
async function validateChannels(
  { priority, channels }: Pick<ApprovalRequest, 'channels' | 'priority'>,
  findPipeline: PipelineFinder,
  deps: ReachDeps,
): Promise<string | undefined> {
  const unknown = (channels ?? []).filter((name) => !deps.channels.byName.has(name));
  if (unknown.length > 0) {
    const known = [...deps.channels.byName.keys()].filter((name) => !isReserved(name, deps)).join(', ');
    return `channels: the channel ${unknown.join(', ')} is not configured on the worker; add the channel to the worker's settings, or use one of: ${known}`;
  }
  // Most priorities have no such requirement, which saves looking up the route.
  if (!deps.channels.approvals.requireChannels[priority]) return undefined;
  const notice = { class: 'approval_required', priority, channels } as const;
  const route = narrowRoute(await findRoute(notice, deps), notice, await findPipeline(), deps);
  const available = countIndependentChannels(route.channels, deps.channels.hostsByChannel);
  if (available >= route.required) return undefined;
  const over = route.channels.join(', ') || 'none';
  return `priority: a request with priority ${priority} needs ${route.required} independent channels, but has ${available} (${over}); add channels to the request, or lower its priority`;
}

/** Replaces groups by their members, and refuses an empty group. */
async function expandApprovers(request: Whom, { store }: PeopleDeps): Promise<PreparedRequest> {
  const lists = [request.approvers, ...request.escalation.map(({ to }) => to)];
  const groups = [...new Set(lists.flat().flatMap((each) => ('group' in each ? [each.group] : [])))];
  const members =
    groups.length === 0 ? new Map<string, string[]>() : await store.principals.mapGroupsToActivePeople(groups);
  const empty = groups.filter((group) => (members.get(group) ?? []).length === 0);
  if (empty.length > 0) {
    const used = (await store.principals.list())
      .flatMap((each) => each.groups)
      .filter((name) => !groups.includes(name));
    const meant = findClosestName(empty[0] ?? '', used);
    const similar = meant === undefined ? '' : ` (similar group: ${meant})`;
    return createRefusedResult(
      `approvers: the group ${empty.join(', ')} has no members${similar}; add a person to the group with: mandate people change ID --group ${empty[0]}`,
    );
  }
  const expand = (list: ApproverList): Approver[] => expandGroups(list, (group) => members.get(group) ?? []);
  return {
    ok: true,
    approvers: expand(request.approvers),
    escalation: request.escalation.map((level) => ({ ...level, to: expand(level.to) })),
  };
}

/** Agents never decide. An approver who cannot prove decisions does not count towards the quorum. */
async function validateQuorum(
  request: Parameters<typeof validateApprovalRequest>[0],
  approvers: readonly Approver[],
  all: readonly Approver[],
  { store, trustNamespace }: PeopleDeps,
): Promise<Refused | undefined> {
  const known = await store.principals.getMany(all.map(({ id }) => id));
  const agents = all.filter(({ id }) => known.get(id)?.kind === 'agent').map(({ id }) => id);
  if (agents.length > 0) {
    return createRefusedResult(
      `approvers: ${agents.join(', ')} isn't a person, and only people can decide; name a person`,
    );
  }
  const able = approvers.filter(({ id }) => {
    const principal = known.get(id);
    return principal === undefined ? trustNamespace : principal.disabledAt === null;
  });
  const asked = { ...request, approvers: able, onTimeout: 'reject' } as const;
  if (able.length === approvers.length || validateApprovalRequest({ ...asked, escalation: [] }) === undefined)
    return undefined;
  const unknown = approvers.filter((each) => !able.includes(each)).map(({ id }) => id);
  const ids = (await store.principals.list()).map(({ id }) => id);
  const misspelt = unknown.filter((id) => !ids.includes(id)).map((id) => explainMisspeltApprover(id, ids));
  const message = misspelt.find((each) => each !== undefined);
  if (message !== undefined) return createRefusedResult(message);
  const disabled = unknown.filter((id) => ids.includes(id));
  if (disabled.length > 0) {
    return createRefusedResult(
      `approvers: too few people can decide, because of deactivated approvers (${disabled.join(', ')}); name other people, or run: mandate people enable ${disabled[0]}`,
    );
  }
  return {
    ok: false,
    unknownApprovers: unknown,
    message: `approvers: too few people can decide, because ${unknown.join(', ')} cannot prove decisions; for each of these people, run: mandate people add ID && mandate tokens create ID`,
  };
}
