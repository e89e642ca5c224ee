import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { createMandate, type RunRequest } from '../../../src/client.ts';
import { agentWorkflowId } from '../../../src/contract/ids.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { CodingAdapter } from '../../../src/contract/run/pipeline.ts';
import { castVote } from '../../support/cast-vote.ts';
import { createGitWorld, writeFiles } from '../../support/git-world.ts';
import type { Mandate } from '../../support/mandate.ts';
import { listProcessesIn } from '../../support/processes.ts';
import { until } from '../../support/until.ts';
import { CODING_AGENTS } from './coding-agents.ts';
import { startModel, type Refusal } from './model.ts';

type Stage = Extract<RunRequest['pipeline']['stages'][number], { kind: 'agent' }>;

/** A shell command or another call of the model, the text that ends its turn, or an error that the provider repeats. */
export type Step = string | { readonly tool: string; readonly input: object } | { readonly say: string } | Refusal;

const SHOP = {
  'cart.js': 'exports.total = (prices) => prices.reduce((a, b) => a + b, 0);\n',
  'test.js': "require('assert').equal(require('./cart.js').total([0.1, 0.2]), 0.3, 'TOTAL-IS-NOT-ROUNDED');\n",
};

export const FIX = `echo 'exports.total = (prices) => Math.round(prices.reduce((a, b) => a + b, 0) * 100) / 100;' > cart.js`;
export const BRANCH = 'mandate/cart';
export const ANA = { approvers: [{ id: 'ana' }] };
export const TEST = { name: 'test', command: ['node', 'test.js'] };

/** The clients' own files for a made-up login and the model on loopback. */
const HOMES: Record<CodingAdapter, (url: string) => Record<string, string>> = {
  claude: (url) => ({
    '.claude/settings.json': JSON.stringify({ env: { ANTHROPIC_BASE_URL: url } }),
    '.claude/.credentials.json': JSON.stringify({
      claudeAiOauth: {
        accessToken: 'made-up',
        refreshToken: 'made-up',
        expiresAt: 9e12,
        scopes: ['user:inference'],
        subscriptionType: 'max',
      },
    }),
  }),
  codex: (url) => ({
    '.codex/auth.json': JSON.stringify({ auth_mode: 'apikey', OPENAI_API_KEY: 'made-up' }),
    '.codex/config.toml': `${CODING_AGENTS.codex.files(url)['.codex/config.toml'].replace('env_key = "MODEL_KEY"', 'requires_openai_auth = true')}[features]\nplugins = false\n`,
  }),
  gemini: (url) => ({
    ...CODING_AGENTS.gemini.files(),
    '.gemini/.env': `GEMINI_API_KEY=made-up\nGOOGLE_GEMINI_BASE_URL=${url}\n`,
  }),
  opencode: (url) => {
    const [[name, text] = ['', '']] = Object.entries(CODING_AGENTS.opencode.files(url));
    return { [name]: text.replace('"tool_call":true', '"tool_call":true,"cost":{"input":3,"output":15}') };
  },
};

/** A user with a client, a repository whose test fails, its remote, and a model that follows `steps`. */
export async function createTask(
  mandate: Mandate,
  adapter: CodingAdapter,
  program: string,
  files: Record<string, string> = {},
) {
  const agent = CODING_AGENTS[adapter];
  const world = createGitWorld({ ...SHOP, ...files });
  const steps: Step[] = [];
  const requests: string[] = [];
  const model = await startModel((_replies, request) => {
    requests.push(request);
    const [step = { say: 'Nothing more' }] = steps;
    if (typeof step !== 'string' && 'status' in step) return step;
    steps.shift();
    const call = typeof step === 'string' ? { tool: agent.tool, input: agent.input(step) } : step;
    return 'say' in call ? { text: call.say } : { id: `call_${requests.length}`, ...call };
  });
  const homeFiles = HOMES[adapter](model.url);
  writeFiles(world.home, homeFiles);
  const {
    ANTHROPIC_API_KEY: _key,
    GEMINI_API_KEY: _otherKey,
    ...quiet
  } = agent.env(model.url) as Record<string, string>;
  const env = { ...quiet, HOME: world.home, PATH: `${path.dirname(program)}:${process.env['PATH']}` };
  // The workers of this process pass on its environment, which must not lead a client to a real account.
  for (const name of Object.keys(process.env))
    if (/^(?:ANTHROPIC|CLAUDE|OPENAI|OPENROUTER|CODEX|GEMINI|GOOGLE|OPENCODE|XDG)_|_proxy$/i.test(name))
      vi.stubEnv(name, undefined);
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  const client = createMandate(mandate.client);
  let runId = '';
  onTestFinished(async () => {
    if (runId !== '')
      await client.operate(runId, { order: 'cancel', by: 'gus', reason: 'the test is over' }).catch(() => undefined);
    model.close();
    vi.unstubAllEnvs();
  });

  const record = () => mandate.store.agents.get(agentWorkflowId(runId, 'work'));
  const entries = async (type: string) =>
    (await mandate.store.ledger.listEntries({ run: runId }))
      .filter((entry) => entry.type === type)
      .map(({ body }) => body);
  const tree = (): string => path.join(mandate.folder, 'workspaces', runId, 'work', 'tree');
  return {
    ...world,
    env,
    client,
    steps,
    requests,
    model,
    record,
    entries,
    tree,
    events: async (event: string) => (await entries('agent.event')).filter((body) => body['event'] === event),
    async start(
      script: readonly Step[],
      { agent: settings, ...stage }: Omit<Partial<Stage>, 'agent'> & { agent?: Partial<Stage['agent']> } = {},
    ) {
      steps.push(...script);
      const work: Stage = {
        kind: 'agent',
        name: 'work',
        // An agent's revocation outlasts its test.
        agent: {
          id: `${adapter}-${path.basename(world.root).slice(-6).toLowerCase()}`,
          adapter,
          objective: 'Fix the total of the cart.',
          // Most tests also run on machines that have no sandbox.
          sandbox: false,
          ...settings,
        },
        repository: { path: world.folder, branch: BRANCH },
        actions: [{ kind: 'git_push', approval: ANA }],
        ...stage,
      };
      ({ runId } = await client.start({ pipeline: { name: 'task', stages: [work] }, requester: 'gus' }));
      return runId;
    },
    /** Waits for the next request, which must be of this kind. */
    async request(kind: string) {
      const findRequest = async () => {
        const { error, revocation } = (await record()) ?? {};
        if (error ?? revocation)
          throw new Error(
            `${error ?? revocation?.reason}\n${await mandate.store.agentLogs.get(agentWorkflowId(runId, 'work'))}`,
          );
        return (await client.inbox({ run: runId }))[0];
      };
      // The agent does all its work before it asks to push.
      const { requestId } = await until(`a request of the kind ${kind}`, findRequest, 150);
      const { question } = (await mandate.store.requests.get(requestId))!.state;
      const { action } = question!.approval;
      if (action.kind !== kind)
        throw new Error(`Expected a request of the kind ${kind}, given ${JSON.stringify(action)}`);
      const by = kind === 'plan' || kind === 'git_push' ? 'ana' : 'gus';
      return {
        requestId,
        action,
        approve: (edits?: JsonObject) =>
          castVote(client, requestId, { by, verdict: 'approve', ...(edits && { edits }) }),
        reject: (reason: string) => castVote(client, requestId, { by, verdict: 'reject', reason }),
      };
    },
    result: () => client.result(runId),
    /** Returns the commit of the run's branch on the remote, or an empty text. */
    pushed: () => world.git(world.remote, 'for-each-ref', '--format=%(objectname)', `refs/heads/${BRANCH}`),
    /** Returns the state of the user's checkout and of the client's settings. */
    snapshot: () => [
      world.git(world.folder, 'status', '--porcelain', '--ignored'),
      world.git(world.folder, 'for-each-ref'),
      ...Object.keys(homeFiles).map((name) =>
        createHash('sha256')
          .update(readFileSync(path.join(world.home, name)))
          .digest('hex'),
      ),
    ],
    /** Returns the processes that run in the clone, optionally only those whose command line matches. */
    processes: (pattern = /(?:)/) =>
      listProcessesIn(tree())
        .filter(({ command }) => pattern.test(command))
        .map(({ pid }) => pid),
    has: (name: string) => existsSync(path.join(tree(), name)),
  };
}
