import { expect, it } from 'vitest';
import type { AgentClient } from '../../../src/contract/coding-clients.ts';
import type { Context } from '../../../src/judge/context.ts';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';
import { isShellTool, type ClientToolCall } from '../../../src/judge/tool-names.ts';
import { CALLS } from './calls.ts';

interface Machine extends Required<Pick<Context, 'platform' | 'project' | 'home'>> {
  readonly client?: AgentClient;
  /** Returns a path as the agent would write it. Default: unchanged. */
  readonly spell?: (path: string) => string;
}

const MACHINES: Readonly<Record<string, Machine>> = {
  'below /mnt/c': { platform: 'wsl', project: '/mnt/c/Users/dev/shop', home: '/home/dev' },
  'in a folder with spaces': { platform: 'macos', project: '/Users/Ana Lee/my shop', home: '/Users/Ana Lee' },
  'on Windows with Git Bash': {
    platform: 'windows',
    client: 'claude',
    project: 'c:/Users/Ana Lee/shop',
    home: 'c:/Users/Ana Lee',
    spell: (path) => path.replace('c:', '/c'),
  },
  'on Windows with any shell': {
    platform: 'windows',
    client: 'codex',
    project: 'd:/work/shop',
    home: 'c:/Users/dev',
    spell: (path) => path.replace(/^./, (drive) => drive.toUpperCase()),
  },
  'on a share of Windows': { platform: 'windows', project: '//nas/work/dev/shop', home: 'c:/Users/dev' },
};

/** Returns the call with the folders of another machine. */
function moveCall({ tool, input }: ClientToolCall, machine: Machine): ClientToolCall {
  const { project, home, client, spell = (path) => path } = machine;
  const moveText = (text: string): string =>
    text.replaceAll(/\/home\/dev(\/shop)?/g, (_, inProject?: string) => {
      const path = spell(inProject === undefined ? home : project);
      return isShellTool(tool) ? path.replaceAll(' ', '\\ ') : path;
    });
  const moved: unknown = JSON.parse(JSON.stringify(input), (_, value: unknown) =>
    typeof value === 'string' ? moveText(value) : value,
  );
  return { tool, input: moved as ClientToolCall['input'], client };
}

it.each(Object.entries(MACHINES))('judges the table of cases alike for a project %s', (_, machine) => {
  const misjudged = CALLS.flatMap((call) => {
    const { branch = 'feature/cart', dirty = true } = call.context ?? {};
    const moved = moveCall(call, machine);
    const { verdict, because } = judgeCall(moved, { ...machine, branch, isDirty: dirty });
    return verdict === call.verdict ? [] : [{ input: moved.input, expected: call.verdict, verdict, because }];
  });

  expect(misjudged).toEqual([]);
});
