import { describe, expect, it } from 'vitest';
import { describeOnSharedDatabases } from '../support/databases.ts';
import {
  amountsOf,
  approve,
  approveAll,
  checkCommands,
  checkDelegation,
  checkNode,
  CHECKS,
  receiptOf,
  runApproved,
  useFrameworks,
} from './support/framework-checks.ts';
import { FRAMEWORKS } from './support/frameworks.ts';

describeOnSharedDatabases('frameworks', (useDatabase) => {
  const frameworks = useFrameworks(useDatabase, { hasOlderLangGraph: true });

  describe.each(FRAMEWORKS)('%s', (framework) => {
    it.concurrent.for([...CHECKS].map(([check, title]) => [title, check] as const))(
      '%s',
      async ([, check], context) => {
        await expect(frameworks.check(framework, check, context)).resolves.toBeUndefined();
      },
    );
  });

  it.concurrent.for([
    ['ai7', [{ refunded: 0 }, { refunded: 250 }]],
    ['langgraph', [{ refunded: 0 }]],
  ] as const)('%s passes on the parts of a streaming tool, and stores its result', ([framework, parts], context) =>
    frameworks.check(
      framework,
      async (agent, world) => {
        const first = await runApproved(agent, world, { variant: 'stream' });

        expect(first).toMatchObject({ parts, told: expect.stringMatching(receiptOf(250)) });
        expect(await agent.run({ variant: 'stream' })).toMatchObject({ told: expect.stringMatching(receiptOf(250)) });
        expect(agent.payments()).toEqual([`250 ${first.id}`]);
      },
      context,
    ),
  );

  it.concurrent.for(['openai', 'mastra'] as const)(
    '%s keeps the output schema of a repeated call',
    (framework, context) =>
      frameworks.check(
        framework,
        async (agent, world) => {
          const { id } = await runApproved(agent, world, { variant: 'output-schema' });

          expect(await agent.run({ variant: 'output-schema' })).toMatchObject({ told: '{"refunded":250}' });
          expect(agent.payments()).toEqual([`250 ${id}`]);
        },
        context,
      ),
  );

  it.concurrent.for(['ai7', 'claude'] as const)(
    '%s does not execute an edit that the schema refuses',
    (framework, context) =>
      frameworks.check(
        framework,
        async (agent, world) => {
          const run = await agent.start();
          await approve(world, await run.asked(), { amount: 1_001 });

          expect(await run.ended).toMatchObject({ told: expect.stringContaining('are invalid') });
          expect(agent.payments()).toEqual([]);
        },
        context,
      ),
  );

  it.concurrent.for([
    ['ai7', [{ refunded: 0 }, { refunded: 250 }]],
    ['langgraph', [{ refunded: 0 }]],
  ] as const)('%s keeps streaming while it is watched', ([framework, parts], context) =>
    frameworks.check(
      framework,
      async (agent) => expect(await agent.run({ variant: 'stream', watch: true })).toMatchObject({ parts }),
      context,
    ),
  );

  it.concurrent.for([
    ...(['mastra', 'langgraph', 'python', 'openai'] as const).map(
      (framework) => [framework, 'pays once if a sub-agent gets its job twice', checkDelegation] as const,
    ),
    ...(['langgraph', 'python'] as const).flatMap((framework) => [
      [framework, 'executes the repeatable calls of a retried node once', checkNode] as const,
      [framework, 'keeps the commands of stored results', checkCommands] as const,
    ]),
  ])('%s %s', async ([framework, , check], context) => {
    await expect(frameworks.check(framework, check, context)).resolves.toBeUndefined();
  });

  it.concurrent.for(['langgraph', 'python'] as const)('%s resumes two paused calls', (framework, context) =>
    frameworks.check(
      framework,
      async (agent, world) => {
        const options = { variant: 'tasks', pause: true, amounts: [200, 250] } as const;
        await agent.run(options);
        await approveAll(agent, world, 2);

        expect(await agent.run({ ...options, resume: true })).toMatchObject({ isPaused: false });
        expect(amountsOf(agent)).toEqual([200, 250]);
      },
      context,
    ),
  );

  it('mastra pays once for a supervisor that is not registered', (context) =>
    frameworks.check(
      'mastra',
      async (agent, world) => {
        const { id } = await runApproved(agent, world, { variant: 'unregistered' });

        expect(agent.payments()).toEqual([`250 ${id}`]);
      },
      context,
    ));

  it('mastra pays nothing for an unregistered supervisor without memory', (context) =>
    frameworks.check(
      'mastra',
      async (agent) => {
        expect(await agent.run({ variant: 'no-memory', amounts: [5] })).toMatchObject({ isPaused: false });
        expect(amountsOf(agent)).toEqual([]);
      },
      context,
    ));

  it.for(['openai', 'langgraph', 'ai6'] as const)("%s isn't mistaken for an older version", (framework, context) =>
    frameworks.check(
      framework,
      async (agent) => {
        const options = { variant: 'node', repeatable: true, pause: framework !== 'openai', amounts: [5] } as const;

        expect(await agent.run(options)).toMatchObject({ warnings: [] });
      },
      context,
    ),
  );

  it('python keeps content and artifact apart, also in a repeat and a denial', (context) =>
    frameworks.check(
      'python',
      async (agent) => {
        const options = { variant: 'artifact', amounts: [5, 5] } as const;

        expect(await agent.run(options)).toMatchObject({ parts: [5, 5] });
        expect(await agent.run({ ...options, amounts: [6], isShipped: true })).toMatchObject({
          parts: [null],
          told: expect.stringContaining('the order has shipped'),
        });
        expect(amountsOf(agent)).toEqual([5]);
      },
      context,
    ));
});
