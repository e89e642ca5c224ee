import type { Context } from 'hono';
import { z } from 'zod';
import { MandateError } from '../../client/error.ts';
import { LocalTrialQuery, type TrialAnswer } from '../../contract/call/trial.ts';
import { tryParseJson } from '../../contract/json.ts';
import { findProjectFolder } from '../../integrations/coding-judge/local-context.ts';
import { loadHookRules } from '../../integrations/project-rules/hook-rules.ts';
import { filterByToken } from '../../store/read-visibility.ts';
import { isSameSecret } from '../is-same-secret.ts';
import type { ServerOptions } from '../routes.ts';
import { listShownRules } from './rule-sets.ts';
import { toSceneRules, tryGate } from './try-gate.ts';

const LocalTrial = z.strictObject({ query: LocalTrialQuery, tokenId: z.string().optional() });

/** Answers a program's trial. The store of `options` is that of the person who asks. */
export async function answerTrial(
  query: LocalTrialQuery,
  { calls, store, agentCalls }: ServerOptions,
  mayReadFiles: boolean,
): Promise<TrialAnswer> {
  if (calls === undefined) throw new MandateError('Unavailable', 'This server does not govern the calls of tools.');
  const scene = { calls, store, agentCalls, mayReadFiles };
  const { via, agent, tool, folder = '/' } = query;
  if (via === 'hook' || via === 'mcp')
    return tryGate(query, { ...scene, loaded: loadHookRules(findProjectFolder(folder), agentCalls?.dataFolder) });

  const shown = (await listShownRules({ store })).find(({ sort, id, kinds }) =>
    via === 'key' ? sort === 'agent' && id === agent : kinds?.ruled.includes(tool),
  );
  if (shown !== undefined) return tryGate(query, { ...scene, ...toSceneRules(shown) });
  throw new MandateError(
    'InvalidInput',
    via === 'key' ? '"agent" must name an agent with a key.' : `The rules don't govern the kind ${tool}.`,
  );
}

/** Answers `mandate judge` on this machine, which has the hooks' secret. With a token, it only learns what its owner may. */
export async function answerLocalTrial(context: Context, options: ServerOptions): Promise<Response> {
  const secret = options.agentCalls?.hookSecret;
  if (secret === undefined || !isSameSecret(context.req.header('Authorization') ?? '', `Bearer ${secret}`))
    return context.body(null, 403);
  const { data } = LocalTrial.safeParse(tryParseJson(await context.req.text()));
  if (data === undefined) return context.body(null, 400);
  const store = data.tokenId === undefined ? options.store : await filterByToken(options.store, data.tokenId);
  try {
    return context.json(await answerTrial(data.query, { ...options, store }, true));
  } catch (error) {
    if (error instanceof MandateError) return context.text(error.message, 400);
    throw error;
  }
}
