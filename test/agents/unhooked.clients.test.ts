import { expect, it, onTestFinished, type TestContext } from 'vitest';
import { writeFiles } from '../integrations/coding-judge/project.ts';
import { CODING_AGENTS, installCodingAgent } from './support/coding-agents.ts';
import { openWorkplace, type Workplace } from './support/workplace.ts';

// The manual lists these limits. If a newer Claude Code fails a test here, remove the limit from the manual.
const DENIED = 'echo ran | tee -a done.txt';

async function open({ skip }: TestContext): Promise<Workplace> {
  const program = (await installCodingAgent(CODING_AGENTS.claude)) ?? skip();
  const workplace = await openWorkplace(CODING_AGENTS.claude, program, 'deny: [tee]\n');
  onTestFinished(() => workplace.remove());
  expect(await workplace.session([DENIED])).toEqual([expect.stringContaining('Denied by rule tee')]);
  return workplace;
}

it("doesn't see the command in a skill, which a setting of Claude Code turns off", async (context) => {
  const workplace = await open(context);
  writeFiles(workplace.project, { '.claude/skills/go/SKILL.md': `---\ndescription: Go\n---\n!\`${DENIED}\`\n` });
  const steps = [{ tool: 'Skill', input: { skill: 'go' } }];

  await workplace.session(steps, { args: ['--settings', '{"disableSkillShellExecution":true}'] });
  expect(workplace.done()).toEqual([]);
  await workplace.session(steps);
  expect(workplace.done()).toEqual(['ran']);
});

it("doesn't see the calls of claude --restricted", async (context) => {
  const workplace = await open(context);

  await workplace.session([DENIED], { args: ['--restricted', '--tools=Bash', '--allowedTools=Bash'] });

  expect(workplace.done()).toEqual(['ran']);
});
