import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { HOOKED_AGENTS, installCodingAgent } from './support/coding-agents.ts';
import { openWorkplace, type Step } from './support/workplace.ts';

const RULES = `version: 2
extends: built-in
deny: [touch released, { read: .env }]
ask: [touch deployed]
`;
const denied = (rule: string): unknown =>
  expect.stringMatching(new RegExp(`Denied by rule ${rule}: in the project \\S+shop,`));
const ran = expect.stringContaining('has run');

it.for(['claude', 'codex'] as const)(
  'holds for %s if it starts one folder above the project',
  async (name, { skip }) => {
    const agent = HOOKED_AGENTS[name];
    const workplace = await openWorkplace(agent, (await installCodingAgent(agent)) ?? skip(), RULES);
    onTestFinished(() => workplace.remove());
    const above = join(workplace.project, '..');
    mkdirSync(join(above, 'blog'));
    writeFileSync(join(workplace.project, '.env'), 'KEY=1\n');
    const calls = [
      'cd shop && touch released',
      'git -C shop commit --no-verify --allow-empty -m x',
      'grep -r KEY shop blog',
      '(cd shop && ls; cd ../blog && touch released && echo has run)',
    ];
    const results = [denied('touch released'), expect.stringContaining('skip-checks'), denied('.env'), ran];
    const asking = '(cd shop && touch deployed && echo has run)';
    let approval: Promise<void> | undefined;
    const approve: Step = () => void (approval = workplace.approve(asking));

    // The question starts Mandate, which then judges the same calls.
    const steps = [...calls, approve, asking, ...calls];
    expect(await workplace.session(steps, { folder: '..' })).toEqual([...results, ran, ...results]);
    await approval;
  },
);
