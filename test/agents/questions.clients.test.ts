import { execFileSync } from 'node:child_process';
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { AgentSession, AgentSessionView } from '../../src/contract/agent/session.ts';
import { reportNotRun } from '../support/not-run.ts';
import { until } from '../support/until.ts';
import { CODING_AGENTS, installCodingAgent, type CodingAgent } from './support/coding-agents.ts';
import { HAS_TMUX, type Screen } from './support/screen.ts';
import { openWorkplace, type Workplace } from './support/workplace.ts';

const RULES = 'version: 2\nextends: built-in\nwait: 60s\nask:\n  - { run: tee, because: it writes the release }\n';
const QUESTION = 'Mandate needs your approval under rule tee';
const INTERRUPTED = 'What should Claude do instead';
const release = (name: string): string => `echo ${name} | tee -a done.txt`;

if (!HAS_TMUX) reportNotRun('the tests in a terminal, because tmux is not installed.');

async function open(agent: CodingAgent, rules = RULES): Promise<Workplace> {
  const place = await openWorkplace(agent, (await installCodingAgent(agent)) ?? '', rules);
  onTestFinished(() => place.remove());
  const state = {
    hasCompletedOnboarding: true,
    bypassPermissionsModeAccepted: true,
    customApiKeyResponses: { approved: ['made-up'] },
    projects: { [place.project]: { hasTrustDialogAccepted: true } },
  };
  if (agent.program === 'claude') writeFileSync(join(place.home, '.claude.json'), JSON.stringify(state));
  return place;
}

function changeSettings({ home }: Workplace, changes: object): void {
  const file = join(home, '.claude/settings.json');
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), ...changes }));
}

async function listResults(place: Workplace): Promise<unknown[]> {
  const [session] = JSON.parse(await place.mandate('runs', '--sessions', '--json')) as AgentSession[];
  const { calls } = JSON.parse(await place.mandate('show', session?.sessionId ?? '', '--json')) as AgentSessionView;
  return calls.toSorted((a, b) => a.time.localeCompare(b.time)).map(({ result, hasRun }) => hasRun ?? result);
}

it.runIf(HAS_TMUX)(
  'takes a denial, a Yes and a No in the terminal of Claude Code, without Temporal or a process',
  async () => {
    const place = await open(CODING_AGENTS.claude);
    changeSettings(place, { permissions: { allow: ['Bash'], deny: ['Bash(echo own*)'] } });
    const steps = ['git commit --no-verify -m x', release('own'), release('yes'), release('no')];
    const told = await place.session(steps, {
      args: ['--permission-mode', 'default'],
      async attend(screen) {
        await screen.waitFor(QUESTION);
        await screen.press(['1'], () => place.done().length > 0);
        await screen.waitFor(new RegExp(`echo no[^]*${QUESTION}`));
        await screen.press(['2'], () => screen.shows(INTERRUPTED));
        await screen.press(['/exit', 'Enter'], () => screen.hasEnded());
      },
    });

    expect(told[0]).toContain('Denied by rule skip-checks');
    expect(place.done()).toEqual(['yes']);
    const root = dirname(place.project);
    expect(['dev.log', 'temporal.db'].filter((name) => existsSync(join(root, 'data', name)))).toEqual([]);
    expect(execFileSync('ps', ['axeww'], { encoding: 'utf8', maxBuffer: 1e8 })).not.toContain(root);
    expect(await listResults(place)).toEqual(['denied', false, true, false]);
  },
);

it.runIf(HAS_TMUX).for(['claude', 'codex'] as const)('shows in %s that the rules file is invalid', async (client) => {
  const place = await open(CODING_AGENTS[client], 'version: 2\nextends: built-in\ndeny: [make]\n');
  appendFileSync(join(place.project, 'mandate.rules.yaml'), 'deny: [tee]\n');
  const isCodex = client === 'codex';
  const trust = `projects={${JSON.stringify(place.project)}={trust_level="trusted"}}`;
  await place.session([release('ran')], {
    args: isCodex ? ['-c', trust, ...CODING_AGENTS.codex.args.slice(2)] : ['--permission-mode', 'default'],
    async attend(screen) {
      const warning = "your new rules don't apply";
      // Codex may first offer a newer model.
      const offer = 'Use existing model';
      await screen.waitFor(new RegExp(`${offer}|${warning}`));
      await screen.press(['2'], () => !screen.shows(offer));
      await screen.waitFor(warning);
      await until('the call', () => place.done().length > 0);
    },
  });

  expect(place.done()).toEqual(['ran']);
});

it.runIf(HAS_TMUX)('overrides a denial after a Yes to "# ask:", but not after a No, without a server', async () => {
  const place = await open(CODING_AGENTS.claude, RULES.replace('ask:', 'deny:'));
  const steps = [release('plain'), `${release('yes')} # ask: it is urgent`, `${release('no')} # ask: once more`];
  const told = await place.session(steps, {
    async attend(screen) {
      await screen.waitFor(/it is urgent[^]*denied this call by rule tee[^]*Yes overrides/);
      await screen.press(['1'], () => place.done().length > 0);
      await screen.waitFor(/once more[^]*Yes overrides/);
      await screen.press(['2'], () => screen.shows(INTERRUPTED));
      await screen.press(['/exit', 'Enter'], () => screen.hasEnded());
    },
  });

  expect(told[0]).toContain('# ask: REASON');
  expect(place.done()).toEqual(['yes']);
  expect(existsSync(join(dirname(place.project), 'data/dev.log'))).toBe(false);
  expect(await listResults(place)).toEqual(['denied', true, false]);
});

it.runIf(HAS_TMUX)('records that a command has run if the person interrupts it after her Yes', async () => {
  const place = await open(CODING_AGENTS.claude);
  await place.session([`${release('started')}; sleep 100`], {
    async attend(screen) {
      await screen.waitFor(QUESTION);
      await screen.press(['1'], () => place.done().length > 0);
      await screen.press(['Escape'], () => screen.shows(INTERRUPTED));
      await until('the record', async () => (await listResults(place))[0] === true);
    },
  });
  expect(place.done()).toEqual(['started']);
});

it.runIf(HAS_TMUX)(
  'asks nothing more after an approval in the inbox, unless a rule of Claude Code demands it',
  async () => {
    const place = await open(CODING_AGENTS.claude);
    await place.mandate('init', '--yes', '--ask-in', 'inbox');
    changeSettings(place, { permissions: { ask: ['Bash(echo own*)'] } });
    const attend = async (screen: Screen): Promise<void> => {
      await place.approve(release('first'));
      await place.approve(release('own'));
      await screen.waitFor('Do you want to proceed');
      await screen.press(['Escape'], () => screen.shows(INTERRUPTED));
    };
    await place.session([release('first'), release('own')], { args: ['--permission-mode', 'default'], attend });

    expect(place.done()).toEqual(['first']);
    const report = JSON.parse(await place.mandate('report', '--since', '1d', '--requests', '--json')) as unknown;
    expect(report).toMatchObject({ requests: [{ outcome: 'allowed' }, { outcome: 'allowed' }] });
  },
);

it('lets no approval lift the list of allowed tools of Claude Code without a terminal', async () => {
  const place = await open(CODING_AGENTS.claude);
  changeSettings(place, { permissions: {} });
  const session = place.session([release('listed')], { args: ['--permission-mode', 'default'] });
  await Promise.all([session, place.approve(release('listed'))]);

  expect(await listResults(place)).toEqual(['approved']);
  expect(place.done()).toEqual([]);
});

it.for([CODING_AGENTS.claude, CODING_AGENTS.codex])(
  'runs no call unasked in $name without a terminal',
  async (agent) => {
    const place = await open(agent, `${RULES.replace('60s', '1s')}deny: [echo denied]\n`);
    await place.mandate('init', '--yes', '--agent', 'claude');
    // As if Claude Code in a terminal had started the client.
    const told = await place.session([release('unasked'), `${release('denied')} # ask: please`, place.interrupt], {
      env: { CLAUDE_CODE_SESSION_ATTENDED: '1' },
    });

    const waiting = expect.stringMatching(/Waiting for approval|still starting/);
    expect(told).toEqual([waiting, waiting]);
    expect(place.done()).toEqual([]);
  },
);
