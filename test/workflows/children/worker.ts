// A worker in a separate process, for tests that kill it. It can stop forever at one exact point of an execution, which
// it reports on standard output.
import { NativeConnection } from '@temporalio/worker';
import { readConfig, getStoreLocation } from '../../../src/config/config.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { openStore, type Store } from '../../../src/store/open.ts';
import { createWorkers } from '../../../src/worker/create-workers.ts';
import { describeHost } from '../../../src/worker/host.ts';
import { installQuietRuntime } from '../../../src/testing/runtime.ts';
import { LAX_RULES } from '../../support/open-mandate.ts';
import type { ChildOptions } from '../../support/start-child-worker.ts';

const { address, namespace, bundle, roles, holdAt, holdKinds } = JSON.parse(process.argv[2] ?? '') as ChildOptions;

installQuietRuntime();
const config = { ...readConfig(process.env), approvalRules: MinimumApprovalRules.parse(LAX_RULES) };
const store = await openStore(getStoreLocation(config));
const workers = await createWorkers({
  host: describeHost(process.env, process.cwd()),
  connection: await NativeConnection.connect({ address }),
  namespace,
  config,
  store: { ...store, requests: holding(store.requests), ...holdingAgents(store) },
  roles,
  makeDraftKey: true,
  bundle: { codePath: bundle },
});
process.stdout.write('ready\n');
await Promise.all(workers.map((worker) => worker.run()));

function holding(requests: Store['requests']): Store['requests'] {
  switch (holdAt) {
    case 'before the claim':
    case 'after the claim':
      return {
        ...requests,
        async claimRequestEffect(...given) {
          if (holdKinds?.includes(given[1].kind) === false) return requests.claimRequestEffect(...given);
          if (holdAt === 'after the claim') await requests.claimRequestEffect(...given);
          return hold();
        },
      };
    case 'before the settlement':
      return { ...requests, settleRequestEffect: hold };
    case 'before the program':
    case 'after the proposal':
    case undefined:
      return requests;
  }
}

function holdingAgents({ agents, agentLogs }: Store): Pick<Store, 'agents' | 'agentLogs'> {
  return {
    agentLogs: holdAt === 'before the program' ? { ...agentLogs, get: hold } : agentLogs,
    agents:
      holdAt === 'after the proposal'
        ? {
            ...agents,
            async judgeProposalOnce(...given) {
              await agents.judgeProposalOnce(...given);
              return hold();
            },
          }
        : agents,
  };
}

function hold(): Promise<never> {
  process.stdout.write('held\n');
  return new Promise(() => undefined);
}
