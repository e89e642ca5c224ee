import { once } from 'node:events';
import type { Fault, OutageProxy, Passing } from '../../test/support/outage-proxy.ts';
import type { Environment } from '../environment.ts';
import { CreditCall } from './call.ts';
import { placeCall } from './place.ts';
import { BEFORE_OUTAGE, DURING_OUTAGE, type Sort } from './plan.ts';

/**
 * Loses answers, kills the web server while tools are running, and starts it again when every call has given up. Each
 * step waits for what it needs, so the order is the same on a slow machine. Returns all calls, also spoiled ones.
 */
export async function stageOutage(
  environment: Environment,
  proxy: OutageProxy,
  { agentKey, leaving }: { readonly agentKey: string; readonly leaving: AbortSignal },
): Promise<CreditCall[]> {
  const { store, soleServer, soleServerUrl } = environment;
  const calls: CreditCall[] = [];
  const answers: Promise<void>[] = [];
  const outage = new AbortController();
  const outageBegun = once(outage.signal, 'abort');

  const start = (sort: Sort, retrySeconds: number): CreditCall => {
    const call = new CreditCall(sort, sort.meets === 'outage at end' ? outageBegun : undefined);
    calls.push(call);
    // Only a refused connection proves that a request never arrived, and the proxy would accept it.
    const url = outage.signal.aborted ? soleServerUrl : proxy.url;
    answers.push(call.make({ url, agentKey, retrySeconds }));
    return call;
  };
  const place = (sort: Sort): Promise<void> => placeCall((seconds) => start(sort, seconds), store, leaving);

  proxy.pick = (request) => pickFault(request, calls);
  await Promise.all(BEFORE_OUTAGE.map(place));
  await soleServer.stop();
  outage.abort();
  await Promise.all(DURING_OUTAGE.map(place));
  await Promise.all(answers);
  await proxy.mend();
  soleServer.start();
  await soleServer.complete();
  return calls;
}

function pickFault({ path, body }: Passing, calls: readonly CreditCall[]): Fault | undefined {
  if (path !== '/api/calls') return undefined;
  const { session, unstarted } = JSON.parse(body) as { readonly session: string; readonly unstarted?: true };
  // This report could overtake its claim, which would rightly become unknown. After the kill, it can't.
  if (unstarted) return 'block';
  return calls.find((call) => call.session === session)?.sort.loss;
}
