import { listCodexHooks } from '../../activities/agent/coding/clients/codex-hooks.ts';

const ANSWER_TIMEOUT_MS = 15_000;

/** Asks Codex whether it trusts a hook. Returns undefined when Codex is missing or does not answer. */
export async function readHookTrust(project: string, command: string): Promise<boolean | undefined> {
  const hooks = await listCodexHooks(['codex', 'app-server'], project, process.env, ANSWER_TIMEOUT_MS);
  const status = hooks?.find((hook) => hook.command === command)?.trustStatus;
  return status === undefined ? undefined : status === 'trusted' || status === 'managed';
}
