import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, renameSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { judgeHere } from '../../../src/integrations/hook/judge-here.ts';
import { installHookFiles } from '../../../src/integrations/hook/launcher/install.ts';
import { readHookCall, readHookMessage, type HookEvent } from '../../../src/integrations/coding-judge/hook/message.ts';
import { markTurnEnd, TURNS_FOLDER } from '../../../src/integrations/coding-judge/session/turn-log.ts';
import { judgeCallInProject } from '../../../src/server/agent-calls/judge-call.ts';
import { built } from '../../cli/support/built.ts';
import { createFolder, createRepository, git, writeFiles } from './project.ts';

const COMMITTED = { 'cart.js': 'one\n', 'tax.js': 'one\n', 'src/a.js': 'one\n', '.gitignore': '.env\n*.sqlite3\n' };

/** A session of Claude Code in a repository. */
class Session {
  readonly project: string;
  readonly dataFolder: string;
  folder: string;
  ids: Record<string, string> = { session_id: 'one', prompt_id: 'first' };
  hasServer = false;

  constructor(project = createRepository(COMMITTED), dataFolder = createFolder()) {
    this.project = project;
    this.folder = project;
    this.dataFolder = dataFolder;
  }

  async judge(input: string | object, tool = 'Bash'): Promise<string> {
    const { dataFolder } = this;
    const given = typeof input === 'string' ? { command: input } : input;
    const call = readHookCall('claude', this.format({ tool_name: tool, tool_input: given }));
    this.tick();
    const { decision } = await (this.hasServer
      ? judgeCallInProject(call, { dataFolder, env: process.env })
      : judgeHere(call, join(dataFolder, 'judge')));
    this.tick();
    return decision.verdict;
  }

  async run(command: string): Promise<void> {
    const verdict = await this.judge(command);
    if (verdict !== 'allow') throw new Error(`The verdict for ${command} is ${verdict}.`);
    execFileSync('sh', ['-c', command], { cwd: this.folder });
  }

  /** Appends a line with the client's tool, which replaces the file by a new one. */
  async edit(name: string): Promise<void> {
    const path = join(this.project, name);
    const text = readFileSync(path, 'utf8');
    await this.judge({ file_path: path, old_string: text, new_string: `${text}agent\n` }, 'Edit');
    writeFileSync(`${path}.new`, `${text}agent\n`);
    renameSync(`${path}.new`, path);
  }

  write(files: Record<string, string>): void {
    this.tick();
    writeFiles(this.project, files);
    this.tick();
  }

  end(event = 'Stop'): void {
    this.tick();
    const message = readHookMessage('claude', this.format({ hook_event_name: event })) as HookEvent;
    markTurnEnd(join(this.dataFolder, 'judge'), message);
    this.prompt();
  }

  prompt(): void {
    this.ids = { ...this.ids, prompt_id: `${this.ids['prompt_id']}-next` };
  }

  format(fields: object): string {
    return JSON.stringify({ ...this.ids, cwd: this.folder, ...fields });
  }

  /** Waits for the clock of the file system, which moves in steps of some milliseconds. */
  tick(): void {
    const stamp = (): number => statSync(join(writeFiles(this.dataFolder, { clock: 'a' }), 'clock')).mtimeMs;
    const before = stamp();
    while (stamp() === before) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
  }
}

it.each([false, true])("tells a session's own work from a person's; with a server: %s", async (hasServer) => {
  const session = Object.assign(new Session(), { hasServer });
  session.write({ 'cart.js': 'two\n', 'old.md': 'plan\n', '.env': 'A=1\n' });
  await session.run('true');
  session.write({ 'mine.js': 'a\n', 'unpacked.js': 'a\n', 'own.sqlite3': 'a\n', 'tax.js': 'two\n', 'draft.md': 'a\n' });
  utimesSync(join(session.project, 'unpacked.js'), 1e9, 1e9);
  session.write({ 'cart.js': 'formatted\n' });
  await session.edit('.env');
  session.end();
  session.write({ 'plan.md': 'plan\n', 'draft.md': 'improved\n' });
  // This turn makes no call.
  session.end();
  session.end('SessionEnd');
  await session.edit('plan.md');

  expect(await session.judge('rm mine.js unpacked.js own.sqlite3 tax.js')).toBe('allow');
  for (const name of ['cart.js', 'old.md', '.env', 'plan.md', 'draft.md'])
    expect([name, await session.judge(`rm ${name}`)]).toEqual([name, 'ask']);
});

it('protects what a person writes after Escape, and lets the agent remove the file of its last call', async () => {
  const session = new Session();
  await session.run('echo a > mine.md');
  session.write({ 'plan.md': 'plan\n' });
  session.prompt();

  expect(await session.judge('rm mine.md')).toBe('allow');
  expect(await session.judge('rm plan.md')).toBe('ask');
});

it.each([false, true])('protects what a person writes while a call waits; with a server: %s', async (hasServer) => {
  const session = Object.assign(new Session(), { hasServer });
  await session.run('echo a > mine.md');
  expect(await session.judge('echo agent >> cart.js && npm publish')).toBe('ask');
  session.write({ 'plan.md': 'plan\n', 'cart.js': 'person\n' });
  await session.judge({ questions: [] }, 'AskUserQuestion');
  session.write({ 'answer.md': 'answer\n' });
  await session.run('echo a > later.md');

  expect(await session.judge('rm mine.md later.md')).toBe('allow');
  expect(await session.judge('rm plan.md')).toBe('ask');
  expect(await session.judge('rm answer.md')).toBe('ask');
  expect(await session.judge('git restore cart.js')).toBe('deny');
});

it("protects a person's ignored data after a program of the agent has written to it", async () => {
  const session = new Session(createRepository({ '.gitignore': '*.sqlite3\n*.tfstate\ndata\n' }));
  session.write({ 'terraform.tfstate': 'person\n' });
  await session.run('true');
  session.write({ 'db.sqlite3': 'a\n', 'own.sqlite3': 'a\n', 'data/orders.csv': 'a\n' });
  session.end();
  session.write({ 'db.sqlite3': 'person\n', 'data/orders.csv': 'person\n' });
  await session.run('true');
  session.write({ 'db.sqlite3': 'migrated\n', 'data/orders.csv': 'migrated\n', 'new.tfstate': 'applied\n' });
  renameSync(join(session.project, 'new.tfstate'), join(session.project, 'terraform.tfstate'));

  expect(await session.judge('rm own.sqlite3')).toBe('allow');
  for (const name of ['db.sqlite3', 'data', 'terraform.tfstate'])
    expect([name, await session.judge(`rm -r ${name}`)]).toEqual([name, 'ask']);
});

it('lets the agent restore a file that has only its own edits, and never all files', async () => {
  const session = new Session();
  await session.edit('cart.js');
  await session.edit('cart.js');
  await session.run('echo two >> src/a.js && echo a > new.js');
  session.end();

  for (const command of ['git restore cart.js', 'git checkout HEAD -- cart.js src', 'git clean -f new.js'])
    expect([command, await session.judge(command)]).toEqual([command, 'allow']);
  for (const command of ['git reset --hard', 'git checkout .', 'git restore :/', 'git clean -fd'])
    expect([command, await session.judge(command)]).toEqual([command, 'deny']);
});

it.each<[string, (session: Session) => Promise<void>]>([
  [
    'before the agent, in the same turn',
    async (session) => {
      await session.run('true');
      session.write({ 'cart.js': 'person\n' });
      await session.edit('cart.js');
    },
  ],
  [
    'right after the agent',
    async (session) => {
      await session.edit('cart.js');
      session.write({ 'cart.js': 'one\nagent\nperson\n' });
    },
  ],
  [
    'between two commands of the agent',
    async (session) => {
      await session.run('echo agent >> cart.js');
      session.end();
      session.write({ 'cart.js': 'person\n' });
      await session.run('echo agent >> cart.js');
    },
  ],
  [
    'and put into a stash that the agent takes out',
    async (session) => {
      session.write({ 'cart.js': 'person\n' });
      git(session.project, 'stash');
      await session.run('git stash pop -q && echo agent >> cart.js');
    },
  ],
])('does not let the agent restore a file that a person has edited %s', async (_, edit) => {
  const session = new Session();
  await edit(session);

  expect(await session.judge('git restore cart.js')).toBe('deny');
});

it("keeps a person's file protected under a new name, and frees one whose work was committed", async () => {
  const session = new Session();
  session.write({ 'plan.md': 'plan\n', 'cart.js': 'two\n' });
  await session.run('mv plan.md moved.md && echo a >> moved.md');
  expect(await session.judge('rm moved.md')).toBe('ask');

  // Commits have whole seconds.
  const env = { ...process.env, GIT_COMMITTER_DATE: `@${Math.ceil(Date.now() / 1_000) + 1} +0000` };
  const settings = ['-c', 'user.name=ana', '-c', 'user.email=ana@example.com'];
  execFileSync('git', [...settings, 'commit', '-qam', 'two'], { cwd: session.project, env });
  await session.run('true');
  session.write({ 'cart.js': 'formatted\n' });
  expect(await session.judge('rm cart.js')).toBe('allow');
});

it("follows a person's file that the agent edits and then moves", async () => {
  const session = new Session();
  session.write({ 'plan.md': 'plan\n', 'notes/a.md': 'a\n', 'b.txt': 'b\n' });
  for (const name of ['plan.md', 'notes/a.md', 'b.txt']) await session.edit(name);
  await session.run('echo a > own.txt');
  await session.run('mv plan.md moved.md && mv notes src && mv *.txt src');

  expect(await session.judge('rm src/own.txt')).toBe('allow');
  for (const name of ['moved.md', 'src/notes/a.md', 'src/b.txt'])
    expect([name, await session.judge(`rm ${name}`)]).toEqual([name, 'ask']);
});

it("protects the files that the agent takes out of a person's stash, and not those of its own", async () => {
  const session = new Session();
  const stash = 'git -c user.name=ana -c user.email=ana@example.com stash -uq';
  session.write({ 'plan.md': 'plan\n' });
  execFileSync('sh', ['-c', `GIT_COMMITTER_DATE='@1000000000 +0000' ${stash}`], { cwd: session.project });
  await session.run(`echo a > own.md && ${stash}`);
  await session.run('git stash pop -q');
  await session.run('git stash pop -q');

  expect(await session.judge('rm own.md')).toBe('allow');
  expect(await session.judge('rm plan.md')).toBe('ask');
  expect(await session.judge('git clean -f plan.md')).toBe('deny');
});

it('protects the files of another session in the same folder, unless it is a subagent', async () => {
  const session = new Session();
  const writeAs = async (id: string): Promise<void> => {
    const other = Object.assign(new Session(session.project, session.dataFolder), { ids: { session_id: id } });
    await other.run(`echo a > ${id}.md`);
  };
  await session.run('true');
  await writeAs('two');
  session.end();
  await session.judge({ prompt: 'Write it.' }, 'task');
  await writeAs('child');

  expect(await session.judge('rm two.md')).toBe('ask');
  expect(await session.judge('rm child.md')).toBe('allow');
});

it('follows a session that has started above the repository', async () => {
  const session = new Session();
  session.folder = dirname(session.project);
  session.write({ 'cart.js': 'person\n' });
  await session.run('cd shop && true');
  session.write({ 'cart.js': 'formatted\n' });
  await session.edit('tax.js');

  expect(await session.judge('rm shop/cart.js')).toBe('ask');
  expect(await session.judge('git -C shop restore tax.js')).toBe('allow');
});

it('deletes the logs of old sessions', async () => {
  const session = new Session();
  const folder = writeFiles(join(session.dataFolder, 'judge', TURNS_FOLDER), { 'claude-old': 'a', 'two.jsonl': '\n' });
  utimesSync(join(folder, 'claude-old'), 1e9, 1e9);
  await session.judge('ls');

  expect(readdirSync(folder).toSorted()).toEqual(['one.jsonl', 'two.jsonl']);
});

it.each([
  ['claude', { session_id: 'one', prompt_id: 'first' }, 'Stop'],
  ['gemini', { session_id: 'one' }, 'AfterAgent'],
  ['cursor', { conversation_id: 'one', generation_id: 'first' }, 'stop'],
])("marks the end of a turn of %s in the hook's script", async (client, ids, event) => {
  await built();
  const session = Object.assign(new Session(), { ids });
  installHookFiles(session.dataFolder, false);
  const report = (fields: object): void => {
    session.tick();
    const args = [join(session.dataFolder, 'judge', 'hook.sh'), client, 'event'];
    execFileSync('sh', args, { input: session.format(fields) });
  };
  // The script must not need the program.
  writeFiles(session.dataFolder, { 'judge/hook.cjs': '' });
  await session.run('true');
  report({ hook_event_name: 'PostToolUse', tool_name: 'Bash' });
  session.write({ 'mine.md': 'a\n' });
  report({ hook_event_name: event });
  session.write({ 'plan.md': 'plan\n' });
  report({ hook_event_name: event });

  expect(await session.judge('rm mine.md')).toBe('allow');
  expect(await session.judge('rm plan.md')).toBe('ask');
});

it("protects the user's work in `build` after the agent has edited it, and frees the agent's own output", async () => {
  const session = new Session(createRepository({ 'build/release.sh': 'one\n' }));
  session.write({ 'build/release.sh': 'two\n' });

  await session.edit('build/release.sh');
  await session.run('mkdir dist && echo built > dist/a.js');

  expect(await session.judge('git restore build/release.sh')).toBe('deny');
  expect(await session.judge('rm -rf build')).toBe('ask');
  expect(await session.judge('rm -rf dist')).toBe('allow');
  expect(await session.judge('git clean -fd')).toBe('allow');
});
