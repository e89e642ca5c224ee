import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { addNote } from '../../packages/tools/hosts/results.ts';
import { govern, type RunApprovedOptions } from '../../packages/tools/index.ts';
import { completeOutcome, type SentOutcome } from '../../packages/tools/later/outcome-message.ts';
import { catchWarnings, type Input } from './support.ts';

const OPTIONS = { session: 'chat', name: 'refund', later: true };
const DONE: SentOutcome = {
  id: 'one',
  status: 'done',
  actionId: 'action-1',
  session: 'chat',
  tool: 'refund',
  callId: 'call-1',
  input: { amount: 5 },
  message: 'Finished.',
  summary: 'Finished.',
};
const RECEIPT = { receipt: 'r-1', secret: 'hunter2' };
const PARTS = [
  { type: 'text', text: 'r-1' },
  { type: 'image', data: 'aGVsbG8=' },
];

const execute = (): unknown => undefined;
const aFunction = () => govern(execute, OPTIONS);
const aTool = (members: Input): object => govern(members, OPTIONS);
const aiSdk = (more = {}) => aTool({ inputSchema: {}, execute, ...more });
const mastra = (more = {}) => aTool({ id: 'refund', requireApproval: false, execute, ...more });
const openAi = (more = {}) => aTool({ parameters: {}, execute, ...more });
const langChain = (more = {}) => aTool({ _call: execute, ...more });
const claude = () => aTool({ inputSchema: {}, handler: execute });

const toModelOutput = ({ output }: { output: Input }) => ({ type: 'text', value: output['receipt'] });
const guard = (run: (data: Record<string, Input>) => object) => ({
  outputGuardrails: [{ name: 'secrets', run: (data: Record<string, Input>) => ({ behavior: run(data) }) }],
});
const toMessage = (id: string, content: string) => ({
  lc: 1,
  kwargs: { tool_call_id: id, content, artifact: RECEIPT },
});

function complete(tools: object, sent: object, more: Partial<RunApprovedOptions> = {}) {
  return completeOutcome({ tools, onOutcome: execute, ...more }, { ...DONE, ...sent }, 0.2);
}

describe("an outcome's message", () => {
  it.each<[string, object, unknown, string]>([
    ['an object', aFunction(), { status: 'rejected' }, '{"status":"rejected"}'],
    ['a string', aiSdk(), 'paid', 'paid'],
    ['false', mastra(), false, 'false'],
    ['a long result', aFunction(), 'x'.repeat(5_000), `${'x'.repeat(1_999)}…`],
    ['no bytes', aFunction(), { pdf: Buffer.from('hello').toJSON() }, '{"pdf":"[binary data]"}'],
    ['no data URL', aFunction(), ['data:image/png;base64,aGVsbG8='], '["[binary data]"]'],
    ["the AI SDK's toModelOutput", aiSdk({ toModelOutput }), RECEIPT, 'r-1'],
    ['a toModelOutput that was added after govern', { ...aiSdk(), toModelOutput }, RECEIPT, 'r-1'],
    ['the toModelOutput around a function', { inputSchema: {}, execute: aFunction(), toModelOutput }, RECEIPT, 'r-1'],
    ['the text of its content', aiSdk({ toModelOutput: () => ({ type: 'content', value: PARTS }) }), RECEIPT, 'r-1'],
    ["Mastra's toModelOutput", mastra({ toModelOutput: (output: Input) => toModelOutput({ output }) }), RECEIPT, 'r-1'],
    ["OpenAI's parts", openAi(), PARTS, 'r-1'],
    [
      'what an outputSchema keeps',
      openAi({ outputSchema: z.object({ receipt: z.string() }) }),
      RECEIPT,
      '{"receipt":"r-1"}',
    ],
    ["a guardrail's message", openAi(guard(() => ({ type: 'rejectContent', message: 'Hidden.' }))), RECEIPT, 'Hidden.'],
    ['content without its artifact', langChain({ responseFormat: 'content_and_artifact' }), ['r-1', RECEIPT], 'r-1'],
    ["a tool message's content", langChain(), toMessage('call-1', 'r-1'), 'r-1'],
    [
      "a command's answer without its state",
      langChain(),
      {
        lg_name: 'Command',
        update: { ...RECEIPT, messages: [toMessage('call-0', 'old'), toMessage('call-1', 'r-1')] },
      },
      'r-1',
    ],
    ["Claude's text content", claude(), { content: PARTS, _meta: RECEIPT }, 'r-1'],
  ])('quotes %s', async (_, tool, result, quoted) => {
    const { summary: _summary, ...outcome } = DONE;

    expect(await complete([tool], { result })).toEqual({ ...outcome, result, message: `Finished. Result: ${quoted}` });
  });

  it.each<[string, object]>([
    ['the tool is missing', {}],
    ['tools throws', () => Promise.reject(new Error('no such chat'))],
    ['tools hangs', () => new Promise(execute)],
    ['toModelOutput throws', aiSdk({ toModelOutput: () => Promise.reject(new Error('no receipt')) })],
    ['a guardrail would end the run', openAi(guard(() => ({ type: 'throwException' })))],
    ['a guardrail reads a missing context', openAi(guard(({ context }) => ({ type: context?.['context'] })))],
  ])('omits the result, with a warning, if %s', async (actionId, tools) => {
    const warnings = catchWarnings();
    const outcome = await complete(tools, { actionId, result: 'hunter2', message: 'Finished. Result: hunter2' });

    expect(outcome).toMatchObject({ message: 'Finished.', result: 'hunter2' });
    expect(warnings).toEqual([expect.stringContaining('omits the result')]);
  });

  it('gives a guardrail the context from runtime', async () => {
    const tool = openAi(guard(({ context }) => ({ type: 'rejectContent', message: context?.['context'] })));
    const outcome = await complete(tool, { result: RECEIPT }, { runtime: (session) => ({ context: session }) });

    expect(outcome.message).toBe('Finished. Result: chat');
  });

  it.each([null, ''])('quotes nothing for the result %j', async (result) => {
    expect((await complete(aFunction(), { result })).message).toBe('Finished.');
  });
});

describe('a result with a note', () => {
  const note = 'Already ran.';

  it('keeps its own members, except for those named note and result', () => {
    const result = { status: 'paid', note: 'mine', result: 1 };

    expect(addNote({ result, note })).toEqual({ status: 'paid', note, result });
  });

  it.each([[[1, 2]], [new Date(0)], [{ toJSON: () => 'paid' }], [null]])('is only wrapped if it is %j', (result) => {
    expect(addNote({ result, note })).toEqual({ note, result });
  });
});
