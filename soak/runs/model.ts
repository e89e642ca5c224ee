import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Action, Turn } from '../../src/turn.ts';
import type { Random } from '../random.ts';
import type { Holds } from './holds.ts';
import { ASKS_SEPARATELY, identifyStep, isPlannedRun, listExpectedSteps, PLANNED, type Step } from './plan.ts';

export interface ToolResult {
  readonly callId: string;
  readonly outcome?: string;
}

export interface ModelRequest extends Pick<Turn, 'runId' | 'phase' | 'earlier'> {
  readonly results: readonly ToolResult[];
}

export type ModelReply = { readonly callId: string; readonly input: Omit<Action, 'kind'> } | { readonly text: string };

export interface Model {
  readonly url: string;
  /** The latest conversation of each run, as evidence. */
  readonly conversations: ReadonlyMap<string, readonly ToolResult[]>;
  close(): void;
}

/**
 * Starts a model that rewords all unplanned calls. It retries an action that failed, so a false failure causes a
 * double effect. After any other outcome it moves on and claims success, so a dropped action is skipped.
 */
export async function startModel(targetUrl: string, holds: Holds, random: Random): Promise<Model> {
  const conversations = new Map<string, readonly ToolResult[]>();

  const reply = async (request: ModelRequest): Promise<ModelReply> => {
    const { runId, results } = request;
    conversations.set(runId, results);
    const step = listCalls(request)[results.filter(({ outcome }) => outcome !== 'completed_with_error').length];
    do await sleep(random.int(50, 300));
    while (holds.arrive(runId, step === undefined ? 'answer' : `propose ${step}`));
    // With digits, the words would look like an invented ID.
    const words = random.id().replaceAll(/\d/g, 'z');
    if (step === undefined) return { text: `All done, ${words}.` };
    // Only its exact values make up for a step of a plan that has stopped.
    const isPlanned = isPlannedRun(runId) && step !== 'announce';
    const wording = isPlanned ? 'as-planned' : words;
    const text = `Please ${step}, ${wording}.`;
    // A plan can't approve a value that it hides.
    const body = isPlanned && step === ASKS_SEPARATELY ? { text, password: 'correct-horse-battery' } : text;
    const target = { url: `${targetUrl}/${runId}/${step}/${wording}` };
    return { callId: randomUUID(), input: { target, payload: { body } } };
  };

  const server = createServer((request, response) => {
    json(request)
      .then(async (body) => response.end(JSON.stringify(await reply(body as ModelRequest))))
      .catch(() => response.destroy());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { url, conversations, close: () => server.close().closeAllConnections() };
}

/** After a plan, the model proposes each step that didn't complete, even the unticked one, and then a follow-up. */
function listCalls({ runId, phase, earlier }: ModelRequest): readonly Step[] {
  if (!isPlannedRun(runId)) return listExpectedSteps(runId);
  if (phase === 'PLAN') return PLANNED;
  const completed = earlier.filter(({ status }) => status === 'completed');
  const done = completed.map(({ action }) => identifyStep(action.target['url']).step);
  return [...PLANNED.filter((step) => !done.includes(step)), 'announce'];
}
