import { randomUUID } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Context } from 'hono';
import { streamText } from 'hono/streaming';
import { needsGate, withdrawDeniedCall } from '../calls/hook/ask-people.ts';
import { toRecordedCall, toSessionId } from '../agent-runtime/calls/describe-call.ts';
import { explainPause, explainStop } from '../agent-runtime/calls/explain.ts';
import type { HookDecision } from '../calls/entrances/hook.ts';
import { MandateError } from '../client/error.ts';
import { loadHookRules } from '../rules/hook-rules.ts';
import { placeCall } from '../config/session-project.ts';
import type { WaitingNotice } from '../contract/agent/agent-call.ts';
import type { HookAnswer, HookMessage } from '../contract/agent/team-hook.ts';
import { truncate } from '../contract/text.ts';
import { CHECK_ANSWER, isCheckCall } from '../judge/hook/check.ts';
import { explainDenial } from '../judge/hook/decide.ts';
import { explainFaults } from '../judge/hook/faults.ts';
import {
  canModelReceiveContext,
  NO_OBJECTION,
  readHookMessage,
  formatRefusalAnswer,
  type HookCall,
  type HookEvent,
} from '../judge/hook/message.ts';
import { HOOK_FOLDER } from '../judge/hook/folder.ts';
import { markTurnEnd } from '../judge/session/turn-log.ts';
import { findProjectFolder } from '../judge/local-context.ts';
import { DEFAULT_RULES, type LoadedRules } from '../judge/rule-set.ts';
import type { Store } from '../store/open.ts';
import { createAllowedCallCounter } from './agent-calls/allowed-calls.ts';
import { answerAskingCall, type AskingOptions } from './agent-calls/asking-call.ts';
import { judgeCallInProject, type JudgedCall } from './agent-calls/judge-call.ts';
import { readHook, type Hook } from './agent-calls/hook.ts';
import { createLaptopSync } from './agent-calls/laptops.ts';
import { answerAllowedCall, awaitDecisionAtTurnEnd } from './agent-calls/news.ts';
import { createStatusReader } from './agent-calls/session-status.ts';
import { hasInput, judgeTeamCall, readTeamSession } from './agent-calls/team-call.ts';
import { isSameSecret } from './is-same-secret.ts';
import type { AgentCallSettings, ServerOptions } from './routes.ts';

/** Path to which the hooks of coding agents send each call. */
export const AGENT_CALLS_PATH = '/agent-calls';

const MAX_SESSIONS_WITH_FAULTS = 1_000;

const TYPICAL_COMMANDS = [
  'ls -la src && cat package.json | head -50',
  'npm test',
  'git status --short; git commit -m "Fix the cart"',
  'rm -rf dist && npm run build',
  'grep -rn "total" src',
  'curl -s localhost:3000/health',
];

// Current hooks send the call again instead.
const NO_INPUT =
  "An approval rule or a cooldown of your team's server names this tool, but the hook has not sent the call's arguments. Ask the person who runs you to update Mandate on this machine.";

// The hook then judges the call by itself.
const UNAVAILABLE = 503;
// The hook then sends the message again, and waits.
const MUST_WAIT = 202;

/** The text that a hook prints, or a status. */
type Answer = string | typeof UNAVAILABLE | typeof MUST_WAIT;

interface AgentCallOptions extends AgentCallSettings, AskingOptions, Pick<ServerOptions, 'page'> {
  readonly store: Pick<Store, 'agentSessions' | 'gaps' | 'laptops' | 'requests' | 'toolCalls' | 'usedApprovals'>;
}

/** The request of an agent with a key. */
export type KeyConnection = Required<Pick<Hook, 'signal' | 'checkCaller'>>;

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
  const readSessionStatus = createStatusReader(store);
  const loadKeyRules = async (agent: string): Promise<LoadedRules> =>
    (await options.calls?.loadRules(agent)) ?? { rules: DEFAULT_RULES };
  const laptops = createLaptopSync(store, async (agent) => options.calls?.loadAppliedRules(agent));
  const inProgress = new Set<Promise<Answer>>();
  const reportedFaults = new Map<string, string>();

  /** Returns a text about mistakes in the rules file, once for each session. */
  const takeNewFaults = (sessionId: string, faults: string | undefined): string | undefined => {
    if (faults === undefined || reportedFaults.get(sessionId) === faults) return undefined;
    // A forgotten session only reads the same text again.
    if (reportedFaults.size >= MAX_SESSIONS_WITH_FAULTS) reportedFaults.clear();
    reportedFaults.set(sessionId, faults);
    return faults;
  };

  const answerCall = async (call: HookCall, hook: Hook, adopted?: JudgedCall): Promise<Answer> => {
    if (isCheckCall(call)) return formatRefusalAnswer(hook.client, CHECK_ANSWER);
    const { client, agent = client, tool } = call;
    const status = await readSessionStatus(toSessionId(call), { agent, tool });
    if (status === undefined) return UNAVAILABLE;
    if (adopted === undefined) options.onCall?.(call);
    const deny = async (decision: Omit<HookDecision, 'verdict'>, answer: string): Promise<string> => {
      await store.agentSessions.recordCall({
        ...toRecordedCall(call, decision),
        result: 'denied',
        id: hook.denialId ?? randomUUID(),
      });
      return formatRefusalAnswer(hook.client, answer);
    };
    // Revoking or pausing a client also holds its sessions on other machines.
    const ofClient = adopted && (await readSessionStatus(`${client}/`, { agent: client, tool }));
    const [stop, pause] = [status.stop ?? ofClient?.stop, status.pause ?? ofClient?.pause];
    if (stop !== undefined) return deny({ rule: 'stopped', because: stop.reason }, explainStop(stop));
    if (pause !== undefined) return deny({ rule: 'paused', because: pause.reason }, explainPause(pause));
    const judged = adopted ?? (await judgeCallInProject(call, options, hook.variables));
    const { decision, faults } = judged;
    // A hook that has given up asks again or records its own verdict.
    if (hook.signal.aborted) return UNAVAILABLE;
    // The gateways of this machine do not serve other machines, and know only the rules of their own project.
    const isLeftToGateway = (): boolean =>
      adopted === undefined && judged.isRestrictedElsewhere !== true && options.isBehindGateway?.(call) === true;
    if (decision.needsRelay && isLeftToGateway()) return NO_OBJECTION;
    if (decision.verdict === 'deny') {
      if (options.calls !== undefined) await withdrawDeniedCall(call, decision, options.calls);
      return deny(decision, explainDenial(decision, call, faults));
    }
    if (needsGate(call, decision, options.calls)) {
      if (isLeftToGateway()) return NO_OBJECTION;
      return hook.mayWait ? answerAskingCall(call, judged, options, hook) : MUST_WAIT;
    }
    if (call.session !== '') allowedCalls.count({ sessionId: toSessionId(call), folder: call.folder });
    const news = canModelReceiveContext(call.client) ? takeNewFaults(toSessionId(call), faults) : undefined;
    return answerAllowedCall(call, status, store, news);
  };

  const answerEvent = async (event: HookEvent, hook: Hook): Promise<Answer> => {
    if (event.event === 'turn ended') {
      // Reaches clients that show the model nothing beside an allowed call.
      const { folder } = event;
      const faults =
        folder === undefined ? undefined : explainFaults(loadHookRules(findProjectFolder(folder), options.dataFolder));
      const news = takeNewFaults(toSessionId(event), faults);
      return (await awaitDecisionAtTurnEnd(event, hook, store, news)) ?? MUST_WAIT;
    }
    if (event.event === 'session ended') {
      await allowedCalls.save();
      await store.agentSessions.markEnded(toSessionId(event), new Date().toISOString());
    }
    return NO_OBJECTION;
  };

  const answerMessage = async ({ req }: Context, hook: Hook): Promise<Answer> => {
    let message: HookCall | HookEvent | undefined;
    try {
      message = readHookMessage(hook.client, await req.text());
      if (!('event' in message)) return await answerCall(placeCall(message, hook), hook);
      // The script of version 0.3.0 marks no end itself.
      if (options.dataFolder !== undefined) markTurnEnd(join(options.dataFolder, HOOK_FOLDER), message);
      return await answerEvent(message, hook);
    } catch (error) {
      // Only a call can be refused.
      if (message !== undefined && 'event' in message) return NO_OBJECTION;
      return formatRefusalAnswer(
        hook.client,
        `An error prevented Mandate from checking this call, so the call is refused. Tell the person who runs you: ${truncate(String(error), 300)}`,
      );
    }
  };

  const answerLaptop = async (
    agent: string,
    message: HookMessage,
    connection: KeyConnection,
    isOutdated: boolean,
  ): Promise<HookAnswer> => {
    const { call, event, isAttended } = message;
    const result: HookAnswer = { agent, output: NO_OBJECTION, isWaiting: false };
    const about = call ?? event;
    if (about === undefined) return result;
    const session = readTeamSession(agent, message);
    if (call !== undefined && !hasInput(call) && needsGate(call, call.decision, options.calls))
      return { ...result, output: formatRefusalAnswer(session.client, NO_INPUT), needsInput: true };
    if (isOutdated) return { ...result, isOutdated };
    const hook: Hook = {
      client: session.client,
      sessionFolder: undefined,
      isAttended,
      takesApproval: call?.takesApproval,
      mayWait: call !== undefined,
      totalWaitSeconds: call?.totalWaitSeconds,
      denialId: call?.id,
      ...connection,
      pageUrl: options.page?.url ?? message.url,
      notify: (notice) => (result.notice = notice),
      onStillWaiting: () => (result.isWaiting = true),
    };
    const answering =
      typeof about === 'string'
        ? answerEvent({ ...session, event: about, folder: undefined }, hook)
        : answerCall(
            { ...session, tool: about.tool, input: about.input, folder: about.folder, repository: about.repository },
            hook,
            await judgeTeamCall({ ...about, client: session.client }, () => loadKeyRules(agent)),
          );
    const answer = await answering;
    if (answer === UNAVAILABLE) throw new MandateError('Unavailable', 'The database is unavailable. Try again later.');
    return answer === MUST_WAIT ? { ...result, isWaiting: true } : { ...result, output: answer };
  };

  return {
    async answerHookRequest(context) {
      const given = context.req.header('Authorization') ?? '';
      if (!isSameSecret(given, `Bearer ${options.hookSecret}`)) return context.body(null, 403);
      const hook = readHook(context, options.page?.url);
      if (hook === undefined) return context.body(null, 400);
      let notify: Hook['notify'] = () => undefined;
      const notice = new Promise<WaitingNotice>((resolve) => (notify = resolve));
      const answer: Promise<Answer> = answerMessage(context, { ...hook, notify }).finally(() =>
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
      laptops.exchange(agent, message, (isOutdated) => answerLaptop(agent, message, connection, isOutdated)),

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
