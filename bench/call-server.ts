import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { Pool } from 'undici';
import { getStoreLocation, readConfig } from '../src/config/config.ts';
import type { CallAnswer, OutcomeAnswer } from '../src/contract/call/call.ts';
import { openStore } from '../src/store/open.ts';
import { issueAgentKey } from '../test/support/agent-key.ts';
import { bareActivities } from './bare-activities.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import { BODY } from './variant.ts';

const PROGRAM = fileURLToPath(new URL('../bin/mandate.js', import.meta.url));
const RULES = `version: 2
approvers: [ana]
allow: [{ tool: post, when: size(input.to) <= 10, budget: { max: 10000000, per: 24h } }]`;

/** A process of `mandate serve`, whose rules allow the tool `post` under a condition and a budget. */
export interface CallServer {
  readonly url: string;
  post<Answer>(key: string, route: string, body: object, signal?: AbortSignal): Promise<Answer>;
  /** Asks for an allowed call, makes its delivery, and reports the outcome. `hasRemark` adds a `reason` to compare. */
  call(key: string, session: string, hasRemark?: boolean): Promise<void>;
  stop(): Promise<void>;
}

/** Returns a key for each agent. */
export async function issueKeys({ settings }: BenchEnvironment, agents: readonly string[]): Promise<string[]> {
  const store = await openStore(getStoreLocation(readConfig(settings)));
  await store.migrate();
  const keys: string[] = [];
  for (const agent of agents) keys.push(await issueAgentKey(store, agent));
  await store.close();
  return keys;
}

export async function startCallServer(
  { folder, settings, receiver }: BenchEnvironment,
  variables: Readonly<Record<string, string>> = {},
): Promise<CallServer> {
  const rules = path.join(folder, 'tools.rules.yaml');
  await writeFile(rules, RULES);
  const serve = spawn(process.execPath, [PROGRAM, 'serve', '--listen', '127.0.0.1:0', '--json'], {
    env: { ...process.env, ...settings, MANDATE_RULES: rules, ...variables },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = once(serve, 'exit');
  const [printed] = await Promise.race([once(serve.stdout, 'data'), ended]);
  const { page: url } = JSON.parse(String(printed)) as { page: string };
  const pool = new Pool(url);
  const post: CallServer['post'] = async (key, route, body, signal) => {
    const sent = { headers: { authorization: `Bearer ${key}` }, body: JSON.stringify(body), signal: signal ?? null };
    return (await pool.request({ method: 'POST', path: route, ...sent })).body.json() as never;
  };
  return {
    url,
    post,
    async call(key, session, hasRemark = false) {
      const attempt = randomUUID();
      const input = { ...BODY, id: randomUUID(), ...(hasRemark && { reason: 'The customer has asked for it.' }) };
      const call = { session, tool: 'post', input, attempt, ...(hasRemark && { remarks: true }) };
      const answer = await post<CallAnswer>(key, '/api/calls', call);
      if (answer.status !== 'run') throw new Error(`The call was not allowed: ${JSON.stringify(answer)}`);
      await bareActivities.post({ id: answer.id, url: receiver.url, body: BODY });
      const outcome = { attempt, outcome: 'happened', result: 'sent' };
      const { status } = await post<OutcomeAnswer>(key, `/api/calls/${answer.id}/outcome`, outcome);
      if (status !== 'recorded') throw new Error(`The outcome of call ${answer.id} was not recorded.`);
    },
    async stop() {
      await pool.destroy();
      serve.kill('SIGTERM');
      await ended;
    },
  };
}
