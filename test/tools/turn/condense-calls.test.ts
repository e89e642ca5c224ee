import { expect, it } from 'vitest';
import type { Message } from '../../../packages/tools/turn/bound-reasoning.ts';
import { condenseCalls } from '../../../packages/tools/turn/condense-calls.ts';
import { countBytes } from '../../../packages/tools/turn/payload-size.ts';

const ROOM = 200_000;
const BODY = 'Your invoice is overdue. '.repeat(100);

let callCount = 0;

function exchange(toolName: string, input: object, result: object): Message[] {
  const toolCallId = `call-${(callCount += 1)}`;
  const output = { type: 'text', value: JSON.stringify(result) };
  return [
    { role: 'assistant', content: [{ type: 'tool-call', toolCallId, toolName, input }] },
    { role: 'tool', content: [{ type: 'tool-result', toolCallId, toolName, output }] },
  ];
}

const read = (text: string) => exchange('look_up', {}, { outcome: 'completed', receipt: { text } });
const send = (to: string) => exchange('send', { body: BODY, to }, { outcome: 'planned' });
const sendAll = (prefix: string, count: number) => Array.from({ length: count }, (_, at) => send(prefix + at)).flat();
const condense = (messages: Message[], lines: readonly string[] = []) =>
  condenseCalls({ messages, lines }, ['look_up'], ROOM);

it('keeps 500 planned emails within the room, and still names each one once', () => {
  let state = { messages: read('all customers'), lines: [] as readonly string[] };
  for (let index = 0; index < 500; index++) {
    state.messages.push(...read(`customer ${index}`), ...send(`c${index}`));
    if (index % 20 === 19) state = condense(state.messages, state.lines) ?? state;
  }
  const text = JSON.stringify(state.messages);

  expect(countBytes(state.messages)).toBeLessThan(ROOM / 2);
  expect(text.match(/"c\d+\\?"/g)).toHaveLength(500);
  expect(text).toContain('all customers');
  expect(JSON.stringify(state.messages.at(-2))).toContain(BODY);
});

it('says which calls were refused', () => {
  const refused = exchange('send', { to: 'ben' }, { outcome: 'refused', reason: 'He has opted out.' });

  expect(condense([...send('ana'), ...refused, ...sendAll('c', 20)])?.lines[1]).toBe(
    'refused: send {"to":"ben"} "He has opted out."',
  );
});

it('forgets the steps that the model has cleared', () => {
  const first = condense(sendAll('old', 20))!;
  const clearing = exchange('clear_plan', {}, { outcome: 'completed' });
  const second = condense([...first.messages, ...clearing, ...sendAll('new', 20)], first.lines);

  expect(JSON.stringify(second)).not.toMatch(/"old\d/);
  expect(second?.lines[0]).toContain('"new0"');
});

it('leaves actions alone that have run', () => {
  const done = Array.from({ length: 20 }, () => exchange('send', { body: BODY }, { outcome: 'completed' }));

  expect(condense(done.flat())).toBeUndefined();
});
