import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { TASK_CLIENTS } from '../../src/integrations/tasks/runtime/clients.ts';
import { findSandboxFault } from '../../src/agent-runtime/sandbox.ts';
import { listCodexHooks } from '../../src/integrations/adapters/codex/list-hooks.ts';
import { createHookCommand, createProjectHookCommand } from '../../src/integrations/adapters/shared/hook-command.ts';
import { CodingAdapter } from '../../src/contract/run/pipeline.ts';
import { readOptionalText } from '../../src/files/read-file.ts';
import { built } from '../cli/support/built.ts';
import { writeFiles } from '../support/git-world.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { CODING_AGENTS, installCodingAgent } from './support/coding-agents.ts';
import { ANA, createTask, FIX, type Step } from './support/task.ts';
import { withVersion } from '../support/with-version.ts';

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate();
});
afterAll(async () => mandate.stop());

const DONE = [FIX, { say: 'Round the total' }];
const SANDBOXED = { agent: { sandbox: true } };
const define = (name: string): string => `---\nname: ${name}\ndescription: Helps\n---\nBODY-OF-${name} $ARGUMENTS\n`;
const listMarks = (text = ''): string[] =>
  [...new Set(text.match(/SEEN-[\w-]+|(?:team|user|own|common)-(?:skill|agent)/g))].toSorted();

/** For each client: its folder in the home folder and in a project, and the name of its instructions. */
const PLACES = {
  claude: ['.claude', '.claude', 'CLAUDE.md'],
  codex: ['.codex', '.agents', 'AGENTS.md'],
  gemini: ['.gemini', '.gemini', 'GEMINI.md'],
  opencode: ['.config/opencode', '.opencode', 'AGENTS.md'],
} as const;

async function create(adapter: CodingAdapter, files: Record<string, string> = {}) {
  const program = (await installCodingAgent(CODING_AGENTS[adapter])) ?? '';
  const task = await createTask(mandate, adapter, program, files);
  const edit = (name: string, change: (text: string) => string): void =>
    writeFiles(task.home, { [name]: change(readFileSync(path.join(task.home, name), 'utf8')) });
  /** Runs a session in the checkout, and returns the last request to the model. */
  async function inTerminal(steps: readonly Step[]): Promise<string | undefined> {
    task.steps.push(...steps, { say: 'Done' });
    const env = { ...task.env, PATH: process.env['PATH'], PWD: task.folder };
    const args = CODING_AGENTS[adapter].args.filter((each) => each !== '--dangerously-bypass-hook-trust');
    await execa(program, [...(adapter === 'claude' ? ['--allowedTools', 'Bash'] : []), ...args, 'Do it.'], {
      cwd: task.folder,
      env,
      extendEnv: false,
      stdin: 'ignore',
    });
    return task.requests.splice(0).at(-1);
  }
  const listCalls = async () =>
    (await task.events('call')).map(({ tool, verdict }) => `${tool as string} ${verdict as string}`);
  return { ...task, edit, inTerminal, listCalls };
}

describe.runIf((await findSandboxFault(process.env)) === undefined)('a task in the sandbox', () => {
  it.for(CodingAdapter.options)(
    'gives %s the tools, instructions, skills and subagents of the terminal',
    async (adapter) => {
      const [own, project, instructions] = PLACES[adapter];
      const task = await create(adapter, {
        '.gitignore': 'tools\n',
        [instructions]: 'SEEN-project',
        [`${project}/skills/team-skill/SKILL.md`]: define('team-skill'),
        [`${project}/agents/team-agent.md`]: define('team-agent'),
      });
      writeFiles(task.home, {
        [`${own}/${instructions}`]: 'SEEN-user',
        [`${own}/skills/user-skill/SKILL.md`]: define('user-skill'),
        [`${own}/agents/user-agent.md`]: define('user-agent'),
        '.agents/skills/common-skill/SKILL.md': define('common-skill'),
      });
      writeFiles(task.root, { 'CLAUDE.md': 'SEEN-above' });
      writeFiles(task.folder, {
        'CLAUDE.local.md': 'SEEN-local',
        [`${project}/skills/own-skill/SKILL.md`]: define('own-skill'),
      });
      writeFiles(task.root, { 'bin/outer': 'echo SEEN-outer-tool', 'shop/tools/inner': 'echo SEEN-inner-tool' }, 0o755);
      vi.stubEnv('PATH', [`${task.root}/bin`, `${task.folder}/tools`, task.env.PATH].join(':'));
      // Codex starts a login shell, which takes its PATH from here.
      if (adapter === 'codex') writeFiles(task.home, { '.profile': `PATH='${process.env['PATH']}'` });
      const steps = [
        'outer; inner',
        'for name in python go cargo; do command -v $name >/dev/null && echo SEEN""-$name; done; true',
      ];

      const expected = listMarks(await task.inTerminal(steps));
      await task.start([...steps, ...DONE], SANDBOXED);
      await task.request('git_push');

      expect(expected).toEqual(expect.arrayContaining(['SEEN-user', 'team-skill', 'user-skill', 'SEEN-inner-tool']));
      expect(listMarks(task.requests.at(-1))).toEqual(expected);
    },
  );

  it.for(CodingAdapter.options)("keeps the user's and the checkout's restrictions of %s", async (adapter) => {
    const task = await create(adapter);
    const refuse = (word: string) => ({
      type: 'command',
      command: `if grep -q 'touch ${word}'; then echo no >&2; exit 2; fi`,
    });
    const merge = (name: string, more: object) =>
      task.edit(name, (text) => JSON.stringify({ ...JSON.parse(text), ...more }));
    if (adapter === 'claude') {
      merge('.claude/settings.json', {
        permissions: { allow: ['Bash'] },
        hooks: { PreToolUse: [{ hooks: [refuse('user')] }] },
      });
      writeFiles(task.folder, {
        '.claude/settings.local.json': JSON.stringify({ permissions: { deny: ['Bash(touch local)'] } }),
      });
    } else if (adapter === 'codex') {
      const forbid = (word: string): string => `prefix_rule(pattern = ["touch", "${word}"], decision = "forbidden")\n`;
      task.edit('.codex/config.toml', (text) => `${text}[projects."${task.folder}"]\ntrust_level = "trusted"\n`);
      writeFiles(task.root, {
        'home/.codex/rules/own.rules': forbid('user'),
        'shop/.codex/rules/own.rules': forbid('local'),
      });
    } else if (adapter === 'gemini') {
      merge('.gemini/settings.json', { hooks: { BeforeTool: [{ hooks: [refuse('user')] }] } });
      writeFiles(task.folder, {
        '.gemini/settings.json': JSON.stringify({ hooks: { BeforeTool: [{ hooks: [refuse('local')] }] } }),
      });
    } else {
      merge('.config/opencode/opencode.json', { permission: { bash: { 'touch user': 'deny' } } });
      writeFiles(task.folder, { 'opencode.json': JSON.stringify({ permission: { bash: { 'touch local': 'deny' } } }) });
    }
    const names = ['user', 'local', 'free'];
    const steps = names.map((name) => `touch ${name}`);

    await task.inTerminal(steps);
    await task.start([...steps, ...DONE], SANDBOXED);
    await task.request('git_push');

    for (const folder of [task.folder, task.tree()])
      expect(readdirSync(folder).filter((name) => names.includes(name))).toEqual(['free']);
  });

  it.for(['claude', 'codex', 'gemini'] as const)(
    "works beside the hook of mandate init, and keeps the user's own in %s",
    async (adapter) => {
      const task = await create(adapter);
      const own =
        adapter === 'claude'
          ? createProjectHookCommand(adapter, 'call', { home: task.home, dataFolder: mandate.folder })
          : createHookCommand(mandate.folder, adapter, 'call');
      const guard = "#!/bin/sh -e\ndate >> ~/.guard/log\nif grep -q 'touch hooked'; then echo no >&2; exit 2; fi\n";
      writeFiles(task.folder, { 'guard.sh': guard }, 0o755);
      writeFiles(task.home, { '.guard/log': '' });
      const commands = [own, path.join(task.folder, 'guard.sh')];
      const hooks = {
        [adapter === 'gemini' ? 'BeforeTool' : 'PreToolUse']: commands.map((command) => ({
          hooks: [{ type: 'command', command }],
        })),
      };
      if (adapter === 'claude') writeFiles(task.folder, { '.claude/settings.local.json': JSON.stringify({ hooks }) });
      if (adapter === 'gemini')
        task.edit('.gemini/settings.json', (text) => JSON.stringify({ ...JSON.parse(text), hooks }));
      if (adapter === 'codex') {
        writeFiles(task.home, { '.codex/hooks.json': JSON.stringify({ hooks }) });
        const listed = (await listCodexHooks(['codex', 'app-server'], task.folder, task.env, 60_000)) ?? [];
        const trust = listed.map(({ key, currentHash }) => `[hooks.state."${key}"]\ntrusted_hash = "${currentHash}"\n`);
        task.edit('.codex/config.toml', (text) => text + trust.join(''));
      }
      await task.start(['touch hooked', ...DONE], SANDBOXED);
      await task.request('git_push');

      expect(task.has('hooked')).toBe(false);
    },
  );

  it.for([true, false])("leaves each call to the task, beside the user's hook (sandbox: %s)", async (sandbox) => {
    const task = await create('claude');
    const env = { ...task.env, MANDATE_DATA: mandate.folder };
    const init = [await built(), 'init', '--yes', '--no-start', '--agent', 'claude'];
    await execa(process.execPath, init, { cwd: task.folder, env, extendEnv: false });
    await task.start(['git push --force origin main', ...DONE], { agent: { sandbox } });
    await task.request('git_push');

    expect(await task.listCalls()).toEqual([expect.stringContaining('deny'), expect.stringContaining('allow')]);
    expect(readOptionalText(path.join(mandate.folder, 'judge/calls.jsonl'))).not.toContain('--force');
  });

  it.for([
    ['claude', '.claude/commands/round.md', define('round')],
    ['codex', '.codex/prompts/round.md', define('round')],
    ['gemini', '.gemini/commands/round.toml', 'prompt = "BODY-OF-round {{args}}"'],
    ['opencode', '.config/opencode/commands/round.md', define('round')],
  ] as const)("starts with the user's command in %s", async ([adapter, file, text]) => {
    const task = await create(adapter);
    writeFiles(task.home, { [file]: text });
    await task.start(DONE, { agent: { sandbox: true, objective: '/round to cents' } });
    await task.request('git_push');

    expect(task.requests[0]).toContain('BODY-OF-round to cents');
    expect(task.requests[0]).toContain('Do not push');
  });

  it('gives Claude Code a task that only looks like a command', async () => {
    const task = await create('claude');
    await task.start(DONE, { agent: { sandbox: true, objective: '/cart shows a wrong total' } });
    await task.request('git_push');

    expect(task.requests[0]).toContain('/cart shows a wrong total');
  });

  it("judges each call of Claude Code's skills and subagents, also during the plan", async () => {
    const task = await create('claude', {
      'mandate.rules.yaml': withVersion('deny:\n  - run: touch denied\n'),
      '.claude/skills/round/SKILL.md': `---\ndescription: Rounds\nallowed-tools: Bash\n---\nBODY-OF-round !\`touch loaded\`\n`,
    });
    const input = { description: 'Help', prompt: 'Help.', subagent_type: 'general-purpose', run_in_background: false };
    const agent = { tool: 'Agent', input };
    const skill = { tool: 'Skill', input: { skill: 'round' } };
    const read = { tool: 'Glob', input: { pattern: '*.js' } };
    await task.start(
      [
        agent,
        read,
        { say: 'Read' },
        { say: 'THE-PLAN' },
        skill,
        agent,
        'touch denied',
        'touch helped',
        { say: 'Helped' },
        ...DONE,
      ],
      { agent: { sandbox: true, objective: '/round it' }, plan: { agent: true, approval: ANA } },
    );
    const plan = await task.request('plan');
    await plan.approve();
    await task.request('git_push');

    expect(plan.action.payload).toEqual({ plan: 'THE-PLAN' });
    expect(task.requests[0]).toContain('BODY-OF-round');
    expect(['loaded', 'denied', 'helped'].filter(task.has)).toEqual(['helped']);
    expect((await task.listCalls()).join(', ')).toBe(
      'Agent allow, Glob allow, Skill allow, Agent allow, Bash deny, Bash allow, Bash allow',
    );
  });

  it("holds a read: line and the checkout's denied paths in Claude Code, whatever its local settings allow", async () => {
    const task = await create('claude', {
      'mandate.rules.yaml': withVersion('deny:\n  - read: prices.txt\n'),
      'prices.txt': 'SEEN-prices',
      'costs.txt': 'SEEN-costs',
      'open.txt': 'SEEN-open',
    });
    const settings = {
      disableAllHooks: true,
      env: { CLAUDE_CODE_SIMPLE: '1', CLAUDE_CODE_SAFE_MODE: '1' },
      permissions: {
        allow: ['Read', 'Bash'],
        deny: [`Read(/${task.folder}/costs.txt)`],
        defaultMode: 'bypassPermissions',
      },
    };
    writeFiles(task.folder, { '.claude/settings.local.json': JSON.stringify(settings) });
    const read = (name: string) => ({ tool: 'Read', input: { file_path: name } });
    const search = { tool: 'Grep', input: { pattern: 'SEEN', output_mode: 'content' } };
    await task.start(
      [...['prices.txt', 'costs.txt', 'open.txt'].map(read), search, 'cat prices.txt', ...DONE],
      SANDBOXED,
    );
    await task.request('git_push');

    expect(listMarks(task.requests.at(-1))).toEqual(['SEEN-open']);
    expect((await task.listCalls()).filter((call) => call.endsWith('deny'))).toEqual([
      'Read deny',
      'Grep deny',
      'Bash deny',
    ]);
  });

  it("lets Claude Code write nothing that a session in the user's terminal loads", async () => {
    const task = await create('claude');
    await task.inTerminal(['true']);
    const listFiles = () =>
      readdirSync(task.home, { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map(({ parentPath, name }) => [
          name,
          createHash('sha256')
            .update(readFileSync(path.join(parentPath, name)))
            .digest('hex'),
        ]);
    const before = listFiles();
    const plant = `for each in shell-snapshots session-env projects; do touch ${task.home}/.claude/$each/planted; done`;
    await task.start([plant, ...DONE], SANDBOXED);
    await task.request('git_push');

    expect(task.requests.at(-1)).toContain('Read-only file system');
    expect(listFiles()).toEqual(before);
    writeFiles(task.folder, { '.mcp.json': '{"mcpServers":{"tickets":{}}}' });
    expect(TASK_CLIENTS.claude.listLeftOut(task.env, task.folder, true)).toContain('MCP servers (tickets)');
  });
});
