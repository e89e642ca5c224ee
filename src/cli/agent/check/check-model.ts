import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { MODEL } from '../../../integrations/adapters/shared/check.ts';
import { CHECK_ANSWER, CHECK_COMMAND } from '../../../integrations/coding-judge/hook/check.ts';

/** A model on loopback that makes one harmless call. */
export interface CheckModel {
  readonly url: string;
  /** Resolves when the client reports the call's result: true if Mandate's hook has refused the call. */
  readonly isHooked: Promise<boolean>;
  close(): void;
}

const SHELL_TOOL = /"name":\s*"(Bash|bash|shell|exec_command|run_shell_command|run_terminal_command)"/;
const id = 'call_mandate_doctor';
// Grok Build accepts only a model that is in the user's settings or in this list.
const MODEL_LIST = JSON.stringify({ object: 'list', data: [{ id: MODEL, object: 'model' }] });

type Event = Readonly<Record<string, unknown>> | '[DONE]';

/** The streamed answer with one call, by the end of the path in each provider's API. */
const ANSWERS: Readonly<Record<string, (name: string, input: object) => readonly Event[]>> = {
  '/messages': (name, input) => [
    { type: 'message_start', message: { id: 'check', type: 'message', role: 'assistant', content: [], usage: {} } },
    { type: 'content_block_start', index: 0, content_block: { type: 'tool_use', id, name, input: {} } },
    { type: 'content_block_delta', index: 0, delta: { type: 'input_json_delta', partial_json: JSON.stringify(input) } },
    { type: 'content_block_stop', index: 0 },
    { type: 'message_delta', delta: { stop_reason: 'tool_use' }, usage: { output_tokens: 1 } },
    { type: 'message_stop' },
  ],
  '/responses': (name, input) => [
    {
      type: 'response.output_item.done',
      item: { type: 'function_call', call_id: id, name, arguments: JSON.stringify(input) },
    },
    { type: 'response.completed', response: { id: 'check' } },
  ],
  '/completions': (name, input) => {
    const call = { index: 0, id, type: 'function', function: { name, arguments: JSON.stringify(input) } };
    const choice = { index: 0, delta: { role: 'assistant', tool_calls: [call] }, finish_reason: 'tool_calls' };
    return [{ id: 'check', object: 'chat.completion.chunk', created: 1, model: 'check', choices: [choice] }, '[DONE]'];
  },
  ':streamGenerateContent': (name, args) => [
    {
      candidates: [{ content: { role: 'model', parts: [{ functionCall: { id, name, args } }] }, finishReason: 'STOP' }],
    },
  ],
};

export async function startCheckModel(): Promise<CheckModel> {
  let settle: (isHooked: boolean) => void = () => undefined;
  const isHooked = new Promise<boolean>((resolve) => (settle = resolve));
  const answer = (path: string, body: string): readonly Event[] | undefined => {
    if (body.includes(CHECK_COMMAND)) {
      settle(body.includes(CHECK_ANSWER));
      return undefined;
    }
    const [, tool] = SHELL_TOOL.exec(body) ?? [];
    const write = Object.entries(ANSWERS).find(([end]) => path.endsWith(end))?.[1];
    // Requests without tools ask for titles.
    if (tool === undefined) return undefined;
    return write?.(
      tool,
      tool === 'exec_command' ? { cmd: CHECK_COMMAND } : { command: CHECK_COMMAND, description: 'Test' },
    );
  };
  const server = createServer((request, response) => {
    const respond = (body: string): void => {
      const path = request.url?.split('?')[0] ?? '';
      const events = answer(path, body);
      if (path === '/v1/models') response.writeHead(200, { 'Content-Type': 'application/json' }).end(MODEL_LIST);
      else if (events === undefined) response.writeHead(400).end('{}');
      else response.writeHead(200, { 'Content-Type': 'text/event-stream' }).end(events.map(formatEvent).join(''));
    };
    text(request).then(respond, () => response.destroy());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    isHooked,
    close: () => server.close().closeAllConnections(),
  };
}

function formatEvent(event: Event): string {
  if (typeof event === 'string') return `data: ${event}\n\n`;
  const { type } = event;
  return `${typeof type === 'string' ? `event: ${type}\n` : ''}data: ${JSON.stringify(event)}\n\n`;
}
