import { describeOutput, recordBaseFailures } from './runtime/base-checks.ts';
import { checkClient } from './runtime/check-client.ts';
import { TASK_CLIENTS } from './runtime/clients.ts';
import { prepareClone, type Prepared } from './runtime/prepare.ts';
import type { CodingDeps } from './runtime/task-deps.ts';
import type { AgentLifecycle } from '../../policy/agent/agent-lifecycle.ts';
import { createCommandContext, renderCommand } from '../../policy/run/template.ts';
import { SEPARATE_USER, toCheckedPrerequisite, type AgentDriver } from '../../activities/agent/driver.ts';
import { finishChange } from './finish.ts';
import { runCodingTurn } from './turn.ts';

/** Drives a coding agent, which works in a clone and delivers one commit. */
export function createCodingDriver(own: Pick<CodingDeps, 'loadRules' | 'gate'>): AgentDriver {
  return {
    async checkProgram(spec, folder, { hostEnv, user }) {
      const { adapter, budget, command: given } = spec.stage.agent;
      if (adapter === 'command') throw new Error(`The stage ${spec.stage.name} has no coding agent.`);
      const command = renderCommand(given, createCommandContext(spec, spec.artifacts));
      const { name, reportsUsd } = TASK_CLIENTS[adapter];
      if (user !== undefined)
        return toCheckedPrerequisite('client', undefined, `${name} needs its user's login, but ${SEPARATE_USER}`);
      if (budget.maxUsd !== undefined && !reportsUsd)
        return toCheckedPrerequisite('client', undefined, `${name} reports no prices; use maxTokens instead of maxUsd`);
      const checked = await checkClient(adapter, { env: hostEnv, folder, command });
      if ('fault' in checked) return toCheckedPrerequisite('client', undefined, checked.fault);
      return toCheckedPrerequisite('client', `${command[0] ?? name} ${checked.version}`);
    },

    async prepare(id, spec, deps, signal) {
      const prepared = await prepareClone(id, spec, { ...deps, ...own }, signal);
      if ('fault' in prepared) return prepared;
      return {
        recordChecks: (changing) => recordClone(changing, prepared),
        recordFindings: (changing) => recordBaseFailures(changing, prepared.onBase ?? [], prepared.differences),
      };
    },

    runTurn: (program, agent, events, deps) => runCodingTurn(program, agent, events, { ...deps, ...own }),

    finish: finishChange,
  };
}

function recordClone(
  changing: AgentLifecycle,
  { coding, warning, results, differences }: Exclude<Prepared, { fault: string }>,
): void {
  const warn = (message: string): void =>
    changing.addFact('agent.event', { phase: 'PREFLIGHT', event: 'warning', message });
  if (coding !== undefined) changing.agent = { ...changing.agent, coding };
  if (warning !== undefined) warn(warning);
  const failed = changing.recordChecks('PREFLIGHT', results);
  if (failed !== undefined) {
    const lines = [`${failed.name} failed:`, describeOutput(failed, changing.agent.spec.runId), differences];
    if (coding !== undefined) warn(lines.filter(Boolean).join('\n'));
    changing.failAfterCheck(failed);
  }
}
