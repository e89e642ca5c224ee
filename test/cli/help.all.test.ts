import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { listStoredOutputs } from '../../src/cli/commands.ts';
import { HELP_WITH_HOOKS, toStoredKey } from '../../src/cli/stored-key.ts';
import { built } from './support/built.ts';
import { runHosted } from './support/hosts.ts';

const WIDTH = 80;
const HEIGHT = 24;

const VERBS =
  /^(add|allow|apply|approve|cancel|change|check|create|deactivate|decrypt|delete|find|follow|govern|link|list|manage|open|pause|print|promote|reactivate|record|reinstate|reject|request|reset|restore|resume|revoke|run|show|sign|start|stop|take|test|undo|update|validate|verify)\b/;

const texts = await listStoredOutputs();
const commands = Object.keys(texts).filter((words) => words.endsWith(' --help'));
const leaves = commands.filter((words) => !texts[words]?.includes('\nCommands:\n'));

describe('the help', () => {
  it.each(['--help', HELP_WITH_HOOKS])(
    'fits a terminal together with the next prompt, and leads with runs: %s',
    (key) => {
      const lines = (texts[key] ?? '').split('\n');

      expect(lines.length).toBeLessThanOrEqual(HEIGHT);
      expect(lines.filter((line) => line.length > WIDTH)).toEqual([]);
      expect(texts[key]).toMatch(/Get started:\n.*mandate new .*\n.*mandate run [^]*govern\(tool\).*mandate mcp wrap/);
    },
  );

  it("only leads to coding agents once they're set up, and always to all commands", async () => {
    const MANDATE_DATA = await mkdtemp(path.join(os.tmpdir(), 'help-'));
    onTestFinished(() => rm(MANDATE_DATA, { recursive: true }));
    const readHelp = () => texts[toStoredKey(['--help'], { MANDATE_DATA }) ?? ''];

    expect(readHelp()).not.toMatch(/coding agent|mandate (?:init|do)\b|tier|standing/);
    expect(readHelp()).toContain('mandate --help --all');

    await mkdir(path.join(MANDATE_DATA, 'judge'));
    await writeFile(path.join(MANDATE_DATA, 'judge', 'hook.cjs'), '');
    expect(readHelp()).toMatch(/mandate init[^]*mandate do /);
  });

  it('names the commands that a first agent needs, and only commands that exist', () => {
    const [, everyday = ''] = (texts['--help'] ?? '').split('Everyday commands:');
    const names = (everyday.match(/(?<=^ {2})[a-z]+(?:, [a-z]+)*/gm) ?? []).flatMap((row) => row.split(', '));

    expect(names).toEqual(expect.arrayContaining(['inbox', 'approve', 'show', 'keys', 'people', 'judge', 'report']));
    expect(listCommands('--help --all')).toEqual(expect.arrayContaining(names));
    expect(everyday).toMatch(/^ {2}judge .*tool/m);
  });

  it('lists every command but the aliases with --all, each in one line of at most 80 characters', () => {
    const names = commands.map((words) => words.split(' ')).flatMap(([name, , third]) => (third ? [] : [name]));
    const lines = (texts['--help --all'] ?? '').split('\n');

    expect(listCommands('--help --all')).toEqual(names);
    expect(lines.filter((line) => line.length > WIDTH || /^ {4,}/.test(line))).toEqual([]);
  });

  it('has the same groups and commands as the reference', async () => {
    const page = await readFile(new URL('../../docs/reference/commands.md', import.meta.url), 'utf8');

    const inHelp = (texts['--help --all'] ?? '').match(/^(?!Options)\S.*(?=:$)|(?<=^ {2})[a-z][\w-]*/gm);
    const table = page.split('## All commands')[1]?.split('\n## ')[0] ?? '';
    expect(table.match(/(?<=^\| )[A-Z][a-z ]*[a-z]|(?<=`)[a-z-]+(?=`,| *`\s+\|)/gm)).toEqual(inHelp);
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

  it.each([
    ['--help', '--help'],
    ['help', '--help'],
    ['--json -h', '--help'],
    ['--help --all', '--help --all'],
    ['--all -h', '--help --all'],
    ['help --all', '--help --all'],
    ['ledger verify -h', 'ledger verify --help'],
    ['help standing grant', 'standing grant --help'],
  ])('is printed by the built program for %s', async (asked, key) => {
    await built();

    expect(await runHosted(asked.split(' '), {})).toEqual({ exitCode: 0, stdout: texts[key]?.trimEnd(), stderr: '' });
  });

  it('is a usage error without arguments', async () => {
    await built();

    expect(await runHosted([], {})).toEqual({ exitCode: 2, stdout: '', stderr: texts['--help']?.trimEnd() });
  });
});

function listCommands(key: string): string[] {
  return texts[key]?.match(/(?<=^ {2})[a-z][\w-]*/gm) ?? [];
}
