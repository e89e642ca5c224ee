import path from 'node:path';
import { HOOK_SECONDS } from '../../adapters/shared/task.ts';
import { toCodedReason } from '../../../judge/grounds.ts';
import { branchOf } from '../../../policy/agent/delivery.ts';
import { omitUndefined } from '../../../values/omit-undefined.ts';
import type { CodingAdapter } from '../../../contract/run/pipeline.ts';
import type { Env } from '../../../files/client-places.ts';
import type { Authorship } from '../../../judge/context.ts';
import { withConditions } from '../../../judge/conditions.ts';
import { decideCall, explainDenial, type RuleDecision } from '../../coding-judge/hook/decide.ts';
import { readHookCall, type HookCall } from '../../coding-judge/hook/message.ts';
import { addMoves } from '../../coding-judge/hook/moves.ts';
import { createLocalContext, toPosixPath } from '../../coding-judge/local-context.ts';
import type { RuleSet } from '../../../judge/loaded-rules.ts';
import { keepUnversionedRestrictions } from '../../../judge/restricting-lines.ts';
import { loadPastRules } from '../../../rules/file.ts';
import { judgeCall, judgeInTime } from '../../coding-judge/rule-set.ts';
import type { AgentLifecycle } from '../../../policy/agent/agent-lifecycle.ts';
import { addUsage, askAboutBudget } from '../../../policy/agent/budget.ts';
import { overseerOf } from '../../../policy/agent/next.ts';
import { isAgentWorking, type AgentRecord, type CodingState } from '../../../policy/agent/record.ts';
import { CALL_DENIED, describeForbiddenCall } from '../../../policy/call/denial-text.ts';
import { maskSecrets } from '../../../policy/passed-secrets.ts';
import type { CodingDeps } from './task-deps.ts';
import { createCallTitle, toSessionId } from '../calls/describe-call.ts';
import { explainPause } from '../calls/explain.ts';
import type { TurnRecorder } from '../../../agent-runtime/turn-recorder.ts';
import { TASK_CLIENTS } from './clients.ts';
import { foldersOf } from './clone.ts';

interface CallOptions {
  readonly adapter: CodingAdapter;
  readonly agent: AgentRecord;
  readonly coding: CodingState;
  readonly events: Pick<TurnRecorder, 'updateAgent'>;
  readonly deps: CodingDeps;
}

const OWN_WORK: Authorship = { findAuthor: () => 'agent' };
const DELIVERY: RuleSet = {
  isShadow: false,
  waitSeconds: 0,
  lines: [
    { verdict: 'deny', kind: 'run', text: 'git push', because: 'Mandate pushes the commit after the review' },
    { verdict: 'deny', kind: 'run', text: 'gh pr create', because: 'Mandate opens the pull request after the review' },
  ],
};
const ONLY_HERE = 'the calls of a subagent on another machine cannot be judged; start it without isolation';
const READ_ONLY = 'nothing may change before the plan is accepted; finish with your plan as the last message';
// Denials by these rules are violations too: the second one revokes the agent.
const FORBIDDEN = ['change-guardrails', 'leak-secrets'];
const STOPPED = 'Mandate has stopped this turn, so the call did not run. You will be told when to continue.';

interface TaskRules {
  readonly rules: RuleSet;
  readonly version: string | undefined;
}

/** Returns the rules of a task's start. It may have started under a file without `version`. */
async function loadTaskRules({ coding, deps }: CallOptions): Promise<TaskRules> {
  const { version, ...rules } = JSON.parse(coding.rules) as RuleSet & { readonly version?: string };
  const [text = ''] = version === undefined ? [] : Object.values(await deps.store.rules.mapTexts([version]));
  if (!loadPastRules(text).isUnversioned) return { rules, version };
  return { rules: { ...rules, lines: keepUnversionedRestrictions(rules.lines) }, version };
}

/** Judges and records the calls of one turn. */
export class TurnCalls {
  /** How many calls were let through. */
  allowed = 0;
  /** Called when calls start or stop to wait for people. */
  onWaiting: (isWaiting: boolean) => void = () => undefined;
  /** The variables of the client, which name its folders for this task. */
  variables: Env = {};
  private waiting = 0;
  private readonly options: CallOptions;
  private readonly rules: RuleSet;
  private readonly version: string | undefined;

  static async create(options: CallOptions): Promise<TurnCalls> {
    return new TurnCalls(options, await loadTaskRules(options));
  }

  private constructor(options: CallOptions, { rules, version }: TaskRules) {
    this.options = options;
    this.version = version;
    // Trying rules out is for people who watch their agent.
    this.rules = withConditions({ ...rules, isShadow: false });
  }

  /** Returns why a call is refused, or undefined if it may run. */
  async answer(message: string, gone: AbortSignal): Promise<string | undefined> {
    const whole = readHookCall(this.options.adapter, message);
    const { decision: judged, refusal } = this.decide(whole);
    // The judge reads the call as it will run. People and records get it without the user's secrets.
    const { secrets } = this.options.deps.passed ?? {};
    const call = { ...whole, input: maskSecrets(whole.input, secrets) };
    const texts = omitUndefined({ ...toCodedReason(judged), reason: judged.reason });
    const decision = { ...judged, ...maskSecrets(texts, secrets) };
    const after = await this.options.events.updateAgent((changing) => {
      if (isAgentWorking(changing.agent) && !askAboutBudget(changing))
        recordCall(changing, call, decision, this.version);
    });
    if (refusal !== undefined) return refusal;
    if (!isAgentWorking(after)) return STOPPED;
    const { agent, deps } = this.options;
    const runEnded = await deps.gate.checkRun(agent.spec.runId, gone);
    if (runEnded !== undefined) return runEnded;
    const called = { agent: agent.spec.stage.agent.id, tool: call.tool };
    const { pause } = await deps.store.agentSessions.getStatus(toSessionId(call), called);
    if (pause !== undefined) return explainPause(pause);
    const rejection = deps.gate.isNeeded(call, decision) ? await this.askPeople(call, decision, gone) : undefined;
    if (rejection === undefined) this.allowed += 1;
    return rejection;
  }

  private decide(call: HookCall): { readonly decision: RuleDecision; readonly refusal?: string } {
    const { adapter, agent, coding, deps } = this.options;
    const deny = (rule: string, because: string): ReturnType<TurnCalls['decide']> => ({
      decision: { verdict: 'deny', rule, because },
      refusal: `Denied: ${because}.`,
    });
    // The clone holds only the agent's own work, and git must not run what the agent has configured there.
    const local = { ...createLocalContext(call.folder, false), project: toPosixPath(coding.tree), session: OWN_WORK };
    // The clone's own branch is named after the base, but the work is pushed to another one.
    const branch = branchOf(agent.spec);
    const context = addMoves({ ...local, branch }, deps.hostEnv, this.variables, { MANDATE_DATA: deps.dataFolder });
    const commands = judgeInTime(call, context);
    const decision = decideCall(call, context, this.rules, commands);
    const isForbidden = decision.verdict === 'deny' && FORBIDDEN.includes(decision.rule);
    const delivery = judgeCall(call, context, DELIVERY, commands);
    if (!isForbidden && delivery.verdict === 'deny')
      return deny('deliver', `${delivery.because}; leave your work in this folder`);
    if (decision.verdict === 'deny') return { decision, refusal: explainDenial(decision, call) };
    if (call.input['isolation'] === 'remote') return deny('remote-agent', ONLY_HERE);
    const isReading = decision.verdict === 'allow' && TASK_CLIENTS[adapter].planTools.test(call.tool);
    return agent.phase === 'PLAN' && !isReading ? deny('plan', READ_ONLY) : { decision };
  }

  private async askPeople(call: HookCall, decision: RuleDecision, gone: AbortSignal): Promise<string | undefined> {
    const { agent, events, deps } = this.options;
    const { runId: run, stage, requester } = agent.spec;
    const named = decision.terms?.approvers;
    // A starter mustn't approve the commands of an agent that they steer.
    const rule = { requesterMayDecide: agent.spec.isNamed !== true };
    const {
      title: _title,
      approvers,
      ...settings
    } = named === undefined ? overseerOf(agent.spec) : { approvers: named, rule };
    const repository = path.basename(foldersOf(agent.spec, deps).checkout);
    const terms = {
      approvers,
      waitSeconds: HOOK_SECONDS - 60,
      request: {
        ...settings,
        onTimeout: 'reject' as const,
        requester,
        run,
        stage: stage.name,
        actingAgent: stage.agent.id,
        context: { repository },
      },
      onWaiting: async (requestId: string) =>
        void (await events.updateAgent((changing) => addRequest(changing, requestId))),
    };
    if ((this.waiting += 1) === 1) this.onWaiting(true);
    try {
      const rules = { rules: this.rules, ...omitUndefined({ version: this.version }) };
      const answer = await deps.gate.ask({ runId: run, call, decision, rules }, terms, gone);
      if (answer.verdict !== 'allow') return answer.reason;
      // The agent may have been revoked while the call waited.
      return isAgentWorking(await events.updateAgent(() => undefined)) ? undefined : STOPPED;
    } finally {
      if ((this.waiting -= 1) === 0) this.onWaiting(false);
    }
  }
}

function recordCall(
  changing: AgentLifecycle,
  call: HookCall,
  { verdict, rule, line, lines, because, grounds }: RuleDecision,
  rulesVersion: string | undefined,
): void {
  const { phase } = changing.agent;
  const title = createCallTitle(call);
  addUsage(changing, { calls: 1 });
  const why = verdict === 'allow' ? {} : { rule, because, ...omitUndefined({ grounds, line, lines, rulesVersion }) };
  changing.addFact('agent.event', { phase, event: 'call', tool: call.tool, title, verdict, ...why });
  // An agent cannot know which of its client's tools count as reading.
  if (verdict !== 'deny' || rule === 'plan') return;
  if (FORBIDDEN.includes(rule)) {
    const message = describeForbiddenCall(changing.agent.spec.stage.agent.id, rule, title);
    changing.applyViolation('FORBIDDEN_ACTION', message, { rule, call: title });
  }
  changing.applyReportedError(CALL_DENIED, `${title} (rule ${rule})`, []);
}

function addRequest(changing: AgentLifecycle, requestId: string): void {
  const { coding } = changing.agent;
  if (coding === undefined) return;
  const callRequests = [...new Set([...(coding.callRequests ?? []), requestId])];
  changing.agent = { ...changing.agent, coding: { ...coding, callRequests } };
}
