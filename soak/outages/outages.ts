import { setTimeout as sleep } from 'node:timers/promises';
import { OutageProxy } from '../../test/support/outage-proxy.ts';
import { issueKeyPatiently } from '../agent-key.ts';
import type { Environment } from '../environment.ts';
import type { Tally } from '../tally.ts';
import { readFacts, type OutageFacts } from './facts.ts';
import { CREDIT_AGENT } from './plan.ts';
import { recover } from './recover.ts';
import { stageOutage } from './stage.ts';

interface OutagesOptions {
  /** No outage begins after this time, even if a slow machine needs longer for the other disturbances. */
  readonly forMs: number;
  readonly tally: Tally;
  /** Aborts when the other disturbances have ended. */
  readonly leaving: AbortSignal;
}

const BETWEEN_OUTAGES_MS = 60_000;

/** Takes an application in this process through outages of its web server, at least once. Returns what was seen. */
export async function runOutages(
  environment: Environment,
  { forMs, tally, leaving }: OutagesOptions,
): Promise<OutageFacts[]> {
  const { store, soleServer, soleServerUrl } = environment;
  const agentKey = await issueKeyPatiently(store, CREDIT_AGENT);
  const proxy = await OutageProxy.start(soleServerUrl);
  const access = { url: proxy.url, agentKey, retrySeconds: 60 };
  const facts: OutageFacts[] = [];
  const until = Date.now() + forMs;
  try {
    for (;;) {
      const calls = await stageOutage(environment, proxy, { agentKey, leaving });
      tally.count('outages of a web server');
      await recover(environment, calls, { access, leaving });
      for (const call of calls) facts.push(await readFacts(store, call));
      if (Date.now() + BETWEEN_OUTAGES_MS > until) return facts;
      await sleep(BETWEEN_OUTAGES_MS);
    }
  } finally {
    await Promise.all([soleServer.stop(), proxy.close()]);
  }
}
