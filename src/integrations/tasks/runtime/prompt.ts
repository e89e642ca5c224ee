import type { AgentRunInput } from '../../../contract/agent/agent.ts';
import type { AgentPacket } from '../../../contract/agent/protocol.ts';
import type { AgentRecord } from '../../../policy/agent/record.ts';
import { describeFeedback, describeTurnComments } from '../../../policy/agent/turn-prompt.ts';
import { quoteForShell } from '../../../values/plain-text.ts';
import { createCommandContext, renderCommand, validateTemplate } from '../../../policy/run/template.ts';
import { askForCommitMessage, describeSubfolder } from './commit-message.ts';
import { describeFollowUp } from './follow-up.ts';

/** Returns the prompt of a turn. It repeats task and plan, so that it also works if the session was lost. */
export function createPrompt(
  { phase, objective, feedback, comments, artifacts }: AgentPacket,
  agent: AgentRecord,
): string {
  const files = artifacts.map(({ name, path }) => `- ${name}: ${path}`).join('\n');
  const task = [
    `# Task\n\n${objective}`,
    describeSubfolder(agent.coding?.conventions),
    ...describeFollowUp(agent),
    files && `Files from earlier stages:\n${files}`,
    describeTurnComments(comments) ?? '',
  ];
  if (phase === 'PLAN') {
    return join([
      ...task,
      feedback !== undefined && describeFeedback(feedback),
      '# Now\n\nRead what you need and change nothing. Your last message is your plan for this task: keep it short, because a person reads and may correct it before you start.',
    ]);
  }
  const { plan, spec, usage, answer, coding } = agent;
  const checks = listChecks(spec);
  const failsOnBase = coding?.failsOnBase?.join(', ');
  return join([
    ...task,
    typeof plan?.['text'] === 'string' && `# Approved plan\n\nThis text replaces any earlier plan.\n\n${plan['text']}`,
    feedback?.cause === 'check' &&
      `# The check "${feedback.check}" failed${/^(?:pre-)?commit/.test(feedback.check ?? '') ? '' : ' on a clean checkout of your work'}\n\n${feedback.message}`,
    answer !== undefined && `# Your last message\n\n${answer}`,
    feedback?.cause === 'review' &&
      `# ${answer === undefined ? 'The reviewer requests changes' : 'The person replies'}\n\n${feedback.message}`,
    '# Now\n\nDo the task in this folder.',
    usage !== undefined &&
      'The folder may hold earlier work of yours, and a command may have been interrupted: "git status" shows what is there.',
    'Do not push or open a pull request. Mandate makes one commit of all files that git does not ignore, checks it, and asks a person to review it.',
    checks && `The checks are:\n${checks}`,
    failsOnBase ? `These checks already fail before your change: ${failsOnBase}` : false,
    'If the task is a question, or you cannot start without an answer from the person, change no file. The person then reads your last message, and can reply.',
    askForCommitMessage(coding?.conventions),
  ]);
}

/** Lists the checks as an agent would type them into a shell. */
function listChecks(spec: AgentRunInput): string {
  const names = createCommandContext(spec, spec.artifacts);
  const lines = spec.stage.verify.map(({ name, command }) => {
    // The stage's own artifacts do not exist yet.
    const words = command.flatMap((word) =>
      validateTemplate(word, names) === undefined ? renderCommand([word], names) : [word],
    );
    const [program, option, script] = words;
    const isScript = words.length === 3 && program === 'sh' && option === '-c';
    return `- ${name}: ${isScript ? script : words.map(quoteForShell).join(' ')}`;
  });
  return lines.join('\n');
}

function join(parts: readonly (string | false)[]): string {
  return parts.filter(Boolean).join('\n\n');
}
