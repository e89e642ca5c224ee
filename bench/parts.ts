import type { BenchEnvironment } from './bench-environment.ts';
import { describeMachine } from './machine.ts';
import type { Measured, PartResult } from './part-result.ts';
import type { Size } from './sizes.ts';

type Measure = (environment: BenchEnvironment, size: Size, postgresql: string | undefined) => Promise<Measured>;

const LOCAL_POSTGRESQL = 'postgresql://postgres@127.0.0.1:5432/postgres';

// Each part loads only its own code, so that its process stays small.
export const PARTS: Readonly<Record<string, Measure>> = {
  action: async (environment, size) => (await import('./measure-action.ts')).measureAction(environment, size, progress),
  memory: async (environment, { memory }) => (await import('./measure-memory.ts')).measureMemory(environment, memory),
  tools: async (environment, size) => (await import('./measure-tools.ts')).measureTools(environment, size),
  load: async (_, { load }, postgresql = LOCAL_POSTGRESQL) =>
    (await import('./measure-load.ts')).measureLoad(postgresql, load, progress),
  due: async (environment, { due }, postgresql) => ({
    scaled: await (await import('./measure-due.ts')).measureDue(environment, due, postgresql, progress),
    scale: { few: due.few, many: due.many, things: 'finished' },
  }),
  storage: async (_, { storage }, postgresql = LOCAL_POSTGRESQL) =>
    (await import('./measure-storage.ts')).measureStorage(postgresql, storage, progress),
  revocation: async (environment, { revocations }) =>
    (await import('./measure-revocation.ts')).measureRevocation(environment, revocations),
  page: async (_, { page, history }) => [
    ...(await (await import('./measure-page.ts')).measurePage(page)),
    ...(await (await import('./measure-page-times.ts')).measurePageTimes(history)),
  ],
  requests: async (_, { requests }) => (await import('./measure-requests.ts')).measureRequests(requests),
  verify: async (_, { requests }) => (await import('./measure-verification.ts')).measureVerification(requests),
  hooks: async (environment, { hooks }) => [
    ...(await (await import('./measure-hooks.ts')).measureHooks(environment, hooks)),
    ...(await import('./measure-judge.ts')).measureJudge(environment),
    ...(await import('./measure-large-rules.ts')).measureLargeRules(),
  ],
  mcp: async (environment, { mcpCalls }) => (await import('./measure-mcp.ts')).measureMcp(environment, mcpCalls),
  'start-up': async (environment, { startUps, calls }) => [
    ...(await (await import('./measure-start-up.ts')).measureStartUp(environment, startUps)),
    ...(await (await import('./measure-commands.ts')).measureCommands(environment, calls)),
  ],
  'team-server': async (environment, { teamServer }) =>
    (await import('./measure-team-server.ts')).measureTeamServer(environment, teamServer),
  task: async (environment, { startUps }) => (await import('./measure-task.ts')).measureTask(environment, startUps),
  'workflow-agents': async (environment, { workflowAgents }) =>
    (await import('./measure-workflow-agents.ts')).measureWorkflowAgents(environment, workflowAgents, progress),
  'built-in-agent': async (environment, { jobs }) =>
    (await import('./measure-built-in-agent.ts')).measureBuiltInAgent(environment, jobs),
  proposals: async (environment, { workflowAgents }) =>
    (await import('./measure-proposals.ts')).measureProposals(environment, workflowAgents),
  plans: async (environment, { planSteps }) => [
    ...(await (await import('./measure-plans.ts')).measurePlans(environment, planSteps)),
    ...(await (await import('./measure-run-tools.ts')).measureRunTools(environment, planSteps)),
  ],
  'step-cost': async (environment, { stepCost }) =>
    (await import('./measure-step-cost.ts')).measureStepCost(environment, stepCost),
  sessions: async (environment, { planSteps }) =>
    (await import('./measure-sessions.ts')).measureSessions(environment, planSteps),
  recheck: async (environment, size) => (await import('./measure-recheck.ts')).measureRecheck(environment, size),
  'read-diff': async () => (await import('./measure-read-diff.ts')).measureReadDiff(),
  'run-cost': async (environment, { planSteps }) =>
    (await import('./measure-run-cost.ts')).measureRunCost(environment, planSteps),
  inbox: async (environment, { inbox }) => ({
    scaled: await (await import('./measure-inbox.ts')).measureInbox(environment, inbox, progress),
    scale: { few: inbox.few, many: inbox.many, things: 'open' },
  }),
  operations: async (_, { operations }) => ({
    scaled: await (await import('./measure-operations.ts')).measureOperations(operations),
    scale: { few: operations, many: operations * 10, things: 'runs' },
  }),
};

/** The other parts start Mandate as a user would, with a database of its own. */
export const ON_POSTGRESQL = [
  'action',
  'memory',
  'inbox',
  'revocation',
  'tools',
  'load',
  'due',
  'storage',
  'step-cost',
];

/** Measures one part in this process. */
export async function measurePart(measure: Measure, size: Size, postgresql: string | undefined): Promise<PartResult> {
  const { openBenchEnvironment } = await import('./bench-environment.ts');
  const environment = await openBenchEnvironment(progress, postgresql);
  try {
    const machine = await describeMachine(environment.connection, environment.database);
    const measured = await measure(environment, size, postgresql);
    return Array.isArray(measured) ? { machine, figures: measured, scaled: [] } : { machine, figures: [], ...measured };
  } finally {
    await environment.close();
  }
}

export function progress(line: string): void {
  process.stderr.write(`${line}\n`);
}
