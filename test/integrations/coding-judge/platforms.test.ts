import { describe, expect, it } from 'vitest';
import type { AgentClient } from '../../../src/contract/coding-clients.ts';
import type { Context } from '../../../src/judge/context.ts';
import { toPosixPath } from '../../../src/integrations/coding-judge/local-context.ts';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';
import { parseCodingAgentRules } from '../../../src/rules/file.ts';

const LINUX: Context = { platform: 'linux', project: '/home/dev/shop', home: '/home/dev', branch: 'a', isDirty: true };
const MACOS: Context = { ...LINUX, platform: 'macos', project: '/Users/dev/shop', home: '/Users/dev' };
const WSL: Context = { ...LINUX, platform: 'wsl', project: '/mnt/c/work/shop' };
const WINDOWS: Context = { ...LINUX, platform: 'windows', project: 'c:/work/shop', home: 'c:/Users/dev' };

/** Returns a function that judges a command of the tool `Bash` by the built-in rules and further lines. */
function createJudge(context: Context, lines: object = {}, client: AgentClient = 'codex'): (command: string) => string {
  const rules = parseCodingAgentRules('rules.yaml', JSON.stringify({ version: 2, extends: 'built-in', ...lines }));
  return (command) => judgeCall({ tool: 'Bash', input: { command }, client }, context, rules).verdict;
}

function listLines(text: string): string[] {
  return text.trim().split(/\n\s*/);
}

describe('a line about reading', () => {
  const lines = { deny: [{ read: '.env' }] };
  const judge = createJudge({ ...WINDOWS, listEntries: (path) => (path === 'c:/work/shop/' ? ['.env'] : []) }, lines);

  it.each(
    listLines(String.raw`
      cat .\.env
      type .env
      TYPE C:\work\shop\.ENV
      gc -Tail 3 .env
      cd src; more ..\.env
      rg KEY .\.env
      sls KEY .env
      Select-String -Path .env -Pattern KEY
      findstr /i /c:"API KEY" .env
      findstr /s KEY *.env
      dir -Force | sls KEY
      Get-ChildItem -Recurse -Filter .env | Where-Object Length | Get-Content
      [IO.File]::ReadAllText('.env')
      copy .env notes.txt
      ren .env notes.txt
      echo a & type %CD%\.env
      git commit -m "a << b"; type .env`),
  )('holds on Windows for %s', (command) => {
    expect(judge(command)).toBe('deny');
  });

  it.each(
    listLines(String.raw`
      type .env.example
      dir .env
      Select-String .env .gitignore
      findstr /c:.env .gitignore
      git status | Select-String .env
      dir | Out-String | sls .env`),
  )('leaves %s alone', (command) => {
    expect(judge(command)).toBe('allow');
  });

  it('leaves the builtin "type" of a POSIX shell alone', () => {
    const judges = [LINUX, MACOS, WSL].map((context) => createJudge(context, lines));
    const inGitBash = createJudge(WINDOWS, lines, 'claude');

    expect([...judges, inGitBash].map((each) => each('type .env'))).toEqual(['allow', 'allow', 'allow', 'allow']);
  });

  it('holds for the commands of an MCP server on Windows', () => {
    const rules = parseCodingAgentRules('rules.yaml', JSON.stringify({ version: 2, ...lines }));
    const call = { tool: 'mcp__desktop__start_process', input: { command: 'type .env' } };

    expect([WINDOWS, LINUX].map((context) => judgeCall(call, context, rules).verdict)).toEqual(['deny', 'allow']);
  });
});

it.each([
  ['deny', String.raw`rm -r ..\billing`],
  ['deny', String.raw`rd %USERPROFILE%\Documents /s`],
  ['deny', String.raw`echo {} > .claude\settings.json`],
  ['deny', 'New-Item mandate.rules.yaml -Force'],
  ['deny', String.raw`C:\Tools\Git.EXE push --force origin main`],
  ['deny', 'Start-Process git -ArgumentList "push --force origin main" -Wait'],
  ['deny', String.raw`docker run -v C:\Users\dev:/data alpine rm -rf /data/Documents`],
  ['deny', String.raw`rm -r \\nas\work\billing`],
  ['deny', 'ssh web1 "echo > /var/../etc/passwd"'],
  ['allow', String.raw`Remove-Item -Recurse \\?\C:\work\shop\dist`],
  ['allow', 'del build.log /q'],
  ['allow', 'scp web1:dump.sql C:/work/shop/'],
  ['allow', 'claude --setting-sources user,project,local -p hello'],
  ['allow', "cat > notes.md <<'END'\nrd ..\\billing\nEND"],
])('answers %s on Windows to %s', (verdict, command) => {
  expect(createJudge(WINDOWS)(command)).toBe(verdict);
});

it('applies lines to the commands of PowerShell as they are written', () => {
  const judge = createJudge(WINDOWS, { deny: ['Remove-Item -Recurse', 'find'], allow: ['rm -rf ../scratch'] });
  const commands = ['Remove-Item -Recurse dist', 'Remove-Item a.log', 'ls src', 'rm -rf ../scratch'];

  expect(commands.map(judge)).toEqual(['deny', 'allow', 'allow', 'allow']);
});

it('reads a command as Bash on Linux, also if a part of it looks like PowerShell', () => {
  expect(createJudge(LINUX)('Write-Host start; for d in ~/Documents; do rm -rf $d; done')).toBe('deny');
});

it('ignores the case of a program where the file system does', () => {
  const verdicts = [MACOS, WINDOWS, LINUX].map((context) => createJudge(context)('Sudo RM -rf ~/Documents'));

  expect(verdicts).toEqual(['deny', 'deny', 'allow']);
});

it('finds the project in WSL under the name that Windows has for it', () => {
  const judge = createJudge(WSL);
  const commands = [
    String.raw`cmd.exe /c 'rd /s /q C:\Work\shop\dist'`,
    String.raw`cmd.exe /c 'rd /s /q C:\work\blog'`,
  ];

  expect(commands.map(judge)).toEqual(['allow', 'deny']);
});

it('takes /mnt/c for a drive that ignores case only in WSL', () => {
  const judges = [WSL, { ...WSL, platform: 'linux' } as const].map((context) => createJudge(context));

  expect(judges.map((judge) => judge('rm -rf /mnt/c/work/Shop/dist'))).toEqual(['allow', 'deny']);
});

it('keeps a backslash in the name of a folder of Linux', () => {
  expect([String.raw`/home/a\b`, String.raw`C:\a\b`].map(toPosixPath)).toEqual([String.raw`/home/a\b`, 'c:/a/b']);
});
