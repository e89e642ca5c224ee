import { expect, it } from 'vitest';
import { extractArguments } from '../../src/policy/request-arguments.ts';

const state = { requestId: 'q1', workflowId: 'action/q1', createdAtMs: 0 };
const call = { kind: 'tool_call', payload: { command: 'ls', allowed_for: 'this call' } };

it("leaves Mandate's own field out of a hook's arguments", () => {
  expect(extractArguments({ ...call, target: { tool: 'Bash', client: 'claude' } }, state)).toEqual({ command: 'ls' });
});

it("keeps a tool's argument of the same name", () => {
  expect(extractArguments({ ...call, target: { tool: 'run' } }, state)).toEqual(call.payload);
});
