// Answers like a model, so that the project runs without an account. Set MODEL_URL to use a real one.
import type { Message, Reply } from './activities.ts';

export function scriptedReply(messages: Message[]): Reply {
  const [system = '', prompt = ''] = messages.map(({ content }) => content as string);
  const results = messages.filter(({ role }) => role === 'tool').map(({ content }) => content as string);
  return system.includes('PLAN') ? plan(results) : followUp(prompt, results);
}

function plan(results: string[]): Reply {
  const [metrics, ...answers] = results.map((result) => JSON.parse(result));
  if (metrics === undefined) return call('read_metrics', {});
  const { service, clusters, cpuPercent } = metrics;

  const cluster = clusters[answers.length];
  if (cluster !== undefined) return call('add_servers', { target: { cluster }, payload: { count: 2 } });
  const refusal = answers.find(({ outcome }) => outcome !== 'planned');
  if (refusal !== undefined) return say(`I had to leave out some servers. ${refusal.reason}`);
  return say(`The ${service} servers are at ${cpuPercent}% CPU, so they need more capacity.`);
}

/** The prompt contains the result of each step that ran. */
function followUp(prompt: string, [posting]: string[]): Reply {
  const minutes = /"readyInMinutes":(\d+)/.exec(prompt)?.[1];
  if (minutes === undefined) return say("I didn't add any servers.");

  const text = `Back to normal in ${minutes} minutes.`;
  if (posting === undefined) return call('post_status', { target: { service: 'checkout' }, payload: { text } });
  const isPosted = JSON.parse(posting).outcome === 'completed';
  return say(`I added servers ${isPosted ? 'and posted' : "but couldn't post"} a status.`);
}

function say(content: string): Reply {
  return { role: 'assistant', content, refusal: null };
}

function call(name: string, input: object): Reply {
  const called = { name, arguments: JSON.stringify(input) };
  return { ...say(''), tool_calls: [{ id: `call_${name}`, type: 'function', function: called }] };
}
