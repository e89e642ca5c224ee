import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { enterProject, toApplicationEnv } from '../../src/cli/project/settings.ts';
import { readTemporalSettings } from '../../src/temporal/settings.ts';

const PROJECT = fileURLToPath(new URL('../../examples/workflow', import.meta.url));
const OWN = { MANDATE_CONFIG: path.join(PROJECT, 'mandate.yaml'), MANDATE_DATA: path.join(PROJECT, '.mandate-data') };

it("keeps a project's server away from other servers and databases, but keeps its restrictions", () => {
  const kept = { MANDATE_TRUST_NAMESPACE: 'no', TEMPORAL_CLI_PATH: 'temporal', CLOUD_TOKEN: 'secret' };
  const env = { ...kept, DATABASE_URL: 'postgres:///shop', TEMPORAL_API_KEY: 'key', MANDATE_TOKEN_FILE: 'token' };

  enterProject(env, PROJECT);

  expect(env).toEqual({ ...kept, ...OWN, MANDATE_LOG: 'text' });
});

it('gives the worker its own settings, but no credentials for actions', () => {
  const kept = { DATABASE_URL: 'postgres:///shop', MODEL_API_KEY: 'key', MANDATE_PAYLOAD_KEYS: 'keys' };
  const secrets = { CLOUD_TOKEN: 'a', CLOUD_TOKEN_FILE: 'b', MANDATE_GITHUB_TOKEN: 'c', MANDATE_DRAFT_KEYS_FILE: 'd' };

  const env = toApplicationEnv(enterProject({ ...kept, ...secrets }, PROJECT), 'here:1', ['CLOUD_TOKEN']);

  const temporal = {
    TEMPORAL_ADDRESS: 'here:1',
    TEMPORAL_NAMESPACE: 'default',
    TEMPORAL_CONFIG_FILE: expect.any(String),
  };
  expect(env).toEqual({ ...kept, ...OWN, ...temporal });
});

it("keeps the user's default Temporal profile away from the worker", () => {
  const home = mkdtempSync(path.join(tmpdir(), 'mandate-home-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  for (const folder of ['.config/temporalio', 'Library/Application Support/temporalio']) {
    mkdirSync(path.join(home, folder), { recursive: true });
    writeFileSync(path.join(home, folder, 'temporal.toml'), '[profile.default]\napi_key = "for-the-cloud"\n');
  }

  const env = toApplicationEnv({ HOME: home }, 'here:1', []);

  expect(readTemporalSettings({ HOME: home }).connectionOptions).toMatchObject({ tls: true });
  expect(readTemporalSettings(env).connectionOptions).toEqual({ address: 'here:1' });
});

it('refuses a folder without a configuration file', () => {
  expect(() => enterProject({}, path.join(PROJECT, 'src'))).toThrow('no mandate.yaml');
});
