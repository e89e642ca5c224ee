import { PROMPT, type CheckAdapter } from '../shared/check.ts';
import { listCodexHooks } from './list-hooks.ts';

const ANSWER_TIMEOUT_MS = 15_000;

/** Asks Codex whether it trusts a hook. Returns undefined when Codex is missing or does not answer. */
export async function readHookTrust(
  project: string,
  command: string,
  env: NodeJS.ProcessEnv,
): Promise<boolean | undefined> {
  const hooks = await listCodexHooks(['codex', 'app-server'], project, env, ANSWER_TIMEOUT_MS);
  const status = hooks?.find((hook) => hook.command === command)?.trustStatus;
  return status === undefined ? undefined : status === 'trusted' || status === 'managed';
}

export const check: CheckAdapter = {
  offSwitch: {
    inProject: ['.codex/config.toml'],
    ofUser: ['config.toml'],
    pattern: /^[ \t]*(?:features\.)?(?:codex_)?hooks\s*=\s*(true|false)/m,
    off: 'false',
  },
  describeSession({ url }) {
    const provider = `model_providers.doctor={name="doctor",base_url="${url}/v1",wire_api="responses"}`;
    // Newer models call the shell from a script.
    const model = ['-c', provider, '-c', 'model_provider="doctor"', '--model', 'gpt-5.5'];
    return { args: ['exec', '--skip-git-repo-check', '--ephemeral', ...model, PROMPT] };
  },
  readTrust: readHookTrust,
};
