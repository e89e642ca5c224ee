import { setTimeout as sleep } from 'node:timers/promises';
import type { ChaosCondition } from '../contract/run/chaos.ts';
import type { AgentLifecycle } from '../policy/agent/agent-lifecycle.ts';
import { PHASES, type Phase } from '../policy/agent/phase.ts';
import { isAgentWorking, type AgentRecord } from '../policy/agent/record.ts';
import type { Store } from '../store/open.ts';

const NETWORK_DELAY_MS = 3_000;

/** Injects the fault that the run requested when its agent reaches the phase. */
export async function injectDueFault(
  id: string,
  agent: AgentRecord,
  phase: Phase,
  store: Pick<Store, 'agents' | 'outputs'>,
  signal: AbortSignal,
): Promise<AgentRecord> {
  const condition = findDueFault(agent, phase);
  if (condition === undefined) return agent;
  const { runId: run, stage } = agent.spec;
  if (condition === 'network_delay') await sleep(NETWORK_DELAY_MS, undefined, { signal });
  // The fault stays pending until there are outputs to corrupt.
  if (condition === 'state_corrupted' && (await store.outputs.injectOutputCorruption({ run, stage: stage.name })) === 0)
    return agent;
  return store.agents.update(id, (changing) => {
    applySimulatedFault(changing, condition);
  });
}

// Exceeds every possible budget.
const SPIKE = 1_001;

/** Returns the fault to inject in this phase, or undefined if none is due. */
export function findDueFault({ spec: { chaos }, isStruck }: AgentRecord, phase: Phase): ChaosCondition | undefined {
  if (chaos === undefined || isStruck || PHASES.indexOf(phase) < PHASES.indexOf(chaos.phase)) return undefined;
  return chaos.condition;
}

/** Applies the consequences of a fault to the agent's record. Faults of data and timing are injected elsewhere. */
export function applySimulatedFault(changing: AgentLifecycle, condition: ChaosCondition): void {
  const evidence = { chaos: condition };
  const { id } = changing.agent.spec.stage.agent;
  changing.recordInjectedFault(condition);
  switch (condition) {
    case 'token_revoked':
      return changing.recordFirstRevocation({
        by: 'chaos',
        reason: `A test fault, injected with --chaos, revoked agent ${id}.`,
      });
    case 'lock_lost':
      return void changing.applyViolation(
        'LOCK_EXPIRED',
        `A test fault, injected with --chaos, removed the lock of agent ${id} on its task.`,
        evidence,
      );
    case 'heartbeat_timeout':
      return void changing.applyViolation(
        'HEARTBEAT_TIMEOUT',
        `A test fault, injected with --chaos, stopped the heartbeats of agent ${id}.`,
        evidence,
      );
    case 'error_spike':
      for (let met = 0; met < SPIKE && isAgentWorking(changing.agent); met += 1) {
        changing.applyReportedError(
          'ChaosError',
          `This error in agent ${id} is a test fault, injected with --chaos.`,
          [],
        );
      }
      return;
    case 'none':
    case 'state_corrupted':
    case 'network_delay':
  }
}
