import { setTimeout as sleep } from 'node:timers/promises';
import { Context, log } from '@temporalio/activity';
import { requireAgentRecord } from '../../../agent-runtime/agent-record.ts';
import type { CalledRead } from '../../../contract/agent/reads.ts';
import type { JsonObject } from '../../../contract/json.ts';
import type { ToolObstacle, ToolServers, ToolSession } from '../../../kinds/tool-servers.ts';
import type { AgentRecord } from '../../../policy/agent/record.ts';
import { explainLostReadSession } from '../../../policy/agent/session-text.ts';
import { isTurnOpen } from '../../../policy/agent/workflow-turn.ts';
import type { Store } from '../../../store/open.ts';
import { joinSession, saveSessionLoss, type Joined, type ServerCall } from '../../session/join-session.ts';
import { locateEvent, type IdentifiedSender } from './sender.ts';

// After this time, the read is offered to all executors again.
const WAIT_FOR_ROOM_MS = 15_000;
const TRY_EVERY_MS = 500;

interface ReadSessionDeps {
  readonly servers: ToolServers;
  readonly store: Store;
}

/** Takes a read into its turn's session, and tells the agent if that has been lost. */
export class ReadSession {
  private readonly tool: string;
  private readonly sent: ServerCall;
  private readonly sender: IdentifiedSender;
  private readonly agent: AgentRecord;
  private readonly deps: ReadSessionDeps;

  /** `name` is SERVER/TOOL. */
  constructor(name: string, sender: IdentifiedSender, agent: AgentRecord, deps: ReadSessionDeps) {
    const { server, tool } = splitReadName(name);
    this.tool = tool;
    this.sent = { server, callId: sender.eventKey, isAction: false, sentAt: locateEvent(sender) };
    this.sender = sender;
    this.agent = agent;
    this.deps = deps;
  }

  get isStateless(): boolean {
    return this.deps.servers.getSessionMode(this.sent.server) !== 'stateful';
  }

  /** Waits a while if the executor has no room for another session. `setWaiting` stops the turn's clock. */
  async join(setWaiting: (isWaiting: boolean) => Promise<void>): Promise<Joined> {
    const { sent, sender, deps } = this;
    let joined = await joinSession(sent, this.agent, deps);
    if (!isFull(joined)) return joined;

    await setWaiting(true);
    for (const untilMs = Date.now() + WAIT_FOR_ROOM_MS; isFull(joined) && Date.now() < untilMs;) {
      await sleep(TRY_EVERY_MS, undefined, { signal: Context.current().cancellationSignal });
      const agent = await requireAgentRecord(sender.id, deps.store);
      if (!isTurnOpen(agent, sender.turnNumber)) return joined;
      joined = await joinSession(sent, agent, deps);
    }
    // If this fails, the turn's next check starts the clock again.
    await setWaiting(false).catch(() => undefined);
    return joined;
  }

  /** Returns what the model reads. What an operator has to do goes into the log, and into a failed run's error. */
  async explain({ cause, reason, needsLogin }: ToolObstacle): Promise<string> {
    if (cause === 'lost') return this.tellOfLoss();
    if (cause === 'busy' && needsLogin !== true) return reason;
    log.warn('cannot serve a read', { error: reason });
    return `This tool of the MCP server ${this.sent.server} is out of order right now, so there is no result.`;
  }

  async call(session: ToolSession, input: JsonObject): Promise<CalledRead | ToolObstacle> {
    const answer = await session.read(this.tool, input);
    if ('cause' in answer || answer.outcome === 'read' || !session.isLost()) return answer;
    return { ...answer, reason: `${answer.reason} ${await this.tellOfLoss()}` };
  }

  private async tellOfLoss(): Promise<string> {
    await saveSessionLoss(this.sent, this.agent, this.deps.store, this.sender.lineage[0]);
    return explainLostReadSession(this.sent.server);
  }
}

export function splitReadName(name: string): { readonly server: string; readonly tool: string } {
  const [server = '', tool = ''] = name.split('/');
  return { server, tool };
}

function isFull(joined: Joined): boolean {
  return 'cause' in joined && joined.isFull === true;
}
