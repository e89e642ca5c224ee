import { createUserFile, type HookAdapter, type JsonHooks } from '../shared/hook.ts';

const HOOKS: JsonHooks = {
  isFlat: true,
  hooks: [
    { event: 'preToolUse', entry: { timeout: 900, failClosed: true } },
    { event: 'stop', entry: { timeout: 180 } },
    { event: 'sessionEnd', entry: { timeout: 10 } },
  ],
};

export const hook: HookAdapter = { listFiles: (folders) => [createUserFile('cursor', HOOKS, folders)] };
