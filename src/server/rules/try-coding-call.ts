import { randomUUID } from 'node:crypto';
import { addReason, describeSessionStop } from '../../activities/dispatch/trial-outcome.ts';
import { ToolCall } from '../../contract/call/call.ts';
import type { TrialOutcome } from '../../contract/call/trial.ts';
import { isCodingClient } from '../../contract/coding-clients.ts';
import type { ServerTool } from '../../contract/mcp.ts';
import { createServerToolEntrance, withKnownFacts } from '../../integrations/calls/entrances/mcp.ts';
import { explainHiddenCommands, needsGate, toGateCall } from '../../integrations/calls/hook/ask-people.ts';
import type { HookRules } from '../../integrations/coding-judge/hook/faults.ts';
import { createLocalContext } from '../../integrations/coding-judge/local-context.ts';
import { NO_RULES } from '../../integrations/coding-judge/projects/other-projects.ts';
import { showsChange } from '../../integrations/coding-judge/visible-change.ts';
import { findWrappedTool } from '../../integrations/mcp/wrapped-tool.ts';
import { loadHookRules } from '../../integrations/project-rules/hook-rules.ts';
import type { Context } from '../../judge/context.ts';
import { listDefaultApprovers } from '../../policy/approval/default-approvers.ts';
import { describeTarget } from '../../policy/pause.ts';
import { judgeTrialCall } from '../agent-calls/judge-call.ts';
import { isFreeToRead } from '../mcp/reading.ts';
import type { SceneQuery, TrialScene } from './trial-scene.ts';

const SERVER_TOOL = /^([\w.-]+)\/([\w.-]+)$/;

export function createPlace(folder: string, { mayReadFiles }: Pick<TrialScene, 'mayReadFiles'>): Context {
  const local = createLocalContext(folder, true);
  return mayReadFiles ? local : { ...local, readFile: () => undefined };
}

/** Returns the tool of a wrapped server. `SERVER/TOOL` also names one that this machine doesn't know. */
export function findServerTool(
  tool: string,
  folder: string,
  { agentCalls }: Pick<TrialScene, 'agentCalls'>,
): { readonly serverTool: ServerTool; readonly isWrapped: boolean } | undefined {
  const { dataFolder, env = {} } = agentCalls ?? {};
  const wrapped = dataFolder === undefined ? undefined : findWrappedTool(tool, folder, { dataFolder, env });
  if (wrapped !== undefined) return { serverTool: wrapped, isWrapped: true };
  const [, server, name] = SERVER_TOOL.exec(tool) ?? [];
  if (server === undefined || name === undefined) return undefined;
  return { serverTool: { server, name, isReading: false, folder }, isWrapped: false };
}

/** Tries the first call of a new session through its hook. */
export async function tryHookCall(query: SceneQuery, scene: TrialScene): Promise<TrialOutcome> {
  const { agent, tool, input, folder = '/' } = query;
  const { calls, store, loaded, agentCalls } = scene;
  const session = randomUUID();
  const { stop, pause } = await store.unfiltered.agentSessions.getStatus(`${agent}/${session}`, { agent, tool });
  if (stop !== undefined) return describeSessionStop(stop);
  if (pause !== undefined) {
    const because = addReason(`${pause.by ?? 'a policy'} paused ${describeTarget(pause.target)}`, pause.reason);
    return { outcome: 'refused', cause: 'paused', because };
  }

  const place = createPlace(folder, scene);
  const load = (project: string): HookRules => {
    if (project === place.project) return loaded;
    return scene.mayReadFiles ? loadHookRules(project, agentCalls?.dataFolder) : { rules: NO_RULES };
  };
  const client = isCodingClient(agent) ? agent : undefined;
  const decision = await judgeTrialCall({ tool, input, client }, place, agentCalls ?? {}, load);
  const { verdict, because, grounds } = decision;
  if (verdict === 'deny') return { outcome: 'refused', cause: 'rules', because, grounds };
  if (!needsGate({ tool }, decision, calls))
    return { outcome: 'runs', cause: loaded.rules.isShadow ? 'shadow' : 'rules', because, grounds };

  // At the gate, any client will do for an agent that has done nothing yet.
  const call = { ...(client ? { client } : ({ client: 'claude', agent } as const)), session, folder, tool, input };
  const hidden = explainHiddenCommands(call);
  if (hidden !== undefined) return { outcome: 'refused', cause: 'other', because: hidden };
  const terms = { approvers: listDefaultApprovers(agentCalls ?? {}), waitSeconds: 0 };
  return calls.tryCall(toGateCall(call, decision, terms), store);
}

/** Tries the first call of a new session through a wrapped MCP server. */
export async function tryServerCall(query: SceneQuery, scene: TrialScene): Promise<TrialOutcome> {
  const { agent, input, context, folder = '/' } = query;
  const { calls, store, loaded } = scene;
  const found = findServerTool(query.tool, folder, scene)?.serverTool;
  if (found === undefined) return { outcome: 'refused', cause: 'other', because: 'no wrapped server has this tool' };
  const serverTool = { ...found, isReading: found.isReading && !showsChange(found, input) };
  const [tool, session] = [`${found.server}/${found.name}`, randomUUID()];
  const rules = { folder, loadRules: async () => loaded, createContext: () => createPlace(folder, scene) };
  const entrance = createServerToolEntrance(rules, serverTool, input, withKnownFacts(context));

  if (serverTool.isReading && (await isFreeToRead(tool, calls, () => entrance.judge(input)))) {
    const { stop, pause } = await store.unfiltered.agentSessions.getStatus(`${agent}/${session}`, { agent, tool });
    if (stop !== undefined) return describeSessionStop(stop);
    const { because, grounds } = await entrance.judge(input);
    if (pause === undefined) return { outcome: 'runs', cause: 'rules', because, grounds };
  }
  const given = ToolCall.parse({ session, tool, input, key: session, attempt: randomUUID() });
  return calls.tryCall({ agent, given, entrance }, store);
}
