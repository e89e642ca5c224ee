import { CALL, createUserFile, type HookAdapter, type JsonHooks } from '../shared/hook.ts';

const HOOKS: JsonHooks = {
  hooks: [
    { event: 'PreToolUse', entry: CALL },
    { event: 'Stop', entry: { timeout: 180 } },
    // Codex allows no more.
    { event: 'SessionEnd', entry: { timeout: 3 } },
  ],
};

export const hook: HookAdapter = {
  listFiles: (folders) => [createUserFile('codex', HOOKS, folders)],
  advise: () => 'Codex asks at its next start whether you trust the hook. Accept the hook, or Codex ignores the rules.',
};
