import { execFileSync } from 'node:child_process';
import { truncateSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readConfig } from '../../src/config/config.ts';
import { readUserFile, RefusedFile, toStreamablePath } from '../../src/files/read-file.ts';
import { createFolder } from '../integrations/coding-judge/project.ts';

it('refuses devices, pipes, folders and huge files', () => {
  const folder = createFolder({ huge: '', small: 'text' });
  execFileSync('mkfifo', [join(folder, 'pipe')]);
  truncateSync(join(folder, 'huge'), 1_000_000_000);

  for (const file of ['/dev/zero', join(folder, 'pipe'), folder]) {
    expect(() => readUserFile(file)).toThrow(RefusedFile);
    expect(() => toStreamablePath(file)).toThrow(RefusedFile);
  }
  expect(() => readUserFile(join(folder, 'huge'))).toThrow('is larger than 16 MB');
  expect(readUserFile(join(folder, 'small')).toString()).toBe('text');
});

it.each(['MANDATE_CONFIG', 'MANDATE_TOKEN_FILE'])('names a device in %s', (name) => {
  expect(() => readConfig({ [name]: '/dev/zero' })).toThrow(`${name} points to /dev/zero, which is not a regular file`);
});
