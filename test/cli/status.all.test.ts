import { expect, it } from 'vitest';
import { HookHome } from './agent/hook-home.ts';

it('reports a missing hook only in a project that uses hooks', async () => {
  const home = new HookHome('.claude', '.copilot');
  home.git('init', '--quiet', home.path('bot'));
  home.write('bot/mandate.rules.yaml', 'ask:\n  - tool: refund\n');

  const before = await home.mandate(['status'], { cwd: 'bot' });
  await home.init();
  const besideHooks = await home.mandate(['status'], { cwd: 'bot' });
  home.write('home/.copilot/hooks/mandate.json', '{}');

  expect(before).toMatch(/^rules +.*bot.mandate\.rules\.yaml$/m);
  expect(before + besideHooks).not.toContain('without rules');
  expect(await home.mandate(['status'])).toMatch(
    /^without rules +Copilot.* is missing or outdated; run: mandate init/m,
  );
});
