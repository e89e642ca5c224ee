import type { AgentPacket } from '../../../contract/agent/protocol.ts';
import { truncate } from '../../../contract/text.ts';
import type { AgentRecord } from '../../../policy/agent/record.ts';

// The length that git's own tools show without a cut.
const SUBJECT_LENGTH = 72;

/** Returns the prompt of a turn. It repeats task and plan, so that it also works if the session was lost. */
export function createPrompt({ phase, objective, feedback, artifacts }: AgentPacket, agent: AgentRecord): string {
  const files = artifacts.map(({ name, path }) => `- ${name}: ${path}`).join('\n');
  const task = [`# Task\n\n${objective}`, files && `Files from earlier stages:\n${files}`];
  if (phase === 'PLAN') {
    return join([
      ...task,
      '# Now\n\nRead what you need and change nothing. Your last message is your plan for this task: keep it short, because a person reads and may correct it before you start.',
    ]);
  }
  const { plan, spec, usage } = agent;
  const checks = spec.stage.verify.map(({ name, command }) => `- ${name}: ${command.join(' ')}`).join('\n');
  return join([
    ...task,
    typeof plan?.['text'] === 'string' && `# Approved plan\n\nThis text replaces any earlier plan.\n\n${plan['text']}`,
    feedback?.cause === 'check' &&
      `# The check "${feedback.check}" failed on a clean checkout of your work\n\n${feedback.message}`,
    feedback?.cause === 'review' && `# The reviewer requests changes\n\n${feedback.message}`,
    '# Now\n\nDo the task in this folder.',
    usage !== undefined &&
      'The folder may hold earlier work of yours, and a command may have been interrupted: "git status" shows what is there.',
    'Do not push or open a pull request. Mandate makes one commit of all files that git does not ignore, checks it, and asks a person to review it.',
    checks && `The checks are:\n${checks}`,
    `Your last message becomes the commit message for the whole change: a subject of at most ${SUBJECT_LENGTH} characters on the first line, then what you changed and why.`,
  ]);
}

/** Returns the subject and the whole message of a commit. The task replaces a first line that is no subject. */
export function createCommitMessage(
  summary: string,
  task: string,
): { readonly title: string; readonly message: string } {
  const [first = '', ...rest] = summary.trim().split('\n');
  const subject = first.replaceAll(/^[#*`\s]+|[*`\s]+$/g, '');
  const isSubject = subject !== '' && subject.length <= SUBJECT_LENGTH;
  const title = isSubject ? subject : truncate(task.trim().split('\n')[0] ?? '', SUBJECT_LENGTH);
  return { title, message: join([title, (isSubject ? rest.join('\n') : summary).trim()]) };
}

function join(parts: readonly (string | false)[]): string {
  return parts.filter(Boolean).join('\n\n');
}
