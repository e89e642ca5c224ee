// In a turn that makes a plan, the proposals that a workflow makes before it next waits share one event.
//
// Users' histories record which proposals share an event, so a change to that, or to the limits below, needs `patched`.
import { CancellationScope, condition, patched, workflowInfo } from '@temporalio/workflow';
import { isTooLong, sendEvent, type AgentEvent } from './send-event.ts';
import type { Decision, Turn } from './types.ts';

const MAX_PROPOSALS = 50;
// Leaves half of an event for the words that the agent has seen.
const MAX_CHARACTERS = 250_000;
const MAX_NAME = 200;
const LONGEST_ID = String(Number.MAX_SAFE_INTEGER);

interface ProposalFields {
  readonly id: string;
  readonly action: unknown;
  readonly item?: string;
}

/** `full` has more of the words that the agent has seen. Only `basic` decides on commands, so that it can find more. */
export interface ReadyProposal {
  readonly basic: ProposalFields;
  readonly full: ProposalFields;
  readonly summary: string;
}

interface Waiting extends ReadyProposal {
  readonly scope: CancellationScope;
  readonly resolve: (decision: Decision) => void;
  readonly reject: (error: unknown) => void;
}

/** `propose` has no turn, so it goes by the memo of the turn's workflow. */
export function listsTogether(turn: Turn | undefined): boolean {
  const isOffered = turn === undefined ? workflowInfo().memo?.['listsTogether'] : turn.listsTogether;
  // The turn may have begun with an earlier version of this library.
  return isOffered === true && patched('mandate-lists-together');
}

export function listProposal(proposal: ReadyProposal): Promise<Decision> {
  // The caller may change its objects before they're sent.
  const copy = JSON.parse(JSON.stringify(proposal)) as ReadyProposal;
  return new Promise((resolve, reject) => {
    const count = getWaiting().push({ ...copy, scope: CancellationScope.current(), resolve, reject });
    if (count === 1) void CancellationScope.nonCancellable(waitUntilIdle).then(sendWaitingProposals);
  });
}

/** Call this before any other event, because Mandate goes by the order in the workflow's history. */
export function sendWaitingProposals(): void {
  const waiting = getWaiting().splice(0);
  for (const { scope, reject } of waiting) if (scope.consideredCancelled) scope.cancelRequested.catch(reject);
  const wanted = waiting.filter(({ scope }) => !scope.consideredCancelled).map(replaceIfTooLong);
  const lastId = wanted.at(-1)?.basic.id ?? '';
  // Cancelling one proposal mustn't cancel the others.
  for (const group of divide(wanted)) void CancellationScope.nonCancellable(() => sendGroup(group, lastId));
}

/** Temporal checks a condition again once all of the workflow's code waits, which is still in the same task. */
function waitUntilIdle(): Promise<void> {
  let checks = 0;
  return condition(() => (checks += 1) > 1);
}

/** Mandate still has to refuse it, so that the rest of its item is left out. */
function replaceIfTooLong(proposal: Waiting): Waiting {
  const { basic } = proposal;
  if (!isTooLong(toEvent([basic], LONGEST_ID))) return proposal;
  const { kind } = Object(basic.action) as { readonly kind?: unknown };
  const outline = {
    id: basic.id,
    action: { kind: String(kind).slice(0, MAX_NAME) },
    ...(typeof basic.item === 'string' && { item: basic.item.slice(0, MAX_NAME) }),
    isTooLong: true,
  };
  return { ...proposal, basic: outline, full: outline };
}

function divide(proposals: readonly Waiting[]): Waiting[][] {
  const groups: Waiting[][] = [];
  let characters = 0;
  for (const proposal of proposals) {
    const { length } = JSON.stringify(proposal.basic);
    const group = groups.at(-1);
    if (group !== undefined && group.length < MAX_PROPOSALS && characters + length <= MAX_CHARACTERS) {
      group.push(proposal);
      characters += length;
    } else {
      groups.push([proposal]);
      characters = length;
    }
  }
  return groups;
}

async function sendGroup(group: readonly Waiting[], lastId: string): Promise<void> {
  const select = (form: 'basic' | 'full'): ProposalFields[] => group.map((proposal) => proposal[form]);
  const full = toEvent(select('full'), lastId);
  const event = isTooLong(full) ? toEvent(select('basic'), lastId) : full;
  const summary = group.length === 1 ? group[0]?.summary : `add ${group.length} steps to the plan`;
  try {
    const answer = await sendEvent<Decision & { readonly answers?: readonly Decision[] }>(event, summary);
    // An event that is refused as a whole has only one answer.
    for (const [index, { resolve }] of group.entries()) resolve(answer.answers?.[index] ?? answer);
  } catch (error) {
    for (const { reject } of group) reject(error);
  }
}

function toEvent(proposals: readonly ProposalFields[], lastId: string): AgentEvent {
  return { type: 'proposals', proposals, lastId };
}

/** Each workflow has its own globals, whereas a module may be preloaded for all of them, or bundled twice. */
function getWaiting(): Waiting[] {
  const globals = globalThis as { mandateWaiting?: Waiting[] };
  return (globals.mandateWaiting ??= []);
}
