import type { LoadedRules } from '../src/judge/loaded-rules.ts';
import { judgeCall } from '../src/integrations/coding-judge/rule-set.ts';
import { judgeTool } from '../src/judge/tool-rules.ts';
import { loadRulesText } from '../src/rules/file.ts';
import type { Figure } from './figure.ts';
import { median } from './statistics.ts';

// Just below the largest rules file.
const BYTES = 198_000;
const CALLS = 9;

function fill(bytes: number, writeLine: (index: number) => string): string {
  let text = '';
  for (let index = 0; text.length < bytes; index += 1) text += `  - ${writeLine(index)}\n`;
  return text;
}

const callTool = (loaded: LoadedRules): string => judgeTool({ tool: 't5', input: { amount: 1e6 } }, loaded).verdict;

function callCommand({ rules }: LoadedRules): string {
  const context = { project: '/home/dev/shop', home: '/home/dev', branch: 'wip', isDirty: false };
  return judgeCall({ tool: 'Bash', input: { command: 'git push r5 && npm run a7' } }, context, rules).verdict;
}

const FILES = [
  {
    name: 'a tool',
    judge: callTool,
    text: `allow:\n${fill(BYTES / 2, (n) => `{ tool: a${n}, when: input.amount < ${n} }`)}ask:\n${fill(BYTES / 2, (n) => `{ tool: t${n}, approvers: [p${n}] }`)}`,
  },
  {
    name: 'a command',
    judge: callCommand,
    text: `extends: built-in\nallow:\n${fill(BYTES / 2, (n) => `npm run a${n}`)}ask:\n${fill(BYTES / 2, (n) => `git push r${n}`)}`,
  },
  {
    name: 'a tool that each line matches',
    judge: callTool,
    text: `ask:\n${fill(BYTES, (n) => `{ tool: t5, when: input.amount > ${n}, approvers: [p${n}] }`)}`,
  },
];

function measureProcessorMs(work: () => unknown): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}

/** The processor time of one judgement by a rules file of 200 KB. Bare is the time to read that file once. */
export function measureLargeRules(): Figure[] {
  return FILES.map(({ name, judge, text }): Figure => {
    const load = (): LoadedRules => loadRulesText('rules.yaml', `version: 2\n${text}`);
    const bare = measureProcessorMs(load);
    const loaded = load();
    if (loaded.faults !== undefined || judge(loaded) !== 'ask') throw new Error(`The rules do not ask about ${name}.`);
    const mandate = median(Array.from({ length: CALLS }, () => measureProcessorMs(() => judge(loaded))));
    return { name: `judge ${name} by 200 KB of rules`, unit: 'ms', bare, mandate, goal: { atMost: 0.25 } };
  });
}
