import type { AgentRunInput } from '../../contract/agent/agent.ts';
import type { AgentRepository, AgentSpec, AgentStage } from '../../contract/run/pipeline.ts';
import type { AgentRecord } from '../agent/record.ts';
import { REMOVED } from '../retention.ts';
import { eraseFields, type Erasure } from './fields.ts';

const AGENT: Erasure<AgentRecord> = {
  spec: (spec) => eraseFields(spec, SPEC),
  phase: 'keep',
  status: 'keep',
  requestId: 'keep',
  asking: 'drop',
  findings: () => [],
  plan: 'drop',
  plansMade: 'keep',
  stepList: 'drop',
  planProgress: 'drop',
  nextList: 'drop',
  revisedList: 'drop',
  earlierPlans: 'drop',
  planFeedback: 'drop',
  comments: 'drop',
  answers: 'drop',
  questionsAsked: 'drop',
  baseline: () => ({}),
  hasRecovered: 'keep',
  isStruck: 'keep',
  deferred: 'drop',
  hasWorked: 'keep',
  program: 'drop',
  workflowTurn: 'drop',
  sessions: 'drop',
  sessionless: 'drop',
  withdrawn: 'drop',
  abandoned: 'drop',
  artifacts: () => [],
  conduct: 'keep',
  lastErrors: () => [],
  acknowledged: () => [],
  revocation: (revocation) => ({ ...revocation, reason: REMOVED }),
  error: 'drop',
  confidence: 'drop',
  round: 'drop',
  feedback: 'drop',
  reviewed: 'drop',
  isVerified: 'drop',
  lastChange: 'drop',
  answer: 'drop',
  summary: 'drop',
  usage: 'keep',
  raisedLimits: 'drop',
  kills: 'drop',
  resumeAt: 'drop',
  coding: 'drop',
  note: 'drop',
  outages: 'drop',
  hasFailedByOutage: 'drop',
  endCause: 'keep',
};

const SPEC: Erasure<AgentRunInput> = {
  runId: 'keep',
  path: 'keep',
  stage: (stage) => eraseFields(stage, STAGE),
  requester: 'keep',
  isNamed: 'keep',
  namedPipeline: 'keep',
  isRequesterKey: 'keep',
  rechecksByDefault: 'keep',
  dryRun: 'keep',
  inputs: () => ({}),
  artifacts: () => [],
  names: () => ({}),
  baseDirectory: 'keep',
  chaos: 'keep',
  enforcement: 'keep',
};

// An agent's stage has its templates filled in, so any of its texts can quote the run's inputs.
const STAGE: Erasure<AgentStage> = {
  kind: 'keep',
  name: 'keep',
  agent: (agent) => eraseFields(agent, STAGE_AGENT),
  repository: emptyRepository,
  plan: 'drop',
  preflight: () => [],
  actions: () => [],
  reads: 'keep',
  scope: 'drop',
  task: 'drop',
  verify: () => [],
  artifacts: 'keep',
  baseline: () => [],
};

const STAGE_AGENT: Erasure<AgentSpec> = {
  id: 'keep',
  adapter: 'keep',
  command: () => [],
  workflow: 'keep',
  model: 'keep',
  sandbox: 'drop',
  objective: () => REMOVED,
  tier: 'keep',
  environment: () => [],
  timeoutSeconds: 'keep',
  repeatable: 'keep',
  heartbeatSeconds: 'keep',
  minConfidence: 'keep',
  budget: ({ overseer: _overseer, overseerAgent: _agent, findings: _findings, ...limits }) => limits,
};

/** Keeps what the track record of an agent needs. */
export function emptyAgent(agent: AgentRecord): AgentRecord {
  return eraseFields(agent, AGENT, 'drop');
}

/** Keeps only the links to GitHub. The ids of the comments stay, so that no later task answers them again. */
function emptyRepository({ feedback, issue }: AgentRepository): AgentRepository {
  return {
    ...(feedback && { feedback: { ...feedback, files: [] } }),
    ...(issue && { issue: { ...issue, files: [] } }),
  };
}
