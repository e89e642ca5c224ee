import { randomUUID } from 'node:crypto';
import { describeEffectStop } from '../../activities/dispatch/trial-outcome.ts';
import { ToolCall } from '../../contract/call/call.ts';
import type { LocalTrialQuery, TrialAnswer, TrialOutcome, Unchecked } from '../../contract/call/trial.ts';
import { findConfiguredTool, NO_KINDS } from '../../contract/rules.ts';
import { createFrameworkEntrance } from '../../integrations/calls/entrances/framework.ts';
import { judgeRunTool, predictRunTool } from '../../integrations/coding-judge/run-call.ts';
import { listFacts } from '../../judge/tool-rules.ts';
import { splitTrialInput } from '../../kinds/trial-input.ts';
import type { ActionRules } from '../../rules/action-rules.ts';
import type { Store } from '../../store/open.ts';
import { checkAgentKey, LapsedKey } from '../api/agent-key.ts';
import type { ShownRules } from './rule-sets.ts';
import type { SceneQuery, TrialScene } from './trial-scene.ts';
import { createPlace, tryHookCall, tryServerCall } from './try-coding-call.ts';

/** Returns what would happen to a call now. Nothing is stored, charged, sent or executed. */
export async function tryGate(given: LocalTrialQuery, scene: TrialScene): Promise<TrialAnswer> {
  const isLimited = scene.store.visibility !== undefined;
  // A conversation, a key or an agent of their choice would let a person probe other people's calls.
  const own = isLimited
    ? { agent: given.via === 'key' ? given.agent : undefined, session: undefined, key: undefined }
    : {};
  const query = { ...given, ...own };
  const outcome = await tryEntrance({ ...query, agent: query.agent ?? `agent-${randomUUID()}` }, scene);
  return { ...outcome, unchecked: listUnchecked(query, outcome, scene) };
}

/** The faults of a file count, although its page shows the last valid version. */
export function toSceneRules({ loaded, source, kinds }: ShownRules): Pick<TrialScene, 'loaded' | 'kinds'> {
  return { loaded: source?.faults ? { ...loaded, faults: source.faults } : loaded, ...(kinds && { kinds }) };
}

function tryEntrance(query: SceneQuery, scene: TrialScene): Promise<TrialOutcome> {
  switch (query.via) {
    case 'key':
      return tryOwnCall(query, scene);
    case 'run':
      return tryInRun(query, scene);
    case 'hook':
      return tryHookCall(query, scene);
    case 'mcp':
      return tryServerCall(query, scene);
  }
}

async function tryOwnCall(query: SceneQuery, { calls, store, loaded }: TrialScene): Promise<TrialOutcome> {
  const { agent, tool, input, context, key, session = randomUUID() } = query;
  if (!(await hasValidKey(agent, store.unfiltered))) return { outcome: 'refused', cause: 'no_key', because: '' };
  const given = ToolCall.parse({ session, tool, input, context, key, attempt: randomUUID() });
  return calls.tryCall({ agent, given, entrance: createFrameworkEntrance(given, async () => loaded) }, store);
}

async function hasValidKey(agent: string, store: Store): Promise<boolean> {
  for (const { id, isStartKey } of await store.tokens.list({ principal: agent })) {
    try {
      await checkAgentKey(id, store);
      if (!isStartKey) return true;
    } catch (error) {
      if (!(error instanceof LapsedKey) && !isStartKey) throw error;
    }
  }
  return false;
}

async function tryInRun(query: SceneQuery, scene: TrialScene): Promise<TrialOutcome> {
  const { agent, tool: kind, input, parsed = input, context } = query;
  const { calls, store, loaded, kinds = NO_KINDS } = scene;
  const runTool = findConfiguredTool(kind, kinds);
  const getPlace = (): ReturnType<typeof createPlace> => createPlace(runTool?.folder ?? '/', scene);
  if (runTool !== undefined) {
    const { verdict, rule, because, grounds } = predictRunTool(runTool, input, loaded, getPlace, context);
    const byRules = { cause: 'rules', because, grounds } as const;
    if (verdict === 'deny' && (runTool.isReading || rule === 'context')) return { outcome: 'refused', ...byRules };
    if (runTool.isReading) {
      // A read has no claim, so only a stop holds it.
      const subject = { run: randomUUID(), agent, kind, target: {} };
      const stop = await store.unfiltered.claims.findStopOfEffects({ ...subject, part: 'agents' });
      return stop === undefined ? { outcome: 'runs', ...byRules } : describeEffectStop(stop, subject);
    }
  }
  const rules: ActionRules = {
    kinds: kinds.ruled,
    configured: kinds,
    listJudged: async () => [],
    load: async () => loaded,
    judgeServerTool: (_name, each, _loaded, facts) => runTool && judgeRunTool(runTool, each, loaded, getPlace, facts),
  };
  const split = splitTrialInput(kind, input);
  const written = split ?? { action: { kind, target: {}, payload: parsed } };
  return calls.tryAction({ agent, ...written, isLoaded: split !== undefined, facts: context, rules }, store);
}

function listUnchecked(query: LocalTrialQuery, { outcome, cause }: TrialOutcome, scene: TrialScene): Unchecked[] {
  const { via, agent, tool, input, context, session } = query;
  const isStopped = cause === 'stopped' || cause === 'revoked' || cause === 'no_key';
  if (isStopped) return [];
  const isRead = via === 'run' && scene.kinds?.reads?.includes(tool) === true;
  const isAction = via === 'run' && !isRead;
  // Nothing that has happened can lift a denial, and a hook answers most allowed calls without asking the gate.
  const mayChange = !(outcome === 'refused' && cause === 'rules');
  const hasHistory = mayChange && !isRead && !(via === 'hook' && outcome !== 'asks');
  const isLimited = scene.store.visibility !== undefined;
  const unchecked: Partial<Record<Unchecked, boolean>> = {
    facts: via !== 'hook' && context === undefined && listFacts(scene.loaded.rules, tool).length > 0,
    kind: isAction && splitTrialInput(tool, input) === undefined,
    pipeline: isAction && mayChange,
    hidden: isLimited && mayChange,
    agent: !isLimited && mayChange && agent === undefined,
    conversation: !isLimited && hasHistory && via !== 'run' && (via !== 'key' || session === undefined),
  };
  return (Object.keys(unchecked) as Unchecked[]).filter((each) => unchecked[each]);
}
