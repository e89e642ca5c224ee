import { describe, expect, it } from 'vitest';
import { describeOnSharedDatabases } from '../support/databases.ts';
import { approve, CHECKS, receiptOf, runApproved, useFrameworks } from './support/framework-checks.ts';
import { FRAMEWORKS } from './support/frameworks.ts';

describeOnSharedDatabases('frameworks', (useDatabase) => {
  const frameworks = useFrameworks(useDatabase);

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

  it('langgraph pays once in a node that is retried and resumed', (context) =>
    frameworks.check(
      'langgraph',
      async (agent, world) => {
        const { id, isPaused } = await runApproved(agent, world, { variant: 'node' });

        expect(isPaused).toBe(true);
        expect(await agent.run({ variant: 'node', resume: true })).toMatchObject({ isPaused: false });
        expect(agent.payments()).toEqual([`250 ${id}`]);
      },
      context,
    ));
});
