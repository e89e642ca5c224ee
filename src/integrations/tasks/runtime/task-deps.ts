import type { HookRules } from '../../coding-judge/hook/faults.ts';
import type { AgentDeps } from '../../../agent-runtime/agent-deps.ts';
import type { TaskGate } from '../calls/task-gate.ts';

export interface CodingDeps extends AgentDeps {
  /** Returns the rules for coding agents of a checkout, and the mistakes in their file. */
  readonly loadRules: (project: string) => HookRules;
  /** Governs the calls of coding agents that need a person. */
  readonly gate: TaskGate;
}
