import type { CalledRead } from '../../../contract/agent/reads.ts';
import { DEFAULT_ACTION_SECONDS } from '../../../contract/dispatch/kinds.ts';
import type { McpKind, RunServer } from '../../../contract/dispatch/mcp-server.ts';
import type { JsonObject } from '../../../contract/json.ts';
import type { EffectAttempt } from '../../../kinds/attempt.ts';
import type { ExecutionResult } from '../../../kinds/define-kind.ts';
import { MissingWorker } from '../../../kinds/kind.ts';
import { LostSession, type ToolObstacle, type ToolSession } from '../../../kinds/tool-servers.ts';
import { UnknownResult } from '../../../kinds/unknown-result.ts';
import { isBreak } from '../../../lib/rate-limit-wait.ts';
import { waitAtMost } from '../../../lib/wait.ts';
import { explainLostSession } from '../../../policy/agent/session-text.ts';
import { readToolOutcome } from './answer.ts';
import { toReadAnswer } from './read-answer.ts';
import type { ServerSession } from './session.ts';

// The outcome is unknown after the timeout. But a late answer settles it, and until then nobody can say that nothing happened.
const LATE_ANSWER_SECONDS = 300;

export interface SessionUse {
  /** Returns false once the session has turned out to be the wrong one for the call. */
  readonly isValid?: () => boolean;
  /** Must settle before the server is started. */
  readonly ready?: Promise<unknown>;
  readonly onCall?: () => void;
  readonly onLeave?: () => void;
}

export function getReadSeconds({ timeoutSeconds = DEFAULT_ACTION_SECONDS }: RunServer): number {
  return timeoutSeconds;
}

/** Makes the calls of one action or read. */
export class SessionCalls implements ToolSession {
  private readonly session: ServerSession;
  private readonly use: SessionUse;

  constructor(session: ServerSession, use: SessionUse = {}) {
    this.session = session;
    this.use = use;
  }

  async findObstacle(tool: string, input: JsonObject): Promise<ToolObstacle | undefined> {
    await this.use.ready;
    const obstacle = await this.session.verifyTool(tool, input);
    if (obstacle !== undefined || this.use.isValid?.() !== false) return obstacle;
    return { cause: 'lost', reason: explainLostSession(this.session.server.name) };
  }

  async callTool(
    kind: McpKind,
    input: JsonObject,
    { beginByMs, timeoutSeconds }: EffectAttempt,
  ): Promise<ExecutionResult> {
    const { server, tool } = kind;
    // The server may have ended since the check, and a stop couldn't hold a call that waits for its start.
    const late: ToolObstacle = { cause: 'busy', reason: `The MCP server ${server.name} wasn't ready in time.` };
    const found = await waitAtMost(this.findObstacle(tool, input), beginByMs - Date.now(), late);
    const obstacle = found ?? (Date.now() < beginByMs ? undefined : late);
    const answer = obstacle ?? (await this.send(tool, input, timeoutSeconds + LATE_ANSWER_SECONDS, beginByMs));
    if (!('cause' in answer)) return readToolOutcome(kind, answer, input);
    switch (answer.cause) {
      case 'unanswered':
        throw new UnknownResult('unanswered', '', answer.reason);
      case 'busy':
      case 'down':
        throw new MissingWorker(answer.reason, answer.retryAfterSeconds);
      case 'lost':
        throw new LostSession(answer.reason);
      case 'refused':
        return { failed: answer.reason };
    }
  }

  async read(tool: string, input: JsonObject): Promise<CalledRead | ToolObstacle> {
    const { server, generation } = this.session;
    const timeoutSeconds = getReadSeconds(server);
    let answer = await this.send(tool, input, timeoutSeconds);
    // The server has replaced a session that had nothing to lose.
    if ('cause' in answer && answer.cause === 'busy' && this.session.generation > generation)
      answer = (await this.findObstacle(tool, input)) ?? (await this.send(tool, input, timeoutSeconds));
    if ('cause' in answer && (answer.cause === 'lost' || answer.cause === 'down')) return answer;
    if ('cause' in answer && isBreak(answer)) return { ...answer, cause: 'busy' };
    return toReadAnswer(server, answer);
  }

  isLost(): boolean {
    return this.session.isLost;
  }

  leave(): void {
    this.use.onLeave?.();
  }

  private send(...call: Parameters<ServerSession['call']>): ReturnType<ServerSession['call']> {
    return this.session.call(...call).finally(this.use.onCall);
  }
}
