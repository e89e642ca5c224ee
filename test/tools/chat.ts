import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, beforeEach, expect } from 'vitest';
import { runApproved, type RunApprovedOptions } from '../../packages/tools/index.ts';
import { issueAgentKey } from '../support/agent-key.ts';
import { CallWorld } from '../support/call-world.ts';
import { catchWarnings, createToolHelpers, errorOf, startServer, type Input } from './support.ts';

/** Starts Mandate for a file. Each test has an agent of its own, and so sees only its own calls. */
export function useChat(rules: string) {
  const chat = {
    world: undefined as unknown as CallWorld,
    access: { url: '', agentKey: '', retrySeconds: 200 },
    warnings: [] as string[],
    approve: createToolHelpers((): CallWorld => chat.world).approve,

    runPass(this: void, tools: RunApprovedOptions['tools'], more: Partial<RunApprovedOptions> = {}) {
      return runApproved({ ...chat.access, tools, onOutcome: () => undefined, ...more });
    },

    /** Passes requests on to Mandate. `intercept` can answer with an error instead, or lose Mandate's answer. */
    startProxy(intercept: (path: string, body: Input) => { code: number; error: object } | 'lost' | undefined) {
      return startServer((request, response) => {
        void (async () => {
          const path = (request.url ?? '').replace('/api', '');
          const body = JSON.parse(Buffer.concat(await request.toArray()).toString()) as Input;
          const fate = intercept(path, body);
          if (typeof fate === 'object') return response.writeHead(fate.code).end(JSON.stringify({ error: fate.error }));
          const answer = await chat.world.post(path, body, { key: chat.access.agentKey });
          const text = await answer.text();
          return fate === 'lost' ? response.destroy() : response.writeHead(answer.status).end(text);
        })();
      });
    },
  };
  beforeAll(async () => {
    chat.world = await CallWorld.start({ rules });
  });
  beforeEach(async () => {
    const agentKey = await issueAgentKey(chat.world.mandate.store, `agent-${randomUUID().slice(0, 8)}`);
    chat.access = { url: chat.world.url, agentKey, retrySeconds: 200 };
    chat.warnings = catchWarnings();
  });
  afterAll(() => chat.world.stop());
  return chat;
}

/** Returns the action of a call that must wait. */
export async function idOf(call: unknown): Promise<string> {
  const { status, actionId = '' } = await errorOf(call as Promise<unknown>);
  expect(status).toBe('waiting');
  return actionId;
}
