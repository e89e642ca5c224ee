import { expect, it } from 'vitest';
import { CHECKS, CI_CHECKS, useFrameworks } from './support/framework-checks.ts';
import { compileAgents, FRAMEWORKS } from './support/frameworks.ts';

const frameworks = useFrameworks();

it('keeps the exact types of the tools of each framework', async () => {
  expect(await compileAgents(frameworks.project())).toBe('');
});

it.for(FRAMEWORKS.map((framework) => [framework, CHECKS.get(CI_CHECKS[framework])] as const))(
  '%s %s',
  async ([framework], context) => {
    expect.hasAssertions();
    await frameworks.check(framework, CI_CHECKS[framework], context);
  },
);
