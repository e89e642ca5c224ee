import type { z } from 'zod';
import type { Calls } from '../../integrations/calls/gate.ts';
import { MandateError } from '../../client/error.ts';
import { OPERATIONS, type AgentOperationName, type AnswerOf, type Operation, type PathOf } from '../../contract/api.ts';
import type { AgentCallHandler } from '../agent-calls.ts';
import type { KeyConnection } from '../agent-calls/answer-laptop.ts';
import type { ServerOptions } from '../routes.ts';

/** A request of an agent with a key. */
export interface AgentRequest<Name extends AgentOperationName> {
  readonly agent: string;
  readonly path: PathOf<Name>;
  readonly input: z.output<(typeof OPERATIONS)[Name]['input']>;
  readonly connection: KeyConnection;
}

type AgentHandlers = {
  readonly [Name in AgentOperationName]: (request: AgentRequest<Name>) => Promise<AnswerOf<Name>>;
};

export function createAgentHandlers({ calls }: ServerOptions, hooks?: AgentCallHandler): AgentHandlers {
  const requireCalls = (): Calls => {
    if (calls === undefined) throw new MandateError('Unavailable', 'This server does not govern the calls of tools.');
    return calls;
  };
  return {
    call: ({ agent, input, connection }) => requireCalls().govern(agent, input, connection),
    watchCall: ({ agent, input }) => requireCalls().watch(agent, input),
    reportCall: ({ agent, path, input, connection }) => requireCalls().report(agent, path.actionId, input, connection),
    waitingCalls: ({ agent, input }) => requireCalls().listWaiting(agent, input),
    withdrawWaitingCalls: ({ agent, input }) => requireCalls().withdrawWaiting(agent, input),
    withdrawCall: ({ agent, path, input }) => requireCalls().withdraw(agent, path.actionId, input),
    dueCalls: ({ agent, input }) => requireCalls().due.list(agent, input),
    leaseCall: ({ agent, path, input }) => requireCalls().due.lease(agent, path.dueId, input),
    releaseCall: ({ agent, path, input }) => requireCalls().due.release(agent, path.dueId, input),
    hook({ agent, input, connection }) {
      if (hooks === undefined) throw new MandateError('Unavailable', 'This server does not accept the calls of hooks.');
      return hooks.answerTeamHook(agent, input, connection);
    },
  };
}

const AGENT_PATHS = Object.values<Operation>(OPERATIONS)
  .filter(({ agents }) => agents !== undefined)
  .map(({ path }) => new RegExp(`^/api${path.replaceAll(/\{\w+\}/g, '[^/]+')}$`));

/** Returns whether a path belongs to an operation for agents. */
export function isAgentPath(path: string): boolean {
  return AGENT_PATHS.some((pattern) => pattern.test(path));
}
