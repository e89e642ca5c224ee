import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ASK_IN_FILE, readQuestionPlace, type QuestionPlace } from '../../../files/hook/ask-in.ts';
import type { RuleSet } from '../../../judge/loaded-rules.ts';
import { escapeControls } from '../../../values/plain-text.ts';
import { findTeamServer } from '../../../integrations/hook/team/server.ts';
import { findInboxCause } from '../../../integrations/hook/terminal/inbox-cause.ts';

/** Saves where Claude Code asks. Without a choice, the earlier one stays. */
export function saveQuestionPlace(hookFolder: string, chosen: QuestionPlace | undefined): void {
  writeFileSync(join(hookFolder, ASK_IN_FILE), chosen ?? readQuestionPlace(hookFolder) ?? 'terminal');
}

/** Returns the sentences that tell a person where the questions about a project will appear. */
export function describeQuestionPlace(hookFolder: string, project: string, rules: RuleSet, hasClaude: boolean): string {
  const team = findTeamServer(hookFolder);
  if (team !== undefined) return `Approval requests go to your team's inbox: ${team.url}`;
  if (!hasClaude) return 'Approval requests go to the inbox. List them with: mandate inbox';
  if (readQuestionPlace(hookFolder) === 'inbox')
    return "Approval requests go to the inbox. To approve calls in Claude Code's terminal, run: mandate init --ask-in terminal";
  const cause = rules.approvers === undefined ? findInboxCause(hookFolder, [project]) : 'the rules name approvers';
  if (cause !== undefined) return `Approval requests go to the inbox, because ${escapeControls(cause)}.`;
  return [
    'Claude Code prompts you in its terminal when a call needs approval, or when it wants to override a denial.',
    'Other clients, "claude --bg", "claude --print" and rules with approvers, a deadline or a budget use the inbox.',
    'To send every request to the inbox, run: mandate init --ask-in inbox',
  ].join('\n');
}
