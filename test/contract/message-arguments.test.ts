import { expect, it } from 'vitest';
import { parseDecision } from '../../src/contract/approval/decision.ts';
import { joinArguments } from '../../src/contract/message-arguments.ts';
import { parseOrder } from '../../src/contract/run/order.ts';

it.each([
  [['ana', 'why'], { by: 'ana', reason: 'why' }],
  [[{ by: 'ana', reason: null }, 'why', null], { by: 'ana', reason: 'why' }],
  [['ana', null, ''], { by: 'ana' }],
])('uses the arguments %j', (args, fields) => {
  const payload = joinArguments(args);

  expect(parseDecision(payload, 'reject')).toEqual({ ok: true, wire: { ...fields, verdict: 'reject' } });
  expect(parseOrder(payload, 'pause')).toEqual({ ok: true, wire: { ...fields, order: 'pause' } });
});

it.each([
  [['ana', false]],
  [[{ by: 'ana' }, { edits: { amount: 5 } }]],
  [[{ by: 'ana', reason: 'one' }, 'another']],
  [['ana', 'why', 'more']],
  [['ana', null, 'third']],
  [[null, 'ana']],
])('refuses the arguments %j', (args) => {
  const payload = joinArguments(args);

  const refusal = { ok: false, message: expect.stringContaining(`${args.length} arguments`) };
  expect(parseDecision(payload, 'approve')).toEqual(refusal);
  expect(parseOrder(payload, 'pause')).toEqual(refusal);
});
