// Runs a Python chat example as its customer would, with a scripted model.
import { randomUUID } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { startModel, type Model, type Refusal } from '../../agents/support/model.ts';
import type { Reply } from '../../agents/support/protocols.ts';
import type { CallWorld } from '../../support/call-world.ts';
import { PYTHON_SOURCE } from '../../support/python.ts';
import { until } from '../../support/until.ts';

/** The parts of a request to OpenAI or Gemini that the script reads. */
interface ModelRequest {
  readonly tools: unknown;
  readonly messages?: readonly { readonly role: string; readonly content: string | null }[];
  readonly contents?: readonly {
    readonly parts: readonly { readonly text?: string; readonly functionResponse?: { readonly response: object } }[];
  }[];
}

export interface ChatModel extends Model {
  /** The texts of the latest conversation. A tool's result starts with "Tool: ". */
  texts: readonly string[];
  /** The latest request, with its instructions. */
  body: string;
  /** Runs before each reply, and can delay it or replace it with an error. */
  intercept: (text: string) => Promise<Refusal | undefined>;
}

/** Starts a model that acts on "Refund ORDER AMOUNT", and repeats anything else after "I read: ". */
export async function startChatModel(): Promise<ChatModel> {
  const script: Pick<ChatModel, 'texts' | 'body' | 'intercept'> = {
    texts: [],
    body: '',
    intercept: () => Promise.resolve(undefined),
  };
  const model = await startModel(async (_, body) => {
    const request = JSON.parse(body) as ModelRequest;
    script.body = body;
    script.texts = listTexts(request);
    const text = script.texts.at(-1) ?? '';
    return (await script.intercept(text)) ?? replyTo(text, JSON.stringify(request.tools).includes('"billing"'));
  });
  return Object.assign(script, model);
}

function listTexts({ messages = [], contents = [] }: ModelRequest): string[] {
  const parts = contents.flatMap((content) => content.parts);
  return [
    ...messages.map(({ role, content }) => (role === 'tool' ? `Tool: ${content}` : (content ?? ''))),
    ...parts.map(({ text = '', functionResponse: result }) =>
      result === undefined ? text : `Tool: ${JSON.stringify(result.response)}`,
    ),
  ];
}

function replyTo(text: string, canDelegate: boolean): Reply {
  const [, order, amount] = /^Refund (\S+) (\d+)$/.exec(text) ?? [];
  if (order === undefined) return { text: `I read: ${text.replaceAll('\n', ' ')}` };
  if (canDelegate) return { id: randomUUID(), tool: 'billing', input: { request: text } };
  return { id: randomUUID(), tool: 'refund', input: { order, amount: Number(amount) } };
}

interface ChatOptions {
  readonly example: string;
  readonly python: string;
  /** The working directory, where the example keeps its chats. */
  readonly folder: string;
  readonly world: CallWorld;
  readonly model: Model;
}

export interface Chat {
  /** What the example has printed so far, including its log. */
  output(): string;
  send(line: string): void;
  waitFor(expected: RegExp | (() => boolean)): Promise<void>;
  /** Presses Ctrl-D, and waits for the example to exit without an error. */
  leave(): Promise<void>;
  kill(): Promise<void>;
}

export function findExampleFile(example: string, name: string): string {
  return fileURLToPath(new URL(`../../../examples/${example}/${name}`, import.meta.url));
}

export function openChat(chatId: string, { example, python, folder, world, model }: ChatOptions): Chat {
  const env = {
    PYTHONPATH: PYTHON_SOURCE,
    MANDATE_URL: world.url,
    MANDATE_AGENT_KEY: world.key,
    OPENAI_BASE_URL: model.url,
    OPENAI_API_KEY: 'scripted',
    GOOGLE_GEMINI_BASE_URL: model.url,
    GOOGLE_API_KEY: 'scripted',
  };
  const args = ['-u', findExampleFile(example, 'chat.py'), chatId];
  // The developer's own settings could select a real model, or turn on tracing.
  const child = execa(python, args, { cwd: folder, env, extendEnv: false, all: true, reject: false });
  let output = '';
  child.all.on('data', (chunk) => (output += String(chunk)));
  return {
    output: () => output,
    send: (line) => void child.stdin.write(`${line}\n`),
    async waitFor(expected) {
      const isPrinted = expected instanceof RegExp ? () => expected.test(output) : expected;
      await until('the chat', isPrinted).catch((cause: unknown) => {
        throw new Error(`The chat didn't print ${String(expected)}:\n${output}`, { cause });
      });
    },
    async leave() {
      child.stdin.end();
      if ((await child).failed) throw new Error(`The chat failed:\n${output}`);
    },
    async kill() {
      child.kill('SIGKILL');
      await child;
    },
  };
}
