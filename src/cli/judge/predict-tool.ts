import type { Config } from '../../config/config.ts';
import { TOOL_CALL } from '../../contract/call/call.ts';
import type { LocalTrialQuery, TrialAnswer, Unchecked } from '../../contract/call/trial.ts';
import { listReadNames } from '../../contract/dispatch/mcp-server.ts';
import type { ToolJudgement } from '../../judge/tool-rules.ts';
import {
  minimumRuleForCall,
  minimumRuleForRuledKind,
  type MinimumApprovalRule,
} from '../../policy/approval/approval-rules.ts';
import { askGate, requireApproval } from './ask-gate.ts';

interface ToolPrediction {
  /** Missing if nothing is known beyond the rules' verdict. */
  readonly answer?: TrialAnswer | undefined;
  readonly unchecked: readonly Unchecked[];
}

/** Returns what would become of the rules' verdict at the server. */
export async function predictTool(
  query: LocalTrialQuery,
  { verdict }: ToolJudgement,
  config: Config,
): Promise<ToolPrediction> {
  // Budgets and limits belong to an agent, so the server can't try a call without one.
  const lacksAgent = query.via === 'key' && query.agent === undefined;
  const answer = lacksAgent ? undefined : await askGate(query, config);
  if (answer !== undefined) return { answer, unchecked: answer.unchecked };
  if (verdict === 'deny') return { unchecked: [] };

  const minimum = verdict === 'allow' ? findOwnMinimum(query, config) : undefined;
  return { answer: minimum && requireApproval(minimum), unchecked: [lacksAgent ? 'caller' : 'server'] };
}

function findOwnMinimum({ via, tool }: LocalTrialQuery, config: Config): MinimumApprovalRule | undefined {
  const { approvalRules, mcpServers } = config;
  if (via !== 'run') return minimumRuleForCall(approvalRules, { kind: TOOL_CALL, target: { tool } });
  if (listReadNames(mcpServers).includes(tool)) return undefined;
  return minimumRuleForRuledKind(approvalRules, tool);
}
