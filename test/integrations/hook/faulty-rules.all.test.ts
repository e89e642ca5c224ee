import { rmSync, symlinkSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { issueAgentKey } from '../../support/agent-key.ts';
import { CallWorld } from '../../support/call-world.ts';
import { listMovedSettings } from '../../support/moved-settings.ts';
import { HookHome } from './hook-home.ts';
import { withVersion } from '../../support/with-version.ts';

const RULES = 'shop/mandate.rules.yaml';
const SETTINGS = 'home/.claude/settings.json';
const KEPT = 'The rules file is invalid, so the last valid version applies';

let team: CallWorld;
beforeAll(async () => {
  team = await CallWorld.start({ rules: 'approvers: [ana]', server: { agentCalls: { hookSecret: 'unused' } } });
});
afterAll(() => team.stop());

const ROUTES: Readonly<Record<string, (home: HookHome) => Promise<unknown>>> = {
  'its own program': (home) => home.init(),
  'the local server': async (home) => {
    await home.init();
    await home.mandate(['dev', '--detach']);
    await home.serverPid();
  },
  "a team's server": async (home) => {
    const key = await issueAgentKey(team.mandate.store, `laptop-${home.root.slice(-6).toLowerCase()}`);
    await home.init([], { env: { MANDATE_URL: team.url, MANDATE_AGENT_KEY: key } });
  },
};

describe.each(Object.entries(ROUTES))('a hook that asks %s', (route, setUp) => {
  it(
    'keeps the last good rules and says so, and guards their copy and moved settings',
    { timeout: 240_000 },
    async () => {
      const home = new HookHome('.claude', '.gemini');
      await setUp(home);
      home.write(RULES, withVersion('extends: built-in\ndeny: [make deploy]\nask: [make release]\nwait: 1s\n'));
      expect(await home.call('ls')).toBe('');

      home.write(RULES, withVersion('extends: built-in\ndenny: [make deploy]\n'));
      if (route === 'the local server') await home.mandate(['dev', '--stop']);
      await setUp(home);
      const denial = await home.call('make deploy');
      expect(denial).toContain('"permissionDecision":"deny"');
      expect(denial).toContain(KEPT);
      expect(await home.call('ls')).toMatch(new RegExp(`"additionalContext":"${KEPT}.*denny`));
      expect(await home.call('ls')).toBe('');

      for (const command of ['ls', 'make deploy', 'make release']) {
        for (const attended of ['1', '0']) {
          const ids = { prompt_id: `${command} ${attended}`, tool_use_id: 'c1', permission_mode: 'default' };
          const env = { CLAUDE_CODE_SESSION_ATTENDED: attended };
          const answer = await home.runHook(SETTINGS, 'PreToolUse', { ...home.message(command), ...ids }, { env });
          expect(answer).toMatch(/"systemMessage":".*denny/);
        }
      }

      const gemini = (event: string, message: object): Promise<string> =>
        home.runHook('home/.gemini/settings.json', event, { ...message, hook_event_name: event, session_id: 's2' });
      expect(await gemini('BeforeTool', home.message('ls'))).toMatch(/^\{"systemMessage":/);
      expect(await gemini('AfterAgent', { cwd: home.project })).toContain(KEPT);
      expect(await gemini('AfterAgent', { cwd: home.project })).toBe('');

      expect(await home.call(`rm -r ${home.path('data/judge/kept-rules')}`)).toContain('change-guardrails');
      for (const { variable, value, file } of listMovedSettings(home.path('home/wörk place'))) {
        const edit = { ...home.message(''), tool_name: 'Edit', tool_input: { file_path: file } };
        const answer = await home.runHook(SETTINGS, 'PreToolUse', edit, { env: { [variable]: value } });
        expect(`${variable}: ${answer}`).toContain('change-guardrails');
      }
    },
  );
});

it('applies the built-in rules to a file that was never good, and says so', async () => {
  const home = new HookHome('.claude');
  home.write(RULES, withVersion('denny: [make deploy]\n'));

  expect(await home.init()).toMatch(/Next steps[^]*is invalid, so the built-in rules apply.*\n.*denny.*\s*$/);
  expect(await home.call('make deploy')).toContain('"additionalContext":"The rules file is invalid, so the built-in');
  expect(await home.call('git push --force origin main')).toContain('rewrite-shared-branch');
});

it('keeps the last good rules when the file becomes a link to nothing', async () => {
  const home = new HookHome('.claude');
  home.write(RULES, withVersion('extends: built-in\ndeny: [make deploy]\n'));
  await home.init();
  rmSync(home.path(RULES));
  symlinkSync('gone.yaml', home.path(RULES));

  expect(await home.call('make deploy')).toMatch(new RegExp(`"deny".*${KEPT}`));
});

it('reports a dead line with its file and number in mandate init', async () => {
  const home = new HookHome('.claude');
  home.write(RULES, withVersion('extends: built-in\ndeny: [make]\nallow: [make test]\n'));

  expect(await home.init()).toMatch(/^mandate\.rules\.yaml:3: /m);
});

it("keeps the built-in rules for a file that doesn't mention them", async () => {
  const own = '# Ours\r\nversion: 2\r\ndeny:\r\n  - make deploy # never';
  const home = new HookHome('.claude');
  home.write(RULES, own);

  await home.init();

  expect(home.read(RULES)).toBe(own);
  expect(await home.call('git push --force origin main')).toContain('rewrite-shared-branch');
});
