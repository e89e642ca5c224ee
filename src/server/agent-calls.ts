import { tmpdir } from 'node:os';
import type { Context } from 'hono';
import { streamText } from 'hono/streaming';
import { toSessionId } from '../integrations/tasks/calls/describe-call.ts';
import type { WaitingNotice } from '../contract/agent/agent-call.ts';
import type { HookAnswer, HookMessage } from '../contract/agent/team-hook.ts';
import { createAllowedCallCounter } from './agent-calls/allowed-calls.ts';
import { judgeCallInProject } from './agent-calls/judge-call.ts';
import { readHook, type Hook } from './agent-calls/hook.ts';
import { createLaptopSync } from './agent-calls/laptops.ts';
import { createStatusReader } from './agent-calls/session-status.ts';
import { isSameSecret } from './is-same-secret.ts';
import {
  answerHookMessage,
  type AgentCallOptions,
  type HookReply,
  type HookServerState,
} from './agent-calls/answer-hook.ts';
import { answerLaptop, type KeyConnection } from './agent-calls/answer-laptop.ts';

/** Path to which the hooks of coding agents send each call. */
export const AGENT_CALLS_PATH = '/agent-calls';

const TYPICAL_COMMANDS = [
  'ls -la src && cat package.json | head -50',
  'npm test',
  'git status --short; git commit -m "Fix the cart"',
  'rm -rf dist && npm run build',
  'grep -rn "total" src',
  'curl -s localhost:3000/health',
];

export interface AgentCallHandler {
  answerHookRequest(context: Context): Promise<Response>;
  /** Answers the hook of another machine, which has judged its call by itself. */
  answerTeamHook(agent: string, message: HookMessage, connection: KeyConnection): Promise<HookAnswer>;
  /** Judges some calls in advance, because the first ones in a process take much longer. */
  warmUp(): Promise<void>;
  /** Waits for the answers in progress, and saves the counts of allowed calls. */
  drain(): Promise<void>;
}

export function createAgentCallHandler(options: AgentCallOptions): AgentCallHandler {
  const { store } = options;
  const allowedCalls = createAllowedCallCounter(store);
  const state: HookServerState = {
    options,
    allowedCalls,
    readSessionStatus: createStatusReader(store),
    reportedFaults: new Map(),
  };
  const laptops = createLaptopSync(store, async (agent) => options.calls?.loadAppliedRules(agent));
  const inProgress = new Set<Promise<HookReply>>();

  return {
    async answerHookRequest(context) {
      const given = context.req.header('Authorization') ?? '';
      if (!isSameSecret(given, `Bearer ${options.hookSecret}`)) return context.body(null, 403);
      const hook = readHook(context, options.page?.url);
      if (hook === undefined) return context.body(null, 400);
      let notify: Hook['notify'] = () => undefined;
      const notice = new Promise<WaitingNotice>((resolve) => (notify = resolve));
      const answer: Promise<HookReply> = answerHookMessage(context, { ...hook, notify }, state).finally(() =>
        inProgress.delete(answer),
      );
      inProgress.add(answer);
      const first = await (context.req.header('X-Agent-Wait') === 'notice' ? Promise.race([answer, notice]) : answer);
      if (typeof first === 'number') return context.body(null, first);
      // The hook ignores answers of other programs that may have taken the port.
      if (typeof first === 'string') return context.text(`mandate ${first}`);
      return streamText(context, async (stream) => {
        await stream.writeln(`waiting ${JSON.stringify(first)}`);
        await stream.write(`mandate ${await answer}`);
      });
    },

    answerTeamHook: (agent, message, connection) =>
      laptops.exchange(agent, message, (isOutdated) => answerLaptop({ agent, message, connection }, isOutdated, state)),

    async warmUp() {
      const call = { client: 'claude', session: '', folder: tmpdir(), tool: 'Bash' } as const;
      for (const command of TYPICAL_COMMANDS) {
        await store.agentSessions.getStatus(toSessionId(call));
        await judgeCallInProject({ ...call, input: { command } }, options);
      }
    },

    async drain() {
      await Promise.all(inProgress);
      await laptops.drain();
      await allowedCalls.save();
    },
  };
}
