// Answers like a model, so that the project runs without an account. Set MODEL to use a real one.
import { ApplicationFailure } from '@temporalio/activity';
import type { Message, Reply } from './model.ts';

interface Answer {
  readonly outcome: string;
  readonly receipt?: { readonly text: string };
  readonly reason?: string;
}

type Call = readonly [tool: string, input: object];

export function scriptedReply(messages: Message[]): Reply {
  const prompt = messages.find(({ role }) => role === 'user')?.content as string;
  if (!prompt.includes('files__move_file'))
    throw ApplicationFailure.nonRetryable('The scripted model can only file invoices. Set MODEL to use a real one.');
  const answers: Answer[] = listResults(messages).map((result) => JSON.parse(result));
  const problem = answers.find(({ reason }) => reason !== undefined);
  if (problem !== undefined) return call(['give_up', { text: problem.reason }]);

  const [listing, ...afterListing] = answers;
  if (listing === undefined) return call(['files__list_directory', { path: 'inbox' }]);
  const files = [...(listing.receipt?.text ?? '').matchAll(/^\[FILE\] (.+)$/gm)].map(([, name]) => name);
  if (files.length === 0) return call(['finish', { text: 'The inbox is empty, so all invoices are filed.' }]);
  // The prompt says what has become of each earlier plan.
  const hasStopped = prompt.includes('stopped at step');
  if (prompt.includes('Plan 2') || (prompt.includes('was approved') && !hasStopped))
    return call(['give_up', { text: `These invoices are still in the inbox: ${files.join(', ')}.` }]);

  const unread = files[afterListing.length];
  if (unread !== undefined) return call(['files__read_text_file', { path: `inbox/${unread}` }]);

  // The first plan forgets that a new supplier has no folder yet.
  const steps = files.flatMap((file, index): Call[] => {
    const folder = /Supplier: (\w+)/.exec(afterListing[index]?.receipt?.text ?? '')?.[1]?.toLowerCase() ?? 'unknown';
    const move: Call = ['files__move_file', { source: `inbox/${file}`, destination: `${folder}/${file}` }];
    return hasStopped ? [['files__create_directory', { path: folder }], move] : [move];
  });
  const next = steps[afterListing.length - files.length];
  if (next !== undefined) return call(next);
  return say(
    hasStopped ? 'A folder was missing, so I create it first.' : "Each invoice goes to its supplier's folder.",
  );
}

function listResults(messages: Message[]): string[] {
  const parts = messages.flatMap((message) => (message.role === 'tool' ? message.content : []));
  return parts.flatMap((part) => (part.type === 'tool-result' && part.output.type === 'text' ? part.output.value : []));
}

function say(text: string): Reply {
  return { messages: [{ role: 'assistant', content: text }], text, calls: [] };
}

function call([name, input]: Call): Reply {
  const id = `call_${name}`;
  const content = [{ type: 'tool-call' as const, toolCallId: id, toolName: name, input }];
  return { messages: [{ role: 'assistant', content }], text: '', calls: [{ id, name, input }] };
}
