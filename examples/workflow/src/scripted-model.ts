// Answers like a model, so that the project runs without an account. Set MODEL to use a real one.
import { ApplicationFailure } from '@temporalio/activity';
import type { Message, Reply } from './model.ts';

export function scriptedReply(messages: Message[]): Reply {
  const prompt = messages.find(({ role }) => role === 'user')?.content as string;
  if (!prompt.includes('add_servers'))
    throw ApplicationFailure.nonRetryable('The scripted model can only add servers. Set MODEL to use a real one.');
  const results = listResults(messages);

  // The prompt says what has become of each earlier plan, with the result of each step that ran.
  if (prompt.includes('"posted":true')) return call('finish', { text: 'I added servers and posted a status.' });
  const minutes = /"readyInMinutes":(\d+)/.exec(prompt)?.[1];
  if (minutes !== undefined) return postStatus(minutes, results);
  if (prompt.includes('was approved')) return call('give_up', { text: "I didn't add any servers." });
  return addServers(results);
}

function addServers(results: string[]): Reply {
  const [metrics, ...answers] = results.map((result) => JSON.parse(result));
  if (metrics === undefined) return call('read_metrics', {});
  const { service, clusters, cpuPercent } = metrics;

  const cluster = clusters[answers.length];
  if (cluster !== undefined) return call('add_servers', { target: { cluster }, payload: { count: 2 } });
  const refusal = answers.find(({ outcome }) => outcome !== 'planned');
  if (refusal !== undefined) return say(`I had to leave out some servers. ${refusal.reason}`);
  return say(`The ${service} servers are at ${cpuPercent}% CPU, so they need more capacity.`);
}

function postStatus(minutes: string, [answer]: string[]): Reply {
  const text = `Back to normal in ${minutes} minutes.`;
  if (answer === undefined) return call('post_status', { target: { service: 'checkout' }, payload: { text } });
  const { outcome } = JSON.parse(answer);
  if (outcome === 'planned') return say(`The new servers will be ready in ${minutes} minutes.`);
  if (outcome === 'completed') return call('finish', { text: 'I added servers and posted a status.' });
  return call('give_up', { text: "I added servers but couldn't post a status." });
}

function listResults(messages: Message[]): string[] {
  const parts = messages.flatMap((message) => (message.role === 'tool' ? message.content : []));
  return parts.flatMap((part) => (part.type === 'tool-result' && part.output.type === 'text' ? part.output.value : []));
}

function say(text: string): Reply {
  return { messages: [{ role: 'assistant', content: text }], text, calls: [] };
}

function call(name: string, input: object): Reply {
  const id = `call_${name}`;
  const content = [{ type: 'tool-call' as const, toolCallId: id, toolName: name, input }];
  return { messages: [{ role: 'assistant', content }], text: '', calls: [{ id, name, input }] };
}
