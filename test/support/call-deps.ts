import type { CallDeps } from '../../src/integrations/calls/deps.ts';
import { createCalls, type Calls } from '../../src/integrations/calls/gate.ts';
import { createAgentRules } from '../../src/rules/agent-rules.ts';
import type { Mandate } from './open-mandate.ts';

type Parts = Pick<Mandate, 'client' | 'config' | 'store'>;

/** Governs calls as `mandate serve` does, with ana as the person who runs the agents. */
export function createCallsOn(mandate: Parts, rulesFile?: string): Calls {
  return createCalls(createCallDeps(mandate, rulesFile));
}

export function createCallDeps(mandate: Parts, rulesFile?: string): CallDeps {
  const { client, config, store } = mandate;
  const rules = createAgentRules(store, rulesFile);
  return {
    ...config,
    client,
    store,
    user: 'ana',
    trustNamespace: config.trustNamespace ?? false,
    limits: { limits: config.hardening, perAgent: config.hardening?.perAgent },
    loadRules: rules.load,
    loadAppliedRules: rules.loadApplied,
  };
}
