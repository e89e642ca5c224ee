import { describe, expect, it } from 'vitest';
import { NotesByResult } from '../../packages/tools/hosts/ai-sdk-notes.ts';
import { showAiSdkResult } from '../../packages/tools/hosts/model-text.ts';

const RECEIPT = { receipt: 'r-1', secret: 'hunter2' };
const COMMAND = { output: 'r-1', secret: 'hunter2' };
type Receipt = typeof RECEIPT;
type Command = typeof COMMAND;

const json = (value: unknown) => ({ type: 'json', value });
const showReceipt = ({ output }: { output: Receipt }) => json(output.receipt);

it.each<[string, (given: never) => unknown, unknown]>([
  ['5 that picks a member', ({ receipt }: Receipt) => json(receipt), RECEIPT],
  ['5 that omits a member', ({ secret: _secret, ...others }: Receipt) => json(others), RECEIPT],
  ['5 that overwrites a member', (result: Receipt) => json({ ...result, secret: '' }), RECEIPT],
  ['5 that shortens a string', (result: string) => json(result.slice(0, 3)), 'r-1 hunter2'],
  ['5 that passes the result on', json, 'r-1'],
  ['5 that picks a member named output', ({ output }: Command) => json(output), COMMAND],
  ['6 that picks a member named output', ({ output }: { output: Command }) => json(output.output), COMMAND],
  ['6 that copies its argument', (given: { output: Receipt }) => showReceipt({ ...given }), RECEIPT],
  ['6 that is async', (given: { output: Receipt }) => Promise.resolve(given).then(showReceipt), RECEIPT],
])('an outcome respects a toModelOutput for AI SDK %s', async (_, toModelOutput, result) => {
  const text = await showAiSdkResult(
    { toModelOutput },
    { callId: 'call-1', input: {}, result, getRuntime: () => ({}) },
  );

  expect(text).toContain('r-1');
  expect(text).not.toMatch(/hunter2|call-1/);
});

describe('a note in AI SDK 5', () => {
  it('is found for a string that an earlier step also returned', () => {
    const notes = new NotesByResult(false);
    notes.add('paid', undefined);
    notes.read('paid');
    notes.add('paid', 'A duplicate.');

    expect(notes.read('paid')).toBe('A duplicate.');
  });

  it('only says what may have happened if parallel calls return the same string', () => {
    const notes = new NotesByResult(false);
    notes.add('paid', 'Edited.');
    notes.add('paid', undefined);

    expect(notes.read('paid')).toContain('may have changed the arguments');
  });

  it('is only found by a unique object if sessions share the tool', () => {
    const notes = new NotesByResult(true);
    notes.add('paid', 'Edited.');
    notes.add(RECEIPT, 'Edited.');

    expect(notes.read('paid')).not.toContain('Edited.');
    expect(notes.read(RECEIPT)).toBe('Edited.');
  });
});
