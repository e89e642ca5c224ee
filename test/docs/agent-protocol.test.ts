import { readFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { AgentEvent, AgentPacket } from '../../src/contract/agent/protocol.ts';

const page = await readFile(new URL('../../docs/reference/agent-protocol.md', import.meta.url), 'utf8');
const [packetExample = '', eventExamples = ''] = [...page.matchAll(/```js\n(\{.*?)```/gs)].map(([, text = '']) =>
  text.replaceAll(/\/\/ .*$/gm, ''),
);

it('the page about the agent protocol shows a packet with all members in their order', () => {
  const packet = AgentPacket.parse(JSON.parse(packetExample));

  // Only an overseer gets a question.
  const members = Object.keys(AgentPacket.shape).filter((member) => member !== 'question');
  expect(Object.keys(packet)).toEqual(members);
});

it('the page about the agent protocol shows a valid event of each type', () => {
  const events = eventExamples.split(/\n(?=\{)/).map((line) => AgentEvent.parse(JSON.parse(line)));

  const types = AgentEvent.options.map(({ shape }) => shape.type.value);
  expect([...new Set(events.map(({ type }) => type))]).toEqual(types);
});
