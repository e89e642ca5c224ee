import { expect, it } from 'vitest';
import { readHookMessage } from '../../../src/integrations/coding-judge/hook/message.ts';

function read(fields: object): unknown {
  const common = { hookEventName: 'any', workspaceRoot: '/shop/', cwd: '/shop', session_id: 's' };
  return readHookMessage('claude', JSON.stringify({ ...common, hook_event_name: 'PreToolUse', ...fields }));
}

it("reads Grok Build's call of an MCP tool as that of other clients", () => {
  const wrapped = { tool_name: 'shop__refund', tool_input: { amount: 3 } };
  const call = { client: 'grok', session: 's', folder: '/shop', tool: 'mcp__shop__refund', input: { amount: 3 } };

  expect(read({ tool_name: 'shop__refund', tool_input: wrapped })).toEqual(call);
  expect(read({ tool_name: 'use_tool', tool_input: wrapped })).toEqual(call);
});

it.each([
  [{ tool_name: 'use_tool', tool_input: { file: '/tmp/call.json' } }, 'not in a file'],
  [
    { tool_name: 'shop__refund', tool_input: { tool_name: 'shop__refund', tool_input_file: 'a.json' } },
    'not in a file',
  ],
  [
    { tool_name: 'run_terminal_command', tool_input: '{"command":"ls [truncated]', toolInputTruncated: true },
    '128 KiB',
  ],
])('refuses a call of Grok Build that it cannot see whole: %j', (fields, cause) => {
  expect(() => read(fields)).toThrow(cause);
});

it('finds the path of a large file that Grok Build writes', () => {
  const cut = { tool_input: '{"file_path":"/shop/a \\"b\\"","content":"xx [truncated]', toolInputTruncated: true };

  expect(read({ tool_name: 'write', ...cut })).toMatchObject({ tool: 'write', input: { file_path: '/shop/a "b"' } });
});

it('waits at the end of a turn of Grok Build, but not while it shuts down', () => {
  expect(read({ hook_event_name: 'Stop', reason: 'end_turn' })).toMatchObject({ event: 'turn ended' });
  expect(read({ hook_event_name: 'Stop', reason: 'shutdown' })).toMatchObject({ event: 'other' });
});
