import type { AgentRunInput } from '../../contract/agent/agent.ts';
import type { AgentRepository } from '../../contract/run/pipeline.ts';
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
  artifacts: 'keep',
  conduct: 'keep',
  lastErrors: () => [],
  acknowledged: () => [],
  revocation: 'keep',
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
  stage: emptyAgentStage,
  requester: 'keep',
  isNamed: 'keep',
  namedPipeline: 'keep',
  isRequesterKey: 'keep',
  rechecksByDefault: 'keep',
  inputs: () => ({}),
  artifacts: 'keep',
  names: () => ({}),
  baseDirectory: 'keep',
  chaos: 'keep',
  enforcement: 'keep',
};

/** Keeps what the track record of an agent needs. */
export function emptyAgent(agent: AgentRecord): AgentRecord {
  const emptied = eraseFields(agent, AGENT, 'drop');
  const { revocation, coding } = agent;
  // A coding agent's revocation quotes its calls.
  return revocation && coding ? { ...emptied, revocation: { ...revocation, reason: REMOVED } } : emptied;
}

function emptyAgentStage({
  plan: _plan,
  task: _task,
  repository,
  ...stage
}: AgentRunInput['stage']): AgentRunInput['stage'] {
  const agent = { ...stage.agent, objective: REMOVED };
  return { ...stage, agent, ...(repository && { repository: emptyRepository(repository) }) };
}

/** Removes the texts from GitHub. The ids of the comments stay, so that no later task answers them again. */
function emptyRepository({ feedback, issue, ...repository }: AgentRepository): AgentRepository {
  return {
    ...repository,
    ...(feedback && { feedback: { ...feedback, files: [] } }),
    ...(issue && { issue: { ...issue, files: [] } }),
  };
}
