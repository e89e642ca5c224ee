import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import {
  amountsOf,
  approveAll,
  checkAbort,
  checkCommands,
  checkDelegation,
  checkFacts,
  checkNeighbours,
  checkPause,
  CHECKS,
  useFrameworks,
  type Check,
} from './support/framework-checks.ts';
import { compileAgents, type Framework } from './support/frameworks.ts';
import { startModel } from './support/model.ts';

const frameworks = useFrameworks(undefined, { isOldest: true });

it('keeps the types of the tools', async () => {
  expect(await compileAgents(frameworks.project(), 'oldest/types.mts')).toBe('');
});

describe.each<[string, Framework, unsupported: Check[]]>([
  ['AI SDK 5', 'ai6', [checkPause, checkNeighbours, checkFacts]],
  ['OpenAI Agents 0.3', 'openai', [checkAbort]],
  ['LangChain 0.3', 'langgraph', []],
])('%s', (_, framework, unsupported) => {
  const checks = [...CHECKS].filter(([check]) => !unsupported.includes(check));

  it.concurrent.for(checks.map(([check, title]) => [title, check] as const))('%s', async ([, check], context) => {
    await expect(frameworks.check(framework, check, context)).resolves.toBeUndefined();
  });
});

it.concurrent.for([
  ['pays once if a sub-agent gets its job twice', checkDelegation],
  ['keeps the commands of stored results', checkCommands],
] as const)('LangChain 0.3 %s', async ([, check], context) => {
  await expect(frameworks.check('langgraph', check, context)).resolves.toBeUndefined();
});

it('AI SDK 5 refuses a call that would have to pause, and says why', (context) =>
  frameworks.check(
    'ai6',
    async (agent) => {
      expect(await agent.run({ pause: true })).toMatchObject({
        told: expect.stringMatching(/Not done.*use the option later/),
        warnings: [expect.stringContaining('AI SDK 6 or newer')],
      });
      expect(amountsOf(agent)).toEqual([]);
    },
    context,
  ));

it("OpenAI Agents 0.3 warns that it can't notice an aborted run", (context) =>
  frameworks.check(
    'openai',
    async (agent) => {
      expect(await agent.run({ amounts: [5, 6] })).toMatchObject({ warnings: [expect.stringContaining('aborted')] });
    },
    context,
  ));

it('LangGraph 0.4 needs approval for a repeatable call that may be the retry of a node', (context) =>
  frameworks.check(
    'langgraph',
    async (agent) => {
      expect(await agent.run({ variant: 'node', repeatable: true, pause: true })).toMatchObject({ isPaused: true });
      expect(amountsOf(agent)).toEqual([5]);
    },
    context,
  ));

it.for([
  ['AI SDK 5', 'ai6', 'returns a secret', 'receipt r-1'],
  ['OpenAI Agents 0.3', 'openai', undefined, 'refunded'],
  ['LangChain 0.3', 'langgraph', 'returns a secret', 'receipt r-1'],
] as const)('%s runs a call with later in a new process', ([, host, tool, quoted], context) =>
  frameworks.check(
    host,
    async (agent, world) => {
      const call = { id: 'call-1', tool: 'refund', input: { amount: 250 } };
      const model = await startModel((replies) => (replies === 0 ? call : { text: 'Done.' }));
      context.onTestFinished(() => model.close());
      const project = frameworks.project();
      const situations = [
        { prompt: 'Refund.', session: agent.session, later: true, tool, facts: { isShipped: false } },
      ];
      const play = async (isPoller: boolean): Promise<unknown> => {
        const given = JSON.stringify({ host, url: model.url, situations, isPoller, isOldest: true });
        const env = { MANDATE_URL: world.url, MANDATE_AGENT_KEY: world.key };
        const [node] = project.command(host);
        const { stdout } = await execa(node, [join(project.folder, 'situations.mjs'), given], { env });
        return JSON.parse(stdout);
      };

      expect(await play(false)).toMatchObject([{ inputs: [] }]);
      expect(model.results()).toEqual([expect.stringContaining('Pending review')]);
      await approveAll(agent, world, 1);

      const outcome = { status: 'done', message: expect.stringMatching(`Result: ${quoted}$`) };
      expect(await play(true)).toMatchObject([
        { inputs: [{ amount: 250 }], outcomes: expect.arrayContaining([outcome]) },
      ]);
    },
    context,
  ),
);
