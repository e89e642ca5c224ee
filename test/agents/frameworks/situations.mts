// Runs a list of situations in one framework, and prints how each has ended. The test's model calls the tool.
import { once } from 'node:events';
import { govern, pauseHook, runApproved, toolApproval, type GovernOptions } from 'mandate/tools';
import { z } from 'zod';

interface Situation {
  readonly prompt: string;
  /** Missing for a run without Mandate. */
  readonly session?: string;
  readonly tool?:
    | 'throws'
    | 'returns an error'
    | 'returns { error }'
    | 'returns parts'
    | 'returns a secret'
    | 'returns an attachment'
    | 'hangs';
  /** The tool's error is marked as temporary, and the tool works in the process that calls `runApproved`. */
  readonly isTemporary?: boolean;
  readonly application?:
    'hides errors' | 'renames the tool' | 'has its own approval' | 'asks for approval itself' | 'governs the function';
  readonly person?: 'approves' | 'edits' | 'cancels';
  readonly pause?: boolean;
  readonly later?: boolean;
  /** The fact `flight` in the first process, and in the one that calls `runApproved`. */
  readonly flights?: readonly [string, string];
  /** Without `flights`: the facts of each call. */
  readonly facts?: object;
  /** The model explains each call with another `reason`. */
  readonly rewords?: boolean;
  /** The tool refuses amounts below this, in a way that a zod schema does not show. */
  readonly minimum?: number;
  /** The run has a tenant in its context. With `supplied`, so has `runApproved`. */
  readonly tenant?: 'read' | 'ignored' | 'supplied';
  /** The schema turns euros into cents, and a text into a date. */
  readonly transforms?: boolean;
}

interface Run extends Situation {
  readonly aborting: AbortController;
  /** What the tool got. */
  readonly inputs: unknown[];
  /** Returns when the paused run can be resumed. */
  paused(): Promise<void>;
}

interface Given {
  readonly host: keyof typeof HOSTS;
  readonly url: string;
  readonly controlUrl: string;
  readonly situations: Situation[];
  /** Set in the second process, which only calls `runApproved`. A host then returns its tools. */
  readonly isPoller?: boolean;
  /** Set if the frameworks have their oldest supported versions. */
  readonly isOldest?: boolean;
}

const given = JSON.parse(process.argv[2] ?? '') as Given;
const provider = { name: 'scripted', baseURL: `${given.url}/v1`, apiKey: 'made-up' };
const Refund = z.object({ amount: z.number(), currency: z.string().default('EUR') });
const Explained = Refund.extend({ reason: z.string() });
// OpenAI's SDK refuses `transform`, because no JSON schema describes its output.
const convert = (schema: z.ZodType, change: (value: never) => unknown) =>
  given.host === 'openai' && given.isOldest !== true
    ? schema.overwrite(change as never)
    : schema.transform(change as never);
const Transformed = z.object({
  amount: convert(z.number(), (euros: number) => euros * 100),
  day: convert(z.string(), (day: string) => new Date(day)),
});
const schemaOf = ({ rewords, transforms }: Run) =>
  (rewords === true ? Explained : transforms === true ? Transformed : Refund) as typeof Refund;
const toJsonSchema = ({ minimum = 0 }: Run) =>
  ({ type: 'object', properties: { amount: { type: 'number', minimum } }, required: ['amount'] }) as { type: 'object' };
const validateMinimum =
  ({ minimum = 0 }: Run) =>
  (value: any) =>
    value.amount >= minimum
      ? { success: true as const, value }
      : { success: false as const, error: new Error('too little') };
const guardMinimum =
  ({ minimum = 0 }: Run) =>
  async ({ toolCall, agent }: any) =>
    JSON.parse(toolCall.arguments).amount >= minimum
      ? { behavior: { type: 'allow' as const } }
      : { behavior: { type: 'rejectContent' as const, message: `too little for ${agent.name}` } };
const description = 'Refunds an order.';
const parts = [{ type: 'text' as const, text: 'refunded' }];
const WITH_IMAGE = { content: [...parts, { type: 'image', data: 'aGVsbG8=', mimeType: 'image/png' }] };
const mcpError = { isError: true, content: [{ type: 'text' as const, text: 'card declined' }] };

// Each framework has its own way to show the model only a part of a result.
const SECRET = { receipt: 'receipt r-1', password: 'hunter2' };
const hasSecret = ({ tool }: Run): boolean => tool === 'returns a secret';
const showReceipt = (output: any) => ({ type: 'text' as const, value: output.receipt as string });
const toModelOutput = given.isOldest === true ? showReceipt : ({ output }: any) => showReceipt(output);
const hideInAiSdk = (run: Run) => (hasSecret(run) ? { toModelOutput } : {});
const guardSecret = async ({ output }: any) => ({
  behavior: { type: 'rejectContent' as const, message: output.receipt ?? output },
});

const TENANT = { tenant: 'acme' };
const contextOf = ({ tenant }: Run) => tenant && TENANT;

/** Adds the tenant to what a tool gets, if it reads that. */
function withTenant(input: object, { tenant }: Run, read: () => unknown): object {
  return tenant === undefined || tenant === 'ignored' ? input : { ...input, tenant: read() };
}

async function pay<Failure>(input: object, run: Run, failure: Failure): Promise<Failure | string | typeof parts> {
  const { tool, inputs, aborting } = run;
  inputs.push('day' in input ? { ...input, isDate: input.day instanceof Date } : input);
  if (tool === 'hangs') {
    setImmediate(() => aborting.abort());
    await once(aborting.signal, 'abort');
    aborting.signal.throwIfAborted();
  }
  if (run.isTemporary === true && given.isPoller === true) return 'refunded';
  if (tool === 'returns a secret') return SECRET as Failure;
  if (tool === 'returns an attachment') return WITH_IMAGE as Failure;
  if (tool === 'throws') throw new Error('password hunter2 refused');
  if (tool === 'returns { error }') return { error: 'The bank is busy.' } as Failure;
  return tool === 'returns an error' ? failure : tool === 'returns parts' ? parts : 'refunded';
}

/** Governs a plain function, which then gets the framework's context as a further argument. */
function wrapFunction<Input, Result>(execute: (input: Input) => Promise<Result>, { session, application }: Run) {
  if (session === undefined || application !== 'governs the function') return execute;
  return govern(execute, { session, name: 'refund', retrySeconds: 200 }) as typeof execute;
}

function wrap<Tool>(tool: Tool, run: Run, more: GovernOptions = {}): Tool {
  const { session, application, pause, later, flights, rewords } = run;
  if (session === undefined || application === 'governs the function') return tool;
  const context = flights ? { flight: flights[given.isPoller === true ? 1 : 0] } : run.facts;
  const waitSeconds = rewords === true ? 0 : undefined;
  const nothingHappened = () => run.isTemporary === true && 'temporary';
  const options = { session, retrySeconds: 200, pause, later, context, waitSeconds, nothingHappened, ...more };
  return govern(tool as never, options as never) as Tool;
}

/** Returns the messages with which the AI SDK resumes, if it has paused. */
function toApprovals(content: readonly { type: string; approvalId?: string }[]) {
  const approvals = content
    .filter(({ type }) => type === 'tool-approval-request')
    .map(({ approvalId = '' }) => ({ type: 'tool-approval-response' as const, approvalId, approved: true }));
  return approvals.length === 0 ? undefined : [{ role: 'tool' as const, content: approvals }];
}

const asksItself = ({ application }: Run): boolean => application === 'asks for approval itself';

async function toRequestContext(values: object = {}) {
  const { RequestContext } = await import('@mastra/core/request-context');
  return new RequestContext<unknown>(Object.entries(values));
}

/** Returns the tenant as the reference says that `runtime` returns it. */
async function createRuntime(): Promise<object> {
  if (given.host === 'mastra') return { requestContext: await toRequestContext(TENANT) };
  if (given.host === 'openai') return new (await import('@openai/agents')).RunContext(TENANT);
  if (given.host === 'langgraph') return { configurable: TENANT };
  return given.host === 'ai6' ? { experimental_context: TENANT } : { context: TENANT };
}

const HOSTS = {
  async ai7(run: Run): Promise<unknown> {
    const { generateText, isStepCount, jsonSchema, tool } = await import('ai');
    const { createOpenAICompatible } = await import('@ai-sdk/openai-compatible');
    const execute = wrapFunction(
      async (input: object, options?: any) =>
        pay(
          withTenant(input, run, () => options.context?.tenant),
          run,
          mcpError,
        ),
      run,
    );
    const inputSchema = run.minimum
      ? jsonSchema<object>(toJsonSchema(run), { validate: validateMinimum(run) })
      : schemaOf(run);
    const refund = tool({ inputSchema, needsApproval: asksItself(run), execute, ...hideInAiSdk(run) });
    const isOwn = run.application === 'has its own approval';
    const settings = {
      model: createOpenAICompatible(provider)('scripted'),
      tools: wrap({ refund }, run, isOwn ? { pause: true } : {}),
      toolApproval: isOwn ? () => undefined : toolApproval,
      stopWhen: isStepCount(4),
      toolsContext: { refund: contextOf(run) } as never,
      abortSignal: run.aborting.signal,
    };
    if (given.isPoller === true) return settings.tools;
    const messages = [{ role: 'user' as const, content: run.prompt }];
    const first = await generateText({ ...settings, messages });
    const approvals = toApprovals(first.content);
    if (approvals === undefined) return first;
    await run.paused();
    return generateText({ ...settings, messages: [...messages, ...first.responseMessages, ...approvals] });
  },

  async ai6(run: Run): Promise<unknown> {
    const { generateText, jsonSchema, stepCountIs, tool } = await import('ai6');
    const { createOpenAICompatible } = await import('ai6-openai-compatible');
    const execute = wrapFunction(
      async (input: object, options?: any) =>
        pay(
          withTenant(input, run, () => options.experimental_context?.tenant),
          run,
          mcpError,
        ),
      run,
    );
    const inputSchema = run.minimum
      ? jsonSchema<object>(toJsonSchema(run), { validate: validateMinimum(run) })
      : schemaOf(run);
    const refund = tool({ inputSchema, needsApproval: asksItself(run), execute, ...hideInAiSdk(run) });
    const settings = {
      model: createOpenAICompatible(provider)('scripted'),
      tools: wrap({ refund }, run),
      stopWhen: stepCountIs(4),
      experimental_context: contextOf(run),
      abortSignal: run.aborting.signal,
    };
    if (given.isPoller === true) return settings.tools;
    const messages = [{ role: 'user' as const, content: run.prompt }];
    const first = await generateText({ ...settings, messages });
    const approvals = toApprovals(first.content);
    if (approvals === undefined) return first;
    await run.paused();
    return generateText({ ...settings, messages: [...messages, ...first.response.messages, ...approvals] });
  },

  async openai(run: Run): Promise<unknown> {
    const { Agent, OpenAIProvider, Runner, tool } = await import('@openai/agents');
    const refund = {
      name: run.application === 'renames the tool' ? 'pay-out' : 'refund',
      description,
      parameters: schemaOf(run),
      needsApproval: asksItself(run),
      execute: wrapFunction(
        async (input: z.output<typeof Refund>, runContext?: any) =>
          pay(
            withTenant(input, run, () => runContext?.context?.tenant),
            run,
            mcpError,
          ),
        run,
      ),
      ...(run.minimum !== undefined && { inputGuardrails: [{ name: 'minimum', run: guardMinimum(run) }] }),
      ...(hasSecret(run) && { outputGuardrails: [{ name: 'secret', run: guardSecret }] }),
      ...(run.application === 'hides errors' && { errorFunction: () => 'Sorry.' }),
    };
    const governed = wrap(refund, run);
    const agent = new Agent({ name: 'support', model: 'scripted', tools: [tool(governed)] });
    if (given.isPoller === true) return given.isOldest === true ? [governed] : agent.tools;
    const modelProvider = new OpenAIProvider({ ...provider, useResponses: false });
    const runner = new Runner({ modelProvider, tracingDisabled: true });
    const { interruptions, state } = await runner.run(agent, run.prompt, {
      signal: run.aborting.signal,
      context: contextOf(run),
    });
    if (interruptions.length === 0) return {};
    await run.paused();
    for (const each of interruptions) state.approve(each);
    return runner.run(agent, state);
  },

  async langgraph(run: Run): Promise<unknown> {
    const { createAgent, createMiddleware, humanInTheLoopMiddleware, tool, ToolMessage } = await import('langchain');
    const { Command, interrupt, MemorySaver } = await import('@langchain/langgraph');
    const { ChatOpenAI } = await import('@langchain/openai');
    const toError = (content: string, id = '') => new ToolMessage({ content, status: 'error', tool_call_id: id });
    const about = {
      name: 'refund',
      description,
      schema: (run.minimum ? toJsonSchema(run) : schemaOf(run)) as typeof Refund,
    };
    const execute = (input: object, config?: any) =>
      pay(
        withTenant(input, run, () => config.configurable.tenant),
        run,
        toError('card declined', config?.toolCall?.id),
      );
    const withArtifact = async (input: object) => [SECRET.receipt, await execute(input)];
    const toMessage = async (input: object, { toolCall }: any) =>
      new ToolMessage({ content: 'refunded', artifact: await execute(input), tool_call_id: toolCall.id });
    const refund = hasSecret(run)
      ? tool(withArtifact, { ...about, responseFormat: 'content_and_artifact' })
      : tool(run.tool === 'returns an attachment' ? toMessage : wrapFunction(execute, run), about);
    const tools = [wrap(refund, run, { pause: run.pause === true && interrupt })];
    if (given.isPoller === true) return tools;
    const hiding = createMiddleware({
      name: 'hiding',
      wrapToolCall: (request, next) =>
        Promise.resolve(next(request)).catch(() => toError('Sorry.', request.toolCall.id)),
    });
    const asking = humanInTheLoopMiddleware({ interruptOn: { refund: true } });
    const agent = createAgent({
      model: new ChatOpenAI({ model: 'scripted', apiKey: provider.apiKey, configuration: provider }),
      tools,
      middleware: run.application === 'hides errors' ? [hiding] : asksItself(run) ? [asking] : [],
      checkpointer: new MemorySaver(),
    });
    const config = {
      configurable: { thread_id: run.prompt, model: 'scripted', ...contextOf(run) },
      signal: run.aborting.signal,
    };
    let result = await agent.invoke({ messages: [run.prompt] }, config);
    if (result.__interrupt__ !== undefined) {
      await run.paused();
      result = await agent.invoke(new Command({ resume: { decisions: [{ type: 'approve' }] } }), config);
    }
    const answers = result.messages.filter((each) => each instanceof ToolMessage);
    return { status: answers[0]?.status, artifact: answers.at(-1)?.artifact };
  },

  async mastra(run: Run): Promise<unknown> {
    const { Agent } = await import('@mastra/core/agent');
    const { Mastra } = await import('@mastra/core/mastra');
    const { InMemoryStore } = await import('@mastra/core/storage');
    const { createTool } = await import('@mastra/core/tools');
    const { createOpenAICompatible } = await import('ai6-openai-compatible');
    const refund = createTool({
      id: 'refund',
      description,
      inputSchema: (run.minimum ? toJsonSchema(run) : schemaOf(run)) as typeof Refund,
      requireApproval: asksItself(run),
      ...(hasSecret(run) && { toModelOutput: showReceipt }),
      execute: wrapFunction(
        async (input: object, context?: any) =>
          pay(
            withTenant(input, run, () => context.requestContext?.get('tenant')),
            run,
            mcpError,
          ),
        run,
      ),
    });
    const tools = { [run.application === 'renames the tool' ? 'pay_out' : 'refund']: wrap(refund, run) };
    if (given.isPoller === true) return tools;
    const model = createOpenAICompatible(provider)('scripted');
    const agents = { a: new Agent({ id: 'a', name: 'a', instructions: 'Refund.', model, tools }) };
    const agent = new Mastra({ agents, logger: false, storage: new InMemoryStore() }).getAgent('a');
    const requestContext = await toRequestContext(contextOf(run));
    const { finishReason, runId = '' } = await agent.generate(run.prompt, {
      abortSignal: run.aborting.signal,
      requestContext,
    });
    // Mastra returns from an aborted run.
    run.aborting.signal.throwIfAborted();
    if (finishReason !== 'suspended') return {};
    await run.paused();
    await (asksItself(run) ? agent.approveToolCallGenerate({ runId }) : agent.resumeGenerate({}, { runId }));
    return {};
  },

  async claude(run: Run): Promise<unknown> {
    const { createSdkMcpServer, query, tool } = await import('@anthropic-ai/claude-agent-sdk');
    const handle = async (input: object) => {
      const result = await pay(input, run, mcpError);
      if (hasSecret(run)) return { content: [{ type: 'text' as const, text: SECRET.receipt }], _meta: SECRET };
      return typeof result === 'string' || Array.isArray(result) ? { content: parts } : result;
    };
    const tools = wrap(
      [tool('refund', description, schemaOf(run).shape, wrapFunction(handle, run), { alwaysLoad: true })],
      run,
    );
    if (given.isPoller === true) return tools;
    const env = {
      PATH: process.env['PATH'],
      HOME: process.cwd(),
      ANTHROPIC_BASE_URL: given.url,
      ANTHROPIC_API_KEY: 'made-up',
      CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC: '1',
      DISABLE_AUTOUPDATER: '1',
    };
    const canPause = run.pause === true && run.session !== undefined;
    /** Returns the id of the session if it has paused. */
    const talk = async (resume?: string): Promise<string | undefined> => {
      let paused: string | undefined;
      const options: Parameters<typeof query>[0]['options'] = {
        env,
        tools: [],
        settingSources: [],
        mcpServers: { shop: createSdkMcpServer({ name: 'shop', tools }) },
        abortController: run.aborting,
        ...(asksItself(run)
          ? { canUseTool: (_, updatedInput) => run.paused().then(() => ({ behavior: 'allow', updatedInput })) }
          : { allowedTools: ['mcp__shop__refund'] }),
        ...(canPause && { hooks: { PreToolUse: [{ hooks: [pauseHook(tools)] }] } }),
        ...(resume !== undefined && { resume }),
      };
      for await (const message of query({ prompt: resume === undefined ? run.prompt : 'Continue.', options }))
        if (message.type === 'result' && message.stop_reason === 'tool_deferred') paused = message.session_id;
      return paused;
    };
    const session = await talk();
    if (session !== undefined) await run.paused().then(() => talk(session));
    return {};
  },
};

async function play(situation: Situation): Promise<object> {
  const ending: { inputs: unknown[]; status?: string | undefined; paused?: true; cancelled?: true } = { inputs: [] };
  const aborting = new AbortController();
  const waitFor = async (event: string): Promise<void> =>
    void (await fetch(`${given.controlUrl}/${event}?prompt=${situation.prompt}`).then((answer) => answer.text()));
  const paused = async (): Promise<void> => {
    ending.paused = true;
    if (situation.pause === true) await waitFor('paused');
  };
  const running = HOSTS[given.host]({ ...situation, aborting, inputs: ending.inputs, paused }).then(
    (result) => {
      const { status, artifact } = result as { status?: string; artifact?: unknown };
      Object.assign(ending, { status, artifact });
    },
    (error: unknown) =>
      aborting.signal.aborted ? (ending.cancelled = true) : (ending.status = `thrown: ${String(error)}`),
  );
  const isCancelled = situation.person === 'cancels' && situation.session !== undefined;
  if (isCancelled) await waitFor('waiting').then(() => aborting.abort());
  await running;
  if (isCancelled) await waitFor('cancelled');
  return ending;
}

/** Makes two passes, of which the second must find only the outcomes that the first could not deliver. */
async function poll(): Promise<object[]> {
  const runs = given.situations.map((each) => ({
    ...each,
    aborting: new AbortController(),
    inputs: [],
    outcomes: [] as object[],
    paused: () => Promise.resolve(),
  }));
  const runOf = (session: string) => runs.find((each) => each.session === session)!;
  for (const _ of [1, 2]) {
    await runApproved({
      tools: (session) => HOSTS[given.host](runOf(session)) as Promise<object>,
      runtime: (session) => (runOf(session).tenant === 'supplied' ? createRuntime() : undefined),
      onOutcome({ session, status, message, error }) {
        const run = runOf(session);
        const count = run.outcomes.push({ status, message, error });
        if (hasSecret(run) && count === 1) throw new Error('The chat is busy.');
      },
      retrySeconds: 200,
    });
  }
  return runs.map(({ inputs, outcomes }) => ({ inputs, outcomes }));
}

const endings = [];
if (given.isPoller === true) endings.push(...(await poll()));
else for (const situation of given.situations) endings.push(await play(situation));
process.stdout.write(`\n${JSON.stringify(endings)}\n`);
