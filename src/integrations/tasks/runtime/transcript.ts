import { createLineSplitter, type OutputLine } from '../../../files/line-splitter.ts';
import type { ClientEvent, Problem } from '../../adapters/shared/task.ts';
import { truncate } from '../../../contract/text.ts';
import type { AgentLifecycle } from '../../../policy/agent/agent-lifecycle.ts';
import { addUsage, recordUsage } from '../../../policy/agent/budget.ts';
import { maskSecrets, type PassedSecret } from '../../../policy/passed-secrets.ts';
import { toSafeText } from '../../../values/plain-text.ts';
import { excerptLog } from '../../../agent-runtime/command/error-in-log.ts';
import { readChunks } from '../../../agent-runtime/command/streams.ts';
import { createTurnFailure } from '../../../agent-runtime/command/turn-outcome.ts';
import type { TurnControl } from '../../../agent-runtime/command/turn-process.ts';
import type { TurnRecorder } from '../../../agent-runtime/turn-recorder.ts';
import type { TurnCalls } from './calls.ts';
import type { Client } from './clients.ts';

// A line can hold a whole file or picture.
const MAX_LINE_BYTES = 32 * 2 ** 20;
const MESSAGE_CHARACTERS = 2_000;

/** Reads what a client prints in one turn, and records session, messages and usage as they arrive. */
export class Transcript {
  lastMessage = '';
  isFinished = false;
  problem: Problem | undefined;
  /** The first line that is not JSON. */
  stray: string | undefined;
  /** How many calls have run. */
  executed = 0;
  private readonly client: Client;
  private readonly events: Pick<TurnRecorder, 'updateAgent' | 'recordFact'>;
  private readonly calls: Pick<TurnCalls, 'allowed'>;
  private readonly secrets: readonly PassedSecret[];

  constructor(
    client: Client,
    events: Transcript['events'],
    calls: Transcript['calls'],
    secrets: readonly PassedSecret[] = [],
  ) {
    this.secrets = secrets;
    this.client = client;
    this.events = events;
    this.calls = calls;
  }

  /** Resolves at the end of the output, or when the turn is stopped. */
  async read(control: TurnControl, onHeard: () => void): Promise<void> {
    const { program, stopped } = control;
    const splitter = createLineSplitter(MAX_LINE_BYTES, 200);
    const readLine = this.client.createReader();
    const handleLines = async (lines: Iterable<OutputLine>): Promise<void> => {
      for (const line of lines) {
        for (const event of readLine(this.parse(line))) if (!stopped.aborted) await this.handle(event, control);
        onHeard();
      }
    };
    for await (const chunk of readChunks(program.stdout, program.exited)) {
      if (stopped.aborted) return;
      await handleLines(splitter.push(chunk));
    }
    await handleLines(splitter.end());
  }

  private parse({ bytes, tooLong }: OutputLine): unknown {
    const text = bytes.toString('utf8');
    try {
      return JSON.parse(text);
    } catch {
      if (!tooLong && text.trim() !== '') this.stray ??= maskSecrets(text, this.secrets);
      return undefined;
    }
  }

  private async handle(event: ClientEvent, { stop }: TurnControl): Promise<void> {
    switch (event.type) {
      case 'session':
        await this.events.updateAgent((changing) => setSession(changing, event.id));
        return;
      case 'message': {
        const text = maskSecrets(event.text, this.secrets).trim();
        if (text === '' || text === this.lastMessage) return;
        this.lastMessage = text;
        return this.events.recordFact('agent.event', { event: 'message', message: truncate(text, MESSAGE_CHARACTERS) });
      }
      case 'executed':
        if ((this.executed += 1) <= this.calls.allowed) return;
        return stop(
          createTurnFailure(
            'unjudged_call',
            `${this.client.name} ran a call that Mandate had not allowed, so its hook is turned off or ignored. Remove settings that disable hooks, and start again.`,
          ),
        );
      case 'hook failed': {
        const said = toSafeText(maskSecrets(excerptLog(event.said).error ?? event.said, this.secrets), 300);
        const fault = `One of your ${this.client.name} hooks failed, so it didn't check the agent's calls: ${said}`;
        await this.events.updateAgent((changing) => recordHookFault(changing, fault));
        return;
      }
      case 'usage':
        await this.events.updateAgent((changing) => countUsage(changing, event));
        return;
      case 'finished':
        this.isFinished = true;
        return;
      case 'failed':
        this.problem = { ...event.problem, message: maskSecrets(event.problem.message, this.secrets) };
        if (event.isWaiting) stop({ status: 'cancelled' });
    }
  }
}

function setSession(changing: AgentLifecycle, id: string): void {
  const { coding } = changing.agent;
  if (coding === undefined || coding.session?.id === id) return;
  changing.agent = { ...changing.agent, coding: { ...coding, session: { id, usd: 0, tokens: 0 } } };
}

/** A broken hook fails at each call, so only the first failure is shown. */
function recordHookFault(changing: AgentLifecycle, message: string): void {
  const { coding, phase } = changing.agent;
  if (coding === undefined || coding.clientHookFault !== undefined) return;
  changing.agent = { ...changing.agent, coding: { ...coding, clientHookFault: message } };
  changing.addFact('agent.event', { phase, event: 'warning', message });
}

function countUsage(changing: AgentLifecycle, { used, isTotal }: Extract<ClientEvent, { type: 'usage' }>): void {
  const { coding } = changing.agent;
  const session = isTotal ? coding?.session : undefined;
  // A total that has fallen comes from a client that counts anew.
  const since = (total: number, before = 0): number => (total >= before ? total - before : total);
  addUsage(changing, {
    ...(used.usd !== undefined && { usd: since(used.usd, session?.usd) }),
    ...(used.tokens !== undefined && { tokens: since(used.tokens, session?.tokens) }),
  });
  if (coding !== undefined && session !== undefined)
    changing.agent = { ...changing.agent, coding: { ...coding, session: { ...session, ...used } } };
  if (used.usd !== undefined) recordUsage(changing);
}
