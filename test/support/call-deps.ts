import { createCalls } from '../../src/calls/gate.ts';
import type { Calls } from '../../src/calls/gate.ts';
import { createAgentRules } from '../../src/rules/agent-rules.ts';
import type { Mandate } from './open-mandate.ts';

/** Governs calls as `mandate serve` does, with ana as the person who runs the agents. */
export function createCallsOn(mandate: Pick<Mandate, 'client' | 'config' | 'store'>, rulesFile?: string): Calls {
  const { client, config, store } = mandate;
  const rules = createAgentRules(store, rulesFile);
  return createCalls({
    ...config,
    client,
    store,
    user: 'ana',
    trustNamespace: config.trustNamespace ?? false,
    limits: { limits: config.hardening, perAgent: config.hardening?.perAgent },
    loadRules: rules.load,
    loadAppliedRules: rules.loadApplied,
  });
}
