import { createUserFile, type HookAdapter, type JsonHooks } from '../shared/hook.ts';

const HOOKS: JsonHooks = {
  hooks: [
    { event: 'PreToolUse', entry: { timeout: 900 } },
    { event: 'Stop', entry: { timeout: 180 } },
    { event: 'SessionEnd', entry: { timeout: 10 } },
  ],
};

// Grok Build also reads the hooks of Claude Code in a project, but only in folders that a person has trusted.
export const hook: HookAdapter = { listFiles: (folders) => [createUserFile('grok', HOOKS, folders)] };
