import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { checkClient } from '../../../../src/integrations/tasks/runtime/check-client.ts';
import { openCloud, TASK_CLIENTS } from '../../../../src/integrations/tasks/runtime/clients.ts';
import { writeFiles } from '../../../support/git-world.ts';

/** Returns a shell whose only program is `aws`, with this script. */
function createShell(aws = 'exit 1') {
  const home = mkdtempSync(path.join(tmpdir(), 'mandate-clouds-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  writeFiles(home, { aws: `#!/bin/sh\n${aws}\n` });
  chmodSync(path.join(home, 'aws'), 0o755);
  return { HOME: home, PATH: home };
}

it('passes no keys of AWS unless Bedrock is switched on', async () => {
  const { env } = await openCloud(TASK_CLIENTS.claude, { ...createShell(), AWS_ACCESS_KEY_ID: 'made-up' });

  expect(env).toEqual({});
});

it('gets the keys of a single sign-on from the command line of AWS', async () => {
  const shell = createShell(`echo '{"AccessKeyId":"of-'$AWS_PROFILE'","SecretAccessKey":"b","SessionToken":"c"}'`);
  const given = { ...shell, CLAUDE_CODE_USE_BEDROCK: '1', AWS_PROFILE: 'work', AWS_REGION: 'eu-west-1' };

  expect((await openCloud(TASK_CLIENTS.claude, given)).env).toEqual({
    AWS_ACCESS_KEY_ID: 'of-work',
    AWS_SECRET_ACCESS_KEY: 'b',
    AWS_SESSION_TOKEN: 'c',
    AWS_REGION: 'eu-west-1',
  });
});

it.each([
  ['claude', 'CLAUDE_CODE_USE_BEDROCK', 'aws sso login'],
  ['claude', 'CLAUDE_CODE_USE_VERTEX', 'gcloud auth application-default login'],
  ['gemini', 'GOOGLE_GENAI_USE_VERTEXAI', 'gcloud auth application-default login'],
] as const)('does not start %s with %s and no credentials', async (adapter, name, command) => {
  const shell = createShell();

  expect(await checkClient(adapter, { env: { ...shell, [name]: 'true' }, folder: shell.HOME })).toEqual({
    fault: expect.stringContaining(command),
  });
});
