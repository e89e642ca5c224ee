import { copyFileSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { mergePythonPackage } from '../../scripts/python-module.mjs';
import { createFolder, createRepository, git } from '../integrations/coding-judge/project.ts';
import { PYTHON_SOURCE } from '../support/python.ts';

it('keeps the line ends of scripts in a clone on Windows', () => {
  const script = '#!/bin/sh\nexit\n';
  const folder = createRepository({ run: script });
  copyFileSync(new URL('../../.gitattributes', import.meta.url), join(folder, '.gitattributes'));
  rmSync(join(folder, 'run'));

  git(folder, '-c', 'core.autocrlf=true', 'checkout', 'run');

  expect(readFileSync(join(folder, 'run'), 'utf8')).toBe(script);
});

it('merges Python files with the line ends of Windows into the same module', () => {
  const source = join(PYTHON_SOURCE, 'mandate_tools');
  const names = readdirSync(source, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.py'));
  const files = names.map((name) => [name, readFileSync(join(source, name), 'utf8').replaceAll('\n', '\r\n')]);

  expect(mergePythonPackage(createFolder(Object.fromEntries(files)))).toBe(mergePythonPackage(source));
});
