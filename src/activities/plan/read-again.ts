import pLimit from 'p-limit';
import type { KeptRead } from '../../contract/agent/kept-reads.ts';
import type { ToolObstacle, ToolSession } from '../../kinds/tool-servers.ts';
import { newId } from '../../lib/new-id.ts';
import { assessRead, explainUnserved } from '../../policy/agent/read-health.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { groupBySession, keepsResultsOf, toKeptRead } from '../../policy/plan/kept-reads.ts';
import { isReadingDue } from '../../policy/plan/recheck.ts';
import type { RecheckObstacle } from '../../policy/plan/state.ts';
import type { ReadPair } from '../../policy/read-diff/describe-changes.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { toSafeText } from '../../values/plain-text.ts';
import { redactSecrets } from '../../values/secrets.ts';
import { judgeRead } from '../agent/workflow/judge-read.ts';
import { splitReadName } from '../agent/workflow/read-session.ts';
import { prepareRead, type ToolReadDeps } from '../agent/workflow/reads.ts';

const AT_ONCE = 4;
const MAX_REASON = 500;
const TOO_LONG = "Its arguments were too long to keep, so it can't be repeated.";
const STILL_UNSERVED = 'Its server was out of order the first time, and still is.';
const PAUSED: RecheckObstacle = { reason: 'A pause holds one of the reads.', isPause: true };
const ENDED: RecheckObstacle = { reason: 'The recheck has ended.' };

type Joined = ToolSession | ToolObstacle;

interface Reader {
  readonly agentId: string;
  readonly recheckId: string;
  readonly agent: AgentRecord;
  readonly signal: AbortSignal;
}

/** Repeats reads under the current rules. Returns them in their order, or why one of them has to wait. */
export async function readAgain(
  reads: readonly KeptRead[],
  reader: Reader,
  deps: ToolReadDeps,
): Promise<ReadPair[] | RecheckObstacle> {
  const answers = new Map<KeptRead, KeptRead>();
  let obstacle: RecheckObstacle | undefined;
  const repeatInOrder = async (series: readonly KeptRead[]): Promise<void> => {
    let joined: Joined | undefined;
    // Only connects for the first read that the rules allow.
    const join = async (server: string): Promise<Joined> =>
      (joined ??= await joinNewSession(server, reader.agentId, deps));
    try {
      for (const before of series) {
        if (obstacle !== undefined) return;
        const now = await repeatRead(before, join, reader, deps);
        if ('reason' in now) obstacle ??= now;
        else answers.set(before, now);
      }
    } finally {
      if (joined !== undefined && 'leave' in joined) joined.leave();
    }
  };

  const groups = groupBySession(reads);
  const isStateless = ([first]: readonly KeptRead[]): boolean => first?.session === undefined;
  await pLimit(AT_ONCE).map(groups.filter(isStateless), repeatInOrder);
  // An agent's sessions replace each other, because a server may hold a lock.
  for (const group of groups) if (!isStateless(group)) await repeatInOrder(group);
  return obstacle ?? [...answers].toSorted(([a], [b]) => a.timeMs - b.timeMs);
}

async function repeatRead(
  before: KeptRead,
  join: (server: string) => Promise<Joined>,
  reader: Reader,
  deps: ToolReadDeps,
): Promise<KeptRead | RecheckObstacle> {
  const { agentId, recheckId, agent, signal } = reader;
  const { store, readTools } = deps;
  const { tool, input, session: number } = before;
  const call = { tool, timeMs: Date.now(), ...omitUndefined({ input, session: number }) };
  const keepsResults = keepsResultsOf(tool, readTools);
  // Mandate's own reasons are always kept.
  const refuse = (reason: string): KeptRead => toKeptRead(call, { outcome: 'refused', reason }, true);
  if (input === undefined) return refuse(TOO_LONG);

  const { version } = await deps.actionRules.load();
  const judged = await judgeRead({ type: 'read', tool, input }, agent, deps);
  if ('refusal' in judged) {
    const { refusal, fetchFailure, reason } = judged;
    if (fetchFailure === 'held') return PAUSED;
    return refusal === 'unusable_rules' || fetchFailure === 'busy' ? toObstacle(reason) : refuse(reason);
  }
  const name = splitReadName(tool);
  const ready = await prepareRead(judged, await join(name.server), version, agent, deps, 'approvedActions');
  if (ready === 'new rules') return repeatRead(before, join, reader, deps);
  if (ready === 'held') return PAUSED;
  const current = await store.agents.get(agentId);
  if (signal.aborted || current === undefined || !isReadingDue(current, recheckId)) return ENDED;
  if ('cause' in ready && ready.cause === 'refused') return refuse(ready.reason);

  const called = 'cause' in ready ? ready : await ready.read(name.tool, input);
  if (!('cause' in called) && assessRead(called) !== 'unserved') return toKeptRead(call, called, keepsResults);
  // The plan needn't wait for a server that the agent couldn't reach either.
  if (before.isUnserved) return refuse(STILL_UNSERVED);
  return toObstacle('cause' in called ? called.reason : explainUnserved(tool, called));
}

function toObstacle(reason: string): RecheckObstacle {
  return { reason: toSafeText(redactSecrets(reason), MAX_REASON) };
}

/** Neither the agent's turn nor the plan's steps share this session. */
async function joinNewSession(server: string, agentId: string, { servers }: ToolReadDeps): Promise<Joined> {
  if (servers === undefined) throw new Error('This executor has no MCP servers.');
  const callId = newId();
  // Like that of a single action, the session closes when it's left.
  const owner = { kind: 'action', name: `recheck/${callId}`, agentId } as const;
  return (await servers.joinShared(server, false)) ?? servers.joinOwn({ server, owner, callId, isAction: false });
}
