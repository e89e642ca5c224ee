import { createUserFile, type HookAdapter, type JsonHooks } from '../shared/hook.ts';

const HOOKS: JsonHooks = {
  isFlat: true,
  hooks: [
    { event: 'PreToolUse', entry: { timeoutSec: 900 } },
    { event: 'Stop', entry: { timeoutSec: 180 } },
    { event: 'SessionEnd', entry: { timeoutSec: 10 } },
  ],
};

export const hook: HookAdapter = { listFiles: (folders) => [createUserFile('copilot', HOOKS, folders)] };
