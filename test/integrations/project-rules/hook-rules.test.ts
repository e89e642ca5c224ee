import { mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { loadHookRules } from '../../../src/integrations/project-rules/hook-rules.ts';
import { DEFAULT_RULES } from '../../../src/judge/default-rules.ts';
import { createFolder } from '../coding-judge/project.ts';
import { withVersion } from '../../support/with-version.ts';

let project: string;
let data: string;
beforeEach(() => {
  [project, data] = [createFolder(), createFolder()];
});

const write = (text: string): void => writeFileSync(join(project, 'mandate.rules.yaml'), withVersion(text));

function load(text?: string): { first: string | undefined; isFaulty: boolean; isKept: boolean } {
  if (text !== undefined) write(text);
  const { rules, faults, isKept = false } = loadHookRules(project, data);
  const first = rules.lines === DEFAULT_RULES.lines ? 'built-in' : rules.lines[0]?.text;
  return { first, isFaulty: faults !== undefined, isKept };
}

it('keeps the last good version until the file is corrected', () => {
  load('deny: [make one]');
  load('deny: [make two]');

  expect(load('denny: [make three]')).toEqual({ first: 'make two', isFaulty: true, isKept: true });
  expect(load('deny: [')).toEqual({ first: 'make two', isFaulty: true, isKept: true });
  expect(load('deny: [make three]')).toEqual({ first: 'make three', isFaulty: false, isKept: false });
});

it('gives the kept rules their version and text', () => {
  write('deny: [make one]');
  const { version } = loadHookRules(project, data);
  write('deny: [');

  expect(version).toHaveLength(64);
  expect(loadHookRules(project, data)).toMatchObject({ version, text: withVersion('deny: [make one]'), isKept: true });
});

it('keeps it while the file is unreadable', () => {
  load('deny: [make one]');
  rmSync(join(project, 'mandate.rules.yaml'));
  symlinkSync('gone.yaml', join(project, 'mandate.rules.yaml'));
  expect(load()).toEqual({ first: 'make one', isFaulty: true, isKept: true });

  rmSync(join(project, 'mandate.rules.yaml'));
  mkdirSync(join(project, 'mandate.rules.yaml'));
  expect(load()).toEqual({ first: 'make one', isFaulty: true, isKept: true });
});

it('applies the built-in rules without a good version of this file', () => {
  loadHookRules(createFolder({ 'mandate.rules.yaml': withVersion('deny: [make other]') }), data);

  expect(load('denny: []')).toEqual({ first: 'built-in', isFaulty: true, isKept: false });
});

it('takes a copy that a power failure has emptied for none', () => {
  load('deny: [make one]');
  const folder = join(data, 'judge', 'kept-rules');
  for (const name of readdirSync(folder)) writeFileSync(join(folder, name), '');

  expect(load('denny: []')).toEqual({ first: 'built-in', isFaulty: true, isKept: false });
});

it('judges although the copy cannot be written', () => {
  writeFileSync(join(data, 'judge'), '');

  expect(load('deny: [make one]')).toEqual({ first: 'make one', isFaulty: false, isKept: false });
});
