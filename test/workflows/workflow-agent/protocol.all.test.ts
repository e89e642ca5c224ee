import { describe, expect, expectTypeOf, it } from 'vitest';
import { z } from 'zod';
import { listSeenWords } from '../../../packages/tools/turn/seen.ts';
import { readWorkflowEvent } from '../../../src/activities/agent/workflow/read-event.ts';
import type { EventAnswer, TurnPacket } from '../../../src/contract/agent/workflow-protocol.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { defineKind } from '../../../src/kinds/define-kind.ts';
import { readTurnResult } from '../../../src/policy/agent/turn-result.ts';
import { beginWorkflowTurn, claimEvent } from '../../../src/policy/agent/workflow-turn.ts';
import { judgeIdentifierOrigin } from '../../../src/policy/enforcement/provenance.ts';
import type { Decision, propose, Recorded, Turn } from '../../../src/turn.ts';
import { openedAgent } from '../../support/agent-record.ts';

describe('the types of mandate/turn', () => {
  it("match the protocol's schemas", () => {
    expectTypeOf<TurnPacket>().toExtend<Turn>();
    expectTypeOf<keyof Turn>().toEqualTypeOf<keyof TurnPacket>();
    expectTypeOf<keyof Decision | 'removed'>().toEqualTypeOf<keyof EventAnswer>();
    expectTypeOf<(Decision | Recorded)['outcome']>().toEqualTypeOf<EventAnswer['outcome']>();
  });

  it("check an action against what its kind's schemas accept", () => {
    const scale = defineKind({
      target: z.strictObject({ service: z.string() }),
      payload: z.strictObject({ add: z.int().default(1) }),
      undo: 'yes',
      summarize: ({ service }, { add }) => `Add ${add.toFixed()} servers to ${service}`,
      execute: async () => ({ happened: {} }),
    });
    type Typed = Parameters<typeof propose<{ scale: typeof scale }>>[0]['action'];

    expectTypeOf<Typed['kind']>().toEqualTypeOf<'scale'>();
    expectTypeOf<Typed['target']>().toEqualTypeOf<{ service: string }>();
    expectTypeOf<Typed['payload']>().toEqualTypeOf<{ add?: number | undefined }>();
  });
});

it.each([
  ['i-0a1b2c', 'Overloaded:\ni-0a1b2c.', 'NONE'],
  ['i-0a1b2c', { arn: 'arn:aws:ec2:instance/I-0A1B2C' }, 'NONE'],
  ['web-417', { 'web-417': { load: 0.9 } }, 'NONE'],
  [4711, [{ id: 4711 }], 'NONE'],
  ['jörg+ops@example.org', 'From: <jörg+ops@example.org>', 'NONE'],
  ['9fceb02', '9fceb02d0ae598e95dc970b74767f19372d61af8', 'NONE'],
  ['web-417', 'web-4170', 'HIGH'],
  ['eve@example.org', 'eve and ana@example.org', 'HIGH'],
])('the ID %j after reading %j has the suspicion %s', (id, read, confidence) => {
  const action = { kind: 'restart', target: { id }, payload: {} };

  expect(judgeIdentifierOrigin(action, [{ text: listSeenWords(action, read).join('\n') }])).toMatchObject({
    confidence,
  });
});

describe.each([
  ['a program', (_action: unknown, read: string) => read],
  ['a workflow', (action: unknown, read: string) => listSeenWords(action, read).join('\n')],
])('what %s has read', (_agent, toSource) => {
  const judge = (target: JsonObject, payload: JsonObject, read: string) => {
    const action = { kind: 'restart', target, payload };
    return judgeIdentifierOrigin(action, [{ text: toSource(action, read) }]).confidence;
  };

  it.each([
    ['web-417', JSON.stringify('Overloaded:\nweb-417')],
    ['web-417', JSON.stringify(JSON.stringify('load\tweb-417'))],
    ['web-417', JSON.stringify('\u001b[1;31mweb-417')],
    ['node-417', 'C:\\node-417'],
    ['jörg@example.org', '\\u003cj\\u00f6rg@example.org'],
    ['jörg@example.org', '?to=j%C3%B6rg%40example.org&bad=%ff'],
    ['ana@example.org', 'ana&#64;example&#x2e;org &#9999999;'],
    ['mia_li_3668', 'mia\\_li\\_3668'],
    ['ORD-4711', '请取消订单ORD-4711谢谢'],
    ['ORD-4711', 'ORD-4711을 취소해 주세요'],
    ['ORD-4711', 'オーダーＯＲＤ－４７１１を'],
    ['北京-001', '请重启北京-001吧'],
    ['4711', 'ألغ الطلب ٤٧١١'],
    ['İST-417', 'İST-417 iptal'],
  ])('confirms the ID %s in %s', (id, read) => {
    expect(judge({ id }, {}, read)).toBe('NONE');
  });

  it.each([
    ['web-417', '\\nweb-4170'],
    ['web-417', 'nweb-417'],
    ['ORD-471', '订单ORD-4711谢谢'],
    ['北京-001', '上海-001'],
  ])("doesn't confirm the ID %s in %s", (id, read) => {
    expect(judge({ id }, {}, read)).toBe('HIGH');
  });

  it('confirms an ID in a payload that is written without spaces', () => {
    expect(judge({}, { text: '订单ORD-4711已退款250元' }, 'ORD-4711')).toBe('NONE');
    expect(judge({}, { text: '订单ORD-4712已退款250元' }, 'ORD-4711')).toBe('LOW');
  });
});

it.each([
  ['scale', 'must be a JSON object'],
  [{ type: 'done' }, 'Return the plan or the result'],
  [{ type: 'output', name: 'notes', path: 'notes.md' }, 'Send the output as content'],
  [{ type: 'heartbeat', seen: 'web-417' }, 'list of strings'],
  [{ type: 'output', name: 'notes', content: 'x'.repeat(500_000) }, 'longer than 500000'],
  [{ undecodable: 'Unknown encoding: binary/zlib' }, 'binary/zlib'],
])('refuses the invalid event %#', (event, cause) => {
  expect(readWorkflowEvent(event)).toEqual({ refusal: expect.stringContaining(cause) });
});

it('keeps a malformed finding', () => {
  expect(readWorkflowEvent({ type: 'finding', title: 'Leak', details: null })).toMatchObject({
    event: { title: 'Leak' },
  });
});

it.each([
  [undefined, 'returned no plan'],
  [' ', 'returned no plan'],
  [['scale'], 'invalid plan'],
  [{ actions: 'scale' }, 'invalid plan'],
  [{ text: '\ud800' }, 'invalid result'],
])('refuses the plan %j', (outcome, cause) => {
  expect(readTurnResult('PLAN', { outcome })).toEqual({ problem: expect.stringContaining(cause) });
});

it('accepts an answer that was cut off within a character', () => {
  expect(readTurnResult('EXECUTE', { outcome: 'Done 🎉'.slice(0, 6) })).toEqual({ output: 'Done \ufffd' });
  expect(readTurnResult('EXECUTE', { outcome: { text: '\ud83c' } })).toEqual({ output: { text: '\ufffd' } });
});

it("redacts a workflow's error", () => {
  const token = `ghp_${'a1B2'.repeat(9)}`;

  expect(readTurnResult('EXECUTE', { error: `Bad token ${token}` }).problem).toMatch(/Bad token (?!ghp_a1B2)/);
});

it('fails a turn that floods Mandate with events', () => {
  const changing = openedAgent();
  changing.agent = beginWorkflowTurn(changing.agent, 1, 'secret', 0);
  const claims = Array.from({ length: 4_001 }, (_, index) => claimEvent(changing, 1, String(index)));

  expect(claims.indexOf(false)).toBe(4_000);
  expect(changing.agent.error).toContain('more than 4000 events');
});
