import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { fitConversation } from '../../../packages/tools/turn/conversation.ts';
import { cutResult } from '../../../packages/tools/turn/cut-result.ts';
import { countBytes } from '../../../packages/tools/turn/payload-size.ts';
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
    const messages = [
      ...exchange('pay', [long('p')]),
      ...['a', 'b', 'c'].flatMap((letter) => exchange('look', [long(letter)])),
    ];

    expect(listLetters(fit(messages))).toBe('pc');
  });

  it("only loses as many results that the model hasn't seen as it must", () => {
    const messages = [...exchange('look', ['ok']), ...exchange('look', ['a', 'b', 'c', 'd'].map(long))];

    expect(listLetters(fit(messages))).toBe('bcd');
    expect(fit(messages)).toHaveLength(4);
  });

  it.each([
    ['what it got back', true, 3],
    ['the whole history', false, 5],
  ])('seldom changes its start for a caller who passes %s', (_, keepsResult, expected) => {
    let [history, sent, changes] = [exchange('pay', ['planned']), '', 0];
    for (let step = 0; step < 120; step++) {
      history.push(...exchange('look', ['x'.repeat(1_000)]));
      const fitted = fitConversation(history, { maxCharacters: 64_000, reads: ['look'] });
      const json = JSON.stringify(fitted);
      expect(json.length).toBeLessThanOrEqual(64_000);
      if (!json.startsWith(sent)) changes++;
      sent = json.slice(0, -1);
      if (keepsResult) history = fitted;
    }

    expect(changes).toBe(expected);
  });

  it('loses whole reads if their reasoning fills it, and keeps the rest unchanged', () => {
    const reads = ['a', 'b', 'c', 'd'].flatMap((letter) => exchange('look', ['ok'], long(letter)));
    const payment = exchange('pay', ['planned'], long('p'));

    expect(fit([...payment, ...reads])).toEqual([...payment, ...reads.slice(-2)]);
  });

  it('keeps the calls of earlier reads if they fit beside a long result', () => {
    const messages = ['a', 'b'].flatMap((letter) => exchange('look', [letter.repeat(3_000)]));

    expect(listLetters(fit(messages))).toMatch(/^b+$/);
    expect(fit(messages)).toHaveLength(4);
  });

  it('keeps its latest result, however long that is', () => {
    const messages = exchange('look', ['x'.repeat(9_000)]);

    expect(fit(messages)).toEqual(messages);
  });
});

describe('reasoning after a removed result', () => {
  const think = (providerOptions: object, value: string, ofMessage?: object) => [
    {
      role: 'assistant',
      content: [
        { type: 'reasoning', text: 'Hm.', providerOptions },
        { type: 'tool-call', toolName: 'look' },
      ],
      ...(ofMessage && { providerOptions: { openaiCompatible: ofMessage } }),
    },
    { role: 'tool', content: [{ toolName: 'look', output: { type: 'text', value } }] },
  ];
  const shorten = (options: object, ofMessage?: object) => {
    const messages = ['x'.repeat(5_000), 'ok', 'ok'].flatMap((value) => think(options, value, ofMessage));
    const fitted = fitConversation(messages, { maxCharacters: 5_000, reads: ['look'] });
    return fitted.filter(({ role }) => role === 'assistant');
  };
  const listThinking = (options: object) => shorten(options).map((reply) => JSON.stringify(reply).includes('Hm.'));

  it.each(['anthropic', 'bedrock'])('is removed if %s has signed it, while earlier reasoning stays', (provider) => {
    expect(listThinking({ [provider]: { signature: 's' } })).toEqual([true, false, false]);
  });

  it('stays for OpenAI, which refuses a call without it', () => {
    expect(listThinking({ openai: { itemId: 'rs_1' } })).toEqual([true, true, true]);
  });

  it.each([
    [{ reasoning_details: [{ format: 'anthropic-claude-v1' }] }, {}],
    [{ thinking_blocks: [{ signature: 's' }], reasoning_content: 'Hm.' }, { reasoning_content: 'Hm.' }],
    [{ reasoning_details: [{ format: 'google-gemini-v1' }] }, { reasoning_details: [{ format: 'google-gemini-v1' }] }],
  ])("is only removed from a gateway's %j if it's Claude's", (fields, left) => {
    expect(shorten({}, fields).at(-1)).toHaveProperty('providerOptions', { openaiCompatible: left });
  });
});

describe('the size of a payload', () => {
  it('is that of its JSON in UTF-8', () => {
    fc.assert(
      fc.property(fc.array(fc.oneof(fc.string({ unit: 'binary' }), fc.constant('\ud83d'))), (texts) => {
        expect(countBytes(texts.join(''))).toBe(Buffer.byteLength(JSON.stringify(texts.join(''))));
      }),
    );
  });

  it.each(['x', '語', '😀', '\u0001', '"'])('limits a result that is full of %j', (character) => {
    const json = JSON.stringify({ outcome: 'completed', receipt: { text: character.repeat(9_000) } });

    const cut = cutResult(json, 2_000);

    expect(countBytes(cut)).toBeLessThanOrEqual(2_000);
    expect(countBytes(cut)).toBeGreaterThan(1_500);
    const { outcome, receipt } = JSON.parse(cut);
    expect([outcome, ...new Set(receipt.text)]).toEqual(['completed', character]);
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
    const ids = condenseToIds(Array.from({ length: 400 }, (_, index) => `${index}-${'я'.repeat(1_000)}`));

    expect(Buffer.byteLength(JSON.stringify(ids))).toBeLessThanOrEqual(600_001);
    expect(ids.at(-1)).toMatch(/^399-/);
  });
});
