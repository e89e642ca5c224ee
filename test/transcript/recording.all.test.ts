import { ApplicationFailure } from '@temporalio/activity';
import { expect, it, onTestFinished } from 'vitest';
import { recordModelReply, recordModelRequest } from '../../src/activities/agent/workflow/transcript.ts';
import type { ModelRequest } from '../../src/contract/agent/model-call.ts';
import type { AgentRecord } from '../../src/policy/agent/record.ts';
import type { ReadServer } from '../../src/policy/transcript/request.ts';
import { openDatabase, openStore } from '../../src/store/open.ts';
import { describeOnEachDatabase } from '../support/databases.ts';

type Message = ModelRequest['messages'][number];

const CRM = { name: 'crm', read: ['find'], keepResults: true };
const PROMPT: Message = { role: 'user', content: 'Pay what is due.' };
const ASSISTANT: Message = { role: 'assistant', content: 'Let me see.' };

const toRead = (text: string) => ({ outcome: 'completed', receipt: { text } });

function toResults(...results: (readonly [id: string, result: unknown, tool?: string])[]): Message {
  const content = results.map(([toolCallId, result, toolName = 'crm__find']) => ({
    type: 'tool-result' as const,
    toolCallId,
    toolName,
    output: { type: 'text' as const, value: JSON.stringify(result) },
  }));
  return { role: 'tool', content };
}

describeOnEachDatabase('recording a transcript', (fresh) => {
  async function open({
    reads = ['crm'],
    servers = [CRM] as readonly ReadServer[],
    prunedAt = null as string | null,
  } = {}) {
    const { location } = await fresh();
    const database = await openDatabase(location);
    const ids = { id: 'run', workflowId: 'w', execution: 'e', version: 1, callId: 'c', lastAnswer: 'null' };
    const run = {
      ...ids,
      request: '{}',
      pipeline: 'p',
      status: 'running',
      startedAt: '',
      state: '{}',
      prunedAt,
    } as const;
    await database.write((tx) => tx.insertInto('runs').values(run).execute());
    await database.close();
    const store = await openStore(location);
    onTestFinished(() => store.close());

    const inStage = (name: string) => {
      const stage = { name, reads, actions: [{ kind: 'crm/update' }] };
      const agent = { spec: { runId: 'run', stage }, requestId: 'plan' } as unknown as AgentRecord;
      const toCall = (key: string, attempt: number) => ({ agent, turnNumber: 1, eventKey: `${name}-${key}`, attempt });
      return {
        request: (key: string, later: readonly Message[] = [], attempt = 1) => {
          const request = { system: 'Be brief.', messages: [PROMPT, ...later], tools: [] } as unknown as ModelRequest;
          return recordModelRequest(toCall(key, attempt), request, store, servers);
        },
        reply: (key: string, names: readonly string[], { attempt = 1, text = '', input = {} } = {}) => {
          const calls = names.map((tool, index) => ({ id: `call_${index}`, name: tool, input }));
          const reply = { messages: [], text, calls };
          return recordModelReply(toCall(key, attempt), { model: 'small', reply }, 5, store);
        },
        fail: (key: string, failure: Error, attempt: number) =>
          recordModelReply(toCall(key, attempt), { model: 'small', failure }, 5, store),
      };
    };
    return { ...inStage('work'), inStage, list: () => store.transcripts.listEntries({ run: 'run', limit: 100_000 }) };
  }

  it('adds nothing when a write is repeated', async () => {
    const { request, reply, list } = await open();
    for (let count = 0; count < 2; count++) {
      await request('a');
      await reply('a', ['crm__find']);
    }

    expect((await list()).map(({ type }) => type)).toEqual(['prompt', 'prompt', 'reply']);
  });

  it("doesn't grow during an outage, and keeps the failure that ends it", async () => {
    const { request, fail, list } = await open();
    for (let attempt = 1; attempt <= 100; attempt++) {
      await request('a', [], attempt);
      await fail('a', ApplicationFailure.retryable(`Overloaded, request ${attempt}`), attempt);
    }
    await fail('a', ApplicationFailure.nonRetryable('The key was revoked.'), 101);

    expect((await list()).slice(2)).toMatchObject([
      { text: 'Overloaded, request 1', isTemporary: true },
      { text: 'The key was revoked.', isTemporary: false },
    ]);
  });

  it('gives a result to the reply that replaced a lost one, and ignores an attempt that finishes late', async () => {
    const { request, reply, list } = await open();
    await reply('a', ['crm__update'], { attempt: 1 });
    await reply('a', ['crm__find'], { attempt: 3 });
    await reply('a', ['crm__update'], { attempt: 2 });
    await request('b', [ASSISTANT, toResults(['call_0', toRead('Bo')])]);

    expect((await list()).filter(({ type }) => type !== 'prompt')).toMatchObject([
      { calls: [{ number: 1 }] },
      { calls: [{ number: 2 }], replacesPrevious: true },
      { call: 2, name: 'crm__find', text: 'Bo' },
    ]);
  });

  it('ignores an attempt that finishes after the next call', async () => {
    const { request, reply, list } = await open();
    await reply('a', ['crm__find'], { attempt: 2 });
    await request('b', [ASSISTANT, toResults(['call_0', toRead('Bo')])]);
    await reply('b', [], { text: 'Nothing is due.' });
    await reply('a', ['crm__update'], { attempt: 1 });

    expect(JSON.stringify(await list())).not.toContain('crm__update');
  });

  it('tells apart the calls of sub-agents whose provider gives them the same ID', async () => {
    const servers = [CRM, { name: 'hr', read: ['find'], keepResults: false }];
    const { request, reply, list } = await open({ reads: ['crm', 'hr'], servers });
    const calls = [
      ['hr__find', 'Al', 'Salary'],
      ['crm__find', 'Al', 'Oslo'],
      ['crm__find', 'Bo', 'Rome'],
      ['crm__find', 'Cy', 'Bern'],
    ] as const;
    for (const [tool, name] of calls) await reply(tool + name, [tool], { input: { name } });
    for (const [toolName, name, text] of [calls[0], calls[2], calls[3], calls[1]]) {
      const call = { type: 'tool-call', toolCallId: 'call_0', toolName, input: { name } } as const;
      await request(text, [{ role: 'assistant', content: [call] }, toResults(['call_0', toRead(text), toolName])]);
    }

    const entries = await list();
    expect(JSON.stringify(entries)).not.toContain('Salary');
    expect(entries.filter(({ type }) => type === 'result')).toMatchObject([
      { call: 1, isNotKept: true },
      { call: 3, text: 'Rome' },
      { call: 4, text: 'Bern' },
      { call: 2, text: 'Oslo' },
    ]);
  });

  it("keeps a sub-agent's result when another's reply is replaced", async () => {
    const { request, reply, list } = await open();
    await reply('a', ['crm__find']);
    await reply('b', ['crm__update']);
    await reply('b', [], { attempt: 2, text: 'Nothing is due.' });
    await request('c', [ASSISTANT, toResults(['call_0', toRead('Bo')])]);

    expect((await list()).at(-1)).toMatchObject({ call: 1, text: 'Bo' });
  });

  it('lists a result once, although it is sent again after an overflow and after an empty reply', async () => {
    const { request, reply, fail, list } = await open();
    const sent = [ASSISTANT, toResults(['call_0', toRead('Bo')])];
    const nudge: Message = { role: 'user', content: 'Please continue.' };
    await request('a');
    await reply('a', ['crm__find']);
    await request('b', sent);
    await fail('b', ApplicationFailure.nonRetryable('Too long.', 'ContextTooLong'), 1);
    await request('c', sent);
    await reply('c', []);
    await request('d', [...sent, nudge]);
    await reply('d', []);
    await request('e', [...sent, nudge, nudge]);

    expect((await list()).slice(3).map(({ type }) => type)).toEqual([
      'result',
      'failure',
      'reply',
      'prompt',
      'reply',
      'prompt',
    ]);
  });

  it.each([
    ['has keepResults: false', [CRM, { name: 'hr', read: ['find'], keepResults: false }]],
    ['is unknown to the process', [CRM]],
  ])('keeps nothing that may come from a server that %s', async (_name, servers) => {
    const { request, reply, list } = await open({ reads: ['crm', 'hr'], servers });
    await reply('a', ['hr__find', 'hr__find', 'own_tool', 'hr__find', 'crm__find', 'crm__update']);
    const results = toResults(
      ['call_0', toRead('Salary'), 'hr__find'],
      ['call_1', { outcome: 'completed_with_error', reason: 'Salary' }, 'hr__find'],
      ['call_2', { rows: ['Salary'] }, 'own_tool'],
      ['call_3', { outcome: 'refused', reason: 'Denied' }, 'hr__find'],
      ['call_4', toRead('Bo')],
      ['call_5', { outcome: 'planned', message: 'Planned' }, 'crm__update'],
    );
    await request('b', [ASSISTANT, results]);

    const entries = await list();
    expect(JSON.stringify(entries)).not.toContain('Salary');
    expect(entries.slice(2)).toMatchObject([
      { isNotKept: true },
      { isNotKept: true, outcome: 'failed' },
      { isNotKept: true },
      { reason: 'Denied' },
      { text: 'Bo' },
      { text: 'Planned' },
    ]);
  });

  it('redacts arguments and results, also where a text is cut', async () => {
    const { request, reply, list } = await open();
    await reply('a', ['crm__find', 'crm__find'], { input: { password: 'hunter2', name: '\u0000\uD800' } });
    const long = `${'a '.repeat(3_995)}ghp_${'Q'.repeat(36)} ${'b'.repeat(100)}`;
    await request('b', [ASSISTANT, toResults(['call_0', toRead('{"password":"hunter2"}')], ['call_1', toRead(long)])]);

    const entries = await list();
    expect(JSON.stringify(entries)).not.toMatch(/hunter2|ghp_Q/);
    expect(entries.at(-1)).toMatchObject({ isShortened: true });
  });

  it('keeps the reasons and the answer of a very long turn, and stops at its limit', async () => {
    const { request, reply, list } = await open();
    const names = Array.from({ length: 1_000 }, () => 'crm__find');
    const readAll = async (key: string) => {
      await reply(key, names);
      const results = names.map((_, index) => [`call_${index}`, toRead('word '.repeat(800))] as const);
      await request(`${key}+`, [ASSISTANT, toResults(...results)]);
    };
    await readAll('a');
    await reply('b', ['crm__update'], { text: 'word '.repeat(300).trim() });
    await request('c', [
      ASSISTANT,
      toResults(['call_0', { outcome: 'refused', reason: 'word '.repeat(300) }, 'crm__update']),
    ]);

    const entries = await list();
    expect(entries[301]).toMatchObject({ text: 'word '.repeat(800) });
    expect(entries.at(-3)).toMatchObject({ call: 1_000, isShortened: true });
    expect(entries.slice(-2).filter((entry) => 'isShortened' in entry)).toEqual([]);

    for (const key of 'defgh') await readAll(key);
    const all = await list();
    expect(all.findIndex(({ type }) => type === 'full')).toBe(all.length - 1);
    expect(JSON.stringify(all).length).toBeLessThan(4 * 1_024 * 1_024);
  });

  it('numbers the entries of stages that write at the same time without a gap', async () => {
    const { inStage, list } = await open();
    await Promise.all(Array.from({ length: 10 }, (_, index) => inStage(`item-${index}`).request('a')));

    expect((await list()).map(({ position }) => position)).toEqual(Array.from({ length: 20 }, (_, index) => index + 1));
  });

  it('adds nothing to a run that has been erased', async () => {
    const { reply, list } = await open({ prunedAt: '2020-01-01T00:00:00.000Z' });
    await reply('a', [], { text: 'Late' });

    expect(await list()).toEqual([]);
  });
});
