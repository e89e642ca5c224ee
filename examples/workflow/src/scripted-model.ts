// Answers like a model, so that the project runs without an account. Set MODEL_URL to use a real one.
import type { Message, Reply } from './activities.ts';

export function scriptedReply(messages: Message[], tools: { name: string }[]): Reply {
  const results = messages.filter((message) => message.role === 'tool');
  const [metrics, scaling, posting] = results.map(({ content }) => JSON.parse(content as string));

  if (metrics === undefined) return call('read_metrics', {});
  const { service, cluster, cpuPercent } = metrics;

  const isPlanning = !tools.some(({ name }) => name === 'add_servers');
  if (isPlanning) return say(`The ${service} servers are at ${cpuPercent}% CPU. I'll add two, then post a status.`);

  if (scaling === undefined) return call('add_servers', { target: { cluster }, payload: { count: 2 } });
  if (scaling.outcome !== 'completed') return say(`I didn't add any servers (${scaling.outcome}).`);

  const text = "We've added capacity and are watching the recovery.";
  if (posting === undefined) return call('post_status', { target: { service }, payload: { text } });
  const posted = posting.outcome === 'completed' ? 'and posted a status' : "but couldn't post a status";
  return say(`I added ${scaling.receipt.added} servers to ${cluster} ${posted}.`);
}

function say(content: string): Reply {
  return { role: 'assistant', content, refusal: null };
}

function call(name: string, input: object): Reply {
  const called = { name, arguments: JSON.stringify(input) };
  return { ...say(''), tool_calls: [{ id: `call_${name}`, type: 'function', function: called }] };
}
