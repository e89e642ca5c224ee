import { readFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { findSandboxFault } from '../../src/agent-runtime/sandbox.ts';
import { writeFiles } from '../support/git-world.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { CODING_AGENTS, installCodingAgent } from './support/coding-agents.ts';
import { startProviders } from './support/providers.ts';
import { createTask, FIX } from './support/task.ts';

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate();
});
afterAll(async () => mandate.stop());

const program = await installCodingAgent(CODING_AGENTS.claude);
// On macOS, the client would use the keychain.
const canRun =
  program !== undefined && process.platform === 'linux' && (await findSandboxFault(process.env)) === undefined;
const DONE = [FIX, { say: 'Round the total' }];
const SANDBOXED = { agent: { sandbox: true } };
const LOGIN = '.claude/.credentials.json';

/** A user whose client asks the providers' own hosts, which a proxy on loopback plays. */
async function create(settings: Record<string, string>, accepted: (authorization: string) => boolean) {
  const task = await createTask(mandate, 'claude', program ?? '');
  const { served, env } = await startProviders(task.root, task.model.url, accepted);
  for (const name of Object.keys(process.env))
    if (/^(?:AWS_|CLOUD|ANTHROPIC_BASE_URL)/.test(name)) vi.stubEnv(name, undefined);
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  writeFiles(task.home, { '.claude/settings.json': JSON.stringify({ env: settings }) });
  return { ...task, served };
}

describe.runIf(canRun)('Claude Code in the sandbox', () => {
  it('continues without a question when its login expires during a turn', async () => {
    let hasExpired = false;
    const task = await create({}, (authorization) => {
      if (!hasExpired && task.has('worked.txt')) {
        hasExpired = true;
        writeFiles(task.home, { [LOGIN]: readLogin().replace(/"expiresAt":\d+/, '"expiresAt":1') });
      }
      return authorization === (hasExpired ? 'Bearer issued-1' : 'Bearer made-up');
    });
    const readLogin = (): string => readFileSync(path.join(task.home, LOGIN), 'utf8');
    await task.start(['touch worked.txt', ...DONE], SANDBOXED);

    await task.request('git_push');
    expect(readLogin()).toContain('refresh-1');
  });

  it("uses Bedrock with the region and keys of one profile, and cannot read the others'", async () => {
    const settings = { CLAUDE_CODE_USE_BEDROCK: '1' };
    const task = await create(settings, (authorization) => authorization.includes('Credential=of-work/'));
    vi.stubEnv('AWS_PROFILE', 'work');
    const keys = (name: string): string =>
      `[${name}]\naws_access_key_id = of-${name}\naws_secret_access_key = made-up\n`;
    writeFiles(task.home, {
      '.aws/config': '[profile work]\nregion = eu-west-1\n',
      '.aws/credentials': keys('default') + keys('work'),
    });
    await task.start(['grep -rs of-def ~/.aws/; echo LOOKED', ...DONE], SANDBOXED);

    await task.request('git_push');
    expect(task.served[0]).toMatch(/^bedrock-runtime\.eu-west-1\.amazonaws\.com AWS4/);
    expect(task.requests.join('')).not.toContain('of-default');
  });

  it('uses Vertex AI with the credentials of gcloud', async () => {
    const settings = { CLAUDE_CODE_USE_VERTEX: '1', ANTHROPIC_VERTEX_PROJECT_ID: 'shop' };
    const task = await create(settings, (authorization) => authorization.startsWith('Bearer issued-'));
    vi.stubEnv('CLOUD_ML_REGION', 'europe-west1');
    vi.stubEnv('GOOGLE_CLOUD_PROJECT', 'shop');
    const login = { type: 'authorized_user', client_id: 'made-up', client_secret: 'made-up', refresh_token: 'made-up' };
    writeFiles(task.home, { '.config/gcloud/application_default_credentials.json': JSON.stringify(login) });
    await task.start(DONE, SANDBOXED);

    await task.request('git_push');
    expect(task.served[0]).toMatch(/^europe-west1-aiplatform\.googleapis\.com /);
  });
});
