import { startModel, type Refusal } from '../../agents/support/model.ts';

export interface ChatRequest {
  readonly messages: readonly { readonly role: string; readonly content: string }[];
  readonly tools: readonly { readonly function: { readonly name: string } }[];
}
export type Call = readonly [name: string, input: object];
/** A text, the tools to call, an error, or a function that returns one of them when the model is asked. */
export type Step = Answer | (() => Answer | Promise<Answer>);
type Answer = string | readonly Call[] | Refusal;

export interface Job {
  /** Put it into the objective. */
  readonly name: string;
  readonly steps: Step[];
  /** The latest 20 that weren't too long. */
  readonly requests: ChatRequest[];
  /** The input and output tokens of each reply. */
  readonly billed: number[];
  readonly contextTokens: number;
}

export interface ChatModel {
  /** For `model` in the configuration. */
  readonly settings: object;
  addJob(steps: Step[], contextTokens?: number): Job;
  close(): void;
}

// JSON is dense, so this errs on the side of more tokens.
const BYTES_PER_TOKEN = 3;

/** Starts a server with OpenAI's chat completions, which follows one script for each job. */
export async function startChatModel(): Promise<ChatModel> {
  const jobs = new Map<string, Job>();
  let callCount = 0;
  const toToolCall = ([name, input]: Call) => ({
    id: `call_${(callCount += 1)}`,
    type: 'function',
    function: { name, arguments: JSON.stringify(input) },
  });

  const server = await startModel(async (_, body): Promise<Refusal> => {
    const job = jobs.get(/job-[a-z]+/.exec(body)?.[0] ?? '');
    if (job === undefined) return refuse('Unknown job.');
    const tokens = Math.ceil(Buffer.byteLength(body) / BYTES_PER_TOKEN);
    if (tokens > job.contextTokens)
      return refuse(`This model's maximum context length is ${job.contextTokens} tokens.`);
    // Hundreds of long requests would fill the memory.
    if (job.requests.push(JSON.parse(body)) > 20) job.requests.shift();
    const step = job.steps.shift() ?? refuse('The script has ended.');
    const answer = typeof step === 'function' ? await step() : step;
    if (typeof answer === 'object' && 'status' in answer) return answer;
    const message = typeof answer === 'string' ? { content: answer } : { tool_calls: answer.map(toToolCall) };
    const choices = [{ finish_reason: 'stop', message: { role: 'assistant', ...message } }];
    job.billed.push(tokens + 10);
    return { status: 200, body: { choices, usage: { prompt_tokens: tokens, completion_tokens: 10 } } };
  });
  return {
    // It has no cache, so a long job exceeds the default budget.
    settings: { url: `${server.url}/v1`, name: 'scripted', maxTokens: 100_000_000 },
    addJob(steps, contextTokens = 128_000) {
      const name = `job-${String(jobs.size).replaceAll(/\d/g, (digit) => 'abcdefghij'.charAt(Number(digit)))}`;
      const job = { name, steps, requests: [], billed: [], contextTokens };
      jobs.set(name, job);
      return job;
    },
    close: () => server.close(),
  };
}

function refuse(message: string): Refusal {
  return { status: 400, body: { error: { message } } };
}
