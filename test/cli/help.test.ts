import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { helpOutputsByArguments } from '../../src/cli/commands.ts';
import { built } from './support/built.ts';

const WIDTH = 80;

const VERBS =
  /^(add|allow|apply|approve|cancel|change|check|create|deactivate|decrypt|delete|find|follow|govern|link|list|manage|pause|print|promote|reactivate|record|reinstate|reject|request|reset|restore|resume|revoke|run|show|sign|start|stop|test|update|validate|verify)\b/;

const texts = await helpOutputsByArguments();
const commands = Object.keys(texts).filter((words) => words.endsWith(' --help'));
const leaves = commands.filter((words) => !texts[words]?.includes('\nCommands:\n'));

describe('the help', () => {
  it('has six groups, with one line of at most 80 characters for each command', () => {
    const lines = (texts['--help'] ?? '').split('\n');

    const groups = lines.filter((line) => /^\S.*:$/.test(line) && line !== 'Options:');
    expect(groups).toEqual(['Run:', 'Decide:', 'Control:', 'Policy:', 'Audit:', 'Set up:']);
    expect(lines.filter((line) => line.length > WIDTH || /^ {4,}/.test(line))).toEqual([]);
  });

  it.each(commands)('starts with a verb: %s', (words) => {
    const [, description = ''] = (texts[words] ?? '').split('\n\n');

    expect(description).toMatch(VERBS);
  });

  it.each(leaves)('has an example: %s', (words) => {
    expect(texts[words]).toMatch(new RegExp(`\nExamples?:\n[^]*mandate ${words.split(' ')[0]}`));
  });

  it.each(leaves)('names the default of every option with a value: %s', (words) => {
    const [, options = ''] = (texts[words] ?? '').split('\nOptions:\n');
    // Each starts in the third column; longer descriptions continue below.
    const entries = (options.split('\n\n')[0] ?? '').replaceAll(/\n {4,}/g, ' ').split('\n');

    const valued = entries.filter((entry) => /^ +(-\w, )?--[\w-]+ [<[]/.test(entry));
    expect(valued.filter((entry) => !/\b(default: |required)/.test(entry))).toEqual([]);
  });

  it('is the same in the built program', async () => {
    const program = await built();

    for (const asked of ['--help', 'ledger verify -h']) {
      const { stdout } = await execa('node', [program, ...asked.split(' ')]);
      expect(stdout).toBe(texts[asked]?.trimEnd());
    }
  });
});
