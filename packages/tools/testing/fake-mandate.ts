import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { flushReports } from '../reports.ts';
import { toRecord } from './actions.ts';
import { createDecisions } from './decisions.ts';
import { setVariables } from './environment.ts';
import { createFakeServer } from './server.ts';
import { setTimeout, State } from './state.ts';
import type { FakeMandate, FakeMandateOptions } from './types.ts';
import { chooseFor } from './verdicts.ts';

// Vitest and Jest end a test after five seconds, and would hide the explanation.
const TIMEOUT_SECONDS = 3;
// A call that is on its way must still learn of the end. It would retry a closed port for five minutes.
const LINGER_MS = 5_000;

/** Starts a Mandate in this process, and points MANDATE_URL and MANDATE_AGENT_KEY at it until `stop`. */
export async function startFakeMandate(options: FakeMandateOptions = {}): Promise<FakeMandate> {
  const { timeoutSeconds = TIMEOUT_SECONDS } = options;
  if (typeof timeoutSeconds !== 'number' || !(timeoutSeconds > 0))
    throw new TypeError(`timeoutSeconds is ${timeoutSeconds}. It must be a number above 0.`);
  const state = new State(timeoutSeconds);
  const agentKey = `fake-${randomUUID()}`;
  // A test that forgets `stop` must still end.
  const server = createFakeServer(state, agentKey).listen(0, '127.0.0.1').unref();
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const restoreVariables = setVariables({ MANDATE_URL: url, MANDATE_AGENT_KEY: agentKey });

  async function stop(): Promise<void> {
    // A report that is sent later would reach the Mandate of the restored variables.
    await flushReports();
    state.isStopped = true;
    state.announceChange();
    setTimeout(() => server.close(), LINGER_MS).unref();
    restoreVariables();
    if (state.failures.length > 0) throw state.failures[0];
  }

  let stopping: Promise<void> | undefined;
  return {
    url,
    agentKey,
    get calls() {
      state.markOverdue();
      return state.actions.map(toRecord);
    },
    allow: (tool, terms) => void state.choices.push(chooseFor(tool, { ...terms, verdict: 'allow' })),
    ask: (tool, terms) => void state.choices.push(chooseFor(tool, { ...terms, verdict: 'ask' })),
    deny: (tool, terms) => void state.choices.push(chooseFor(tool, { ...terms, verdict: 'deny' })),
    judge(choose) {
      state.choices.push(choose);
      state.readsFacts = true;
    },
    onRequest: (decide) => void (state.onRequest = decide),
    ...createDecisions(state),
    stop: () => (stopping ??= stop()),
  };
}
