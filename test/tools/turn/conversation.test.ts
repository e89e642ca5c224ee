import { describe, expect, it } from 'vitest';
import { fitConversation } from '../../../packages/tools/turn/conversation.ts';
import { condenseToIds, listSeenWords } from '../../../packages/tools/turn/seen.ts';

function exchange(toolName: string, values: string[], reasoning = '') {
  const calls = values.map(() => ({ type: 'tool-call', toolName }));
  return [
    { role: 'assistant', content: [{ type: 'reasoning', text: reasoning }, ...calls] },
    { role: 'tool', content: values.map((value) => ({ toolName, output: { type: 'text', value } })) },
  ];
}

const fit = (messages: ReturnType<typeof exchange>) =>
  fitConversation(messages, { maxCharacters: 4_000, reads: ['look'] });
const listLetters = (messages: unknown) =>
  JSON.stringify(messages)
    .match(/(\w)(?=\1{999})/g)
    ?.join('');
const long = (letter: string) => letter.repeat(1_000);

describe('a conversation over its limit', () => {
  it("loses its oldest reads' results, but no action's", () => {
    const messages = [...exchange('pay', [long('p')]), ...exchange('look', ['a', 'b', 'c'].map(long))];

    expect(listLetters(fit(messages))).toBe('pc');
    expect(fit(messages)).toHaveLength(4);
  });

  it('loses whole reads if their reasoning fills it, and keeps the rest unchanged', () => {
    const reads = ['a', 'b', 'c', 'd'].flatMap((letter) => exchange('look', ['ok'], long(letter)));
    const payment = exchange('pay', ['planned'], long('p'));

    expect(fit([...payment, ...reads])).toEqual([...payment, ...reads.slice(-2)]);
  });

  it('keeps its latest result, however long that is', () => {
    const messages = exchange('look', ['x'.repeat(9_000)]);

    expect(fit(messages)).toEqual(messages);
  });
});

describe('the IDs of what an agent has read', () => {
  it('count as seen like the texts themselves', () => {
    const action = { to: 'ana@acme.example', order: 'A-1042', file: 'q1.pdf', invented: 'B-77' };
    const texts = ['{"mail":"Ana@acme.example"}', { orders: 'due:\\nA-1042' }, 'see q1%2Epdf'];

    expect(listSeenWords(action, condenseToIds(texts))).toEqual(listSeenWords(action, texts));
    expect(listSeenWords(action, texts)).toEqual(expect.arrayContaining(['A-1042', 'q1.pdf']));
  });

  it('are limited to the latest that fit into a payload', () => {
    const ids = condenseToIds(Array.from({ length: 1_000 }, (_, index) => `${index}-${'x'.repeat(1_000)}`));

    expect(JSON.stringify(ids).length).toBeLessThanOrEqual(600_001);
    expect(ids.at(-1)).toMatch(/^999-/);
  });
});
