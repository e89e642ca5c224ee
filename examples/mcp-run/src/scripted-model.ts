// Answers like a model, so that the project runs without an account. Set MODEL_URL to use a real one.
import { ApplicationFailure } from '@temporalio/activity';
import type { Message, Reply } from './model.ts';

interface Answer {
  readonly outcome: string;
  readonly text?: string;
  readonly reason?: string;
}

type Call = readonly [tool: string, input: object];

export function scriptedReply(messages: Message[]): Reply {
  const prompt = messages.find(({ role }) => role === 'user')?.content as string;
  if (!prompt.includes('files__move_file'))
    throw ApplicationFailure.nonRetryable(
      'The scripted model can only file invoices. Set MODEL_URL to use a real one.',
    );
  const answers: Answer[] = messages
    .filter(({ role }) => role === 'tool')
    .map(({ content }) => JSON.parse(content as string));
  const problem = answers.find(({ reason }) => reason !== undefined);
  if (problem !== undefined) return say(`I couldn't finish. ${problem.reason}`);

  const [listing, ...afterListing] = answers;
  if (listing === undefined) return call(['files__list_directory', { path: 'inbox' }]);
  const files = [...(listing.text ?? '').matchAll(/^\[FILE\] (.+)$/gm)].map(([, name]) => name);
  if (files.length === 0) return say('The inbox is empty, so all invoices are filed.');
  // The prompt says what has become of each earlier plan.
  const hasStopped = prompt.includes('stopped at step');
  if (prompt.includes('Plan 2') || (prompt.includes('was approved') && !hasStopped))
    return say(`These invoices are still in the inbox: ${files.join(', ')}.`);

  const unread = files[afterListing.length];
  if (unread !== undefined) return call(['files__read_text_file', { path: `inbox/${unread}` }]);

  // The first plan forgets that a new supplier has no folder yet.
  const steps = files.flatMap((file, index): Call[] => {
    const folder = /Supplier: (\w+)/.exec(afterListing[index]?.text ?? '')?.[1]?.toLowerCase() ?? 'unknown';
    const move: Call = ['files__move_file', { source: `inbox/${file}`, destination: `${folder}/${file}` }];
    return hasStopped ? [['files__create_directory', { path: folder }], move] : [move];
  });
  const next = steps[afterListing.length - files.length];
  if (next !== undefined) return call(next);
  return say(
    hasStopped ? 'A folder was missing, so I create it first.' : "Each invoice goes to its supplier's folder.",
  );
}

function say(content: string): Reply {
  return { role: 'assistant', content, refusal: null };
}

function call([name, input]: Call): Reply {
  const called = { name, arguments: JSON.stringify(input) };
  return { ...say(''), tool_calls: [{ id: `call_${name}`, type: 'function', function: called }] };
}
