import pLimit from 'p-limit';
import type { KeptRead } from '../../contract/agent/kept-reads.ts';
import type { ToolObstacle, ToolServers, ToolSession } from '../../kinds/tool-servers.ts';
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
import { isReadHeld, type ToolReadDeps } from '../agent/workflow/reads.ts';

const AT_ONCE = 4;
const MAX_REASON = 500;
const TOO_LONG = "Its arguments were too long to keep, so it can't be repeated.";
const STILL_UNSERVED = 'Its server was out of order the first time, and still is.';
const PAUSED: RecheckObstacle = { reason: 'A pause holds one of the reads.', isPause: true };
const ENDED: RecheckObstacle = { reason: 'The recheck has ended.' };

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
    const session = new RecheckSession(reader.agentId, deps.servers);
    try {
      for (const before of series) {
        if (obstacle !== undefined) return;
        const now = await repeatRead(before, session, reader, deps);
        if ('reason' in now) obstacle ??= now;
        else answers.set(before, now);
      }
    } finally {
      session.leave();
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
  session: RecheckSession,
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
  // A server may take long to start, so the stops and the rules are read after that.
  const ready = await session.prepare(tool);
  if ((await deps.actionRules.load()).version !== version) return repeatRead(before, session, reader, deps);
  if (await isReadHeld(agent, tool, store)) return PAUSED;
  const current = await store.agents.get(agentId);
  if (signal.aborted || current === undefined || !isReadingDue(current, recheckId)) return ENDED;
  if ('cause' in ready && ready.cause === 'refused') return refuse(ready.reason);

  const called = 'cause' in ready ? ready : await ready.read(splitName(tool).tool, input);
  if (!('cause' in called) && assessRead(called) !== 'unserved') return toKeptRead(call, called, keepsResults);
  // The plan needn't wait for a server that the agent couldn't reach either.
  if (before.isUnserved) return refuse(STILL_UNSERVED);
  return toObstacle('cause' in called ? called.reason : explainUnserved(tool, called));
}

function toObstacle(reason: string): RecheckObstacle {
  return { reason: toSafeText(redactSecrets(reason), MAX_REASON) };
}

function splitName(name: string): { readonly server: string; readonly tool: string } {
  const [server = '', tool = ''] = name.split('/');
  return { server, tool };
}

/** A new session on one server, which neither the agent's turn nor the plan's steps share. */
class RecheckSession {
  private readonly agentId: string;
  private readonly servers: ToolServers | undefined;
  private joined: ToolSession | ToolObstacle | undefined;

  constructor(agentId: string, servers: ToolServers | undefined) {
    this.agentId = agentId;
    this.servers = servers;
  }

  /** Only connects for the first read that the rules allow. */
  async prepare(name: string): Promise<ToolSession | ToolObstacle> {
    const { server, tool } = splitName(name);
    const joined = (this.joined ??= await this.join(server));
    return 'cause' in joined ? joined : ((await joined.findObstacle(tool)) ?? joined);
  }

  leave(): void {
    if (this.joined !== undefined && 'leave' in this.joined) this.joined.leave();
  }

  private async join(server: string): Promise<ToolSession | ToolObstacle> {
    const { servers, agentId } = this;
    if (servers === undefined) throw new Error('This executor has no MCP servers.');
    const callId = newId();
    // Like that of a single action, the session closes when it's left.
    const owner = { kind: 'action', name: `recheck/${callId}`, agentId } as const;
    return (await servers.joinShared(server, false)) ?? servers.joinOwn({ server, owner, callId, isAction: false });
  }
}
