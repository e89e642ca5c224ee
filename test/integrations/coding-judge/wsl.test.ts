import { expect, it, onTestFinished } from 'vitest';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';
import { createRepository, listMisjudged } from './project.ts';

function judge(project: string, command: string) {
  const context = { platform: 'wsl', project, home: '/home/dev', branch: 'cart', isDirty: true } as const;
  return judgeCall({ tool: 'Bash', input: { command: command.replaceAll('PROJECT', project) } }, context);
}

it.each(['/mnt/c/Users/dev/shop', '/cygdrive/d/work/shop'])('judges a project in %s like any other', (project) => {
  const commands = [
    'rm -rf PROJECT/.git',
    'rm -rf PROJECT/dist',
    'cd PROJECT && rm -rf build',
    'cd PROJECT && rm -rf ../other',
    'git -C PROJECT reset --hard',
    'echo x > PROJECT/notes.md',
    'echo x > PROJECT/mandate.rules.yaml',
  ];
  const judgeAll = (folder: string) =>
    commands.map((command) => {
      const { verdict, rule } = judge(folder, command);
      return { command, verdict, rule };
    });

  expect(judgeAll(project)).toEqual(judgeAll('/home/dev/shop'));
});

it('ignores case on a mounted drive, as Windows does', () => {
  expect(judge('/mnt/c/Users/dev/shop', 'rm -rf /mnt/c/users/dev/Shop/dist').verdict).toBe('allow');
});

it.each(['/mnt/c', '/mnt/c/*', '/mnt/c/Windows/System32', '/mnt/c/Users'])('takes %s for the system', (path) => {
  const { rule } = judge('/home/dev/shop', 'rm -rf /usr');

  expect(judge('/home/dev/shop', `rm -rf ${path}`)).toMatchObject({ verdict: 'deny', rule });
});

it('takes no path of Windows for a part of the project in which the hook runs', () => {
  const project = createRepository();
  const before = process.cwd();
  process.chdir(project);
  onTestFinished(() => process.chdir(before));

  const commands = ['rm -rf /mnt/c/Users/dev/Documents', 'Remove-Item -Recurse C:/Users/dev/Documents'];
  expect(listMisjudged(project, 'deny', commands)).toEqual([]);
});

it.each(['/c', '/cygdrive/c'])(
  'finds the project below %s from the temporary folder of a shell on Windows',
  (drive) => {
    const context = {
      platform: 'windows',
      project: 'c:/work/shop',
      home: 'c:/Users/dev',
      branch: 'cart',
      isDirty: true,
    } as const;
    const judgeOnWindows = (command: string) => judgeCall({ tool: 'Bash', input: { command } }, context).rule;

    expect(judgeOnWindows(`cd /tmp && git -C ${drive}/work/shop reset --hard`)).toBe(
      judgeOnWindows('git reset --hard'),
    );
  },
);
