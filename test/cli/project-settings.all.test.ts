import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { enterProject, toApplicationEnv } from '../../src/cli/project/settings.ts';

const PROJECT = fileURLToPath(new URL('../../examples/workflow', import.meta.url));
const OWN = { MANDATE_CONFIG: path.join(PROJECT, 'mandate.yaml'), MANDATE_DATA: path.join(PROJECT, '.mandate-data') };

it("keeps a project's server away from other servers and databases, but keeps its restrictions", () => {
  const kept = { MANDATE_TRUST_NAMESPACE: 'no', TEMPORAL_CLI_PATH: 'temporal', CLOUD_TOKEN: 'secret' };
  const env = { ...kept, DATABASE_URL: 'postgres:///shop', TEMPORAL_API_KEY: 'key', MANDATE_TOKEN_FILE: 'token' };

  enterProject(env, PROJECT);

  expect(env).toEqual({ ...kept, ...OWN });
});

it('gives the worker its own settings, but no credentials for actions', () => {
  const kept = { DATABASE_URL: 'postgres:///shop', MODEL_API_KEY: 'key', MANDATE_PAYLOAD_KEYS: 'keys' };
  const secrets = { CLOUD_TOKEN: 'a', CLOUD_TOKEN_FILE: 'b', MANDATE_GITHUB_TOKEN: 'c', MANDATE_DRAFT_KEYS_FILE: 'd' };

  const env = toApplicationEnv(enterProject({ ...kept, ...secrets }, PROJECT), 'here:1', ['CLOUD_TOKEN']);

  expect(env).toEqual({ ...kept, ...OWN, TEMPORAL_ADDRESS: 'here:1', TEMPORAL_NAMESPACE: 'default' });
});

it('refuses a folder without a configuration file', () => {
  expect(() => enterProject({}, path.join(PROJECT, 'src'))).toThrow('no mandate.yaml');
});
