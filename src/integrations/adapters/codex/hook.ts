import { getUserHookFile } from '../../../files/client-places.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import { createHookCommand, createScriptCommand } from '../shared/hook-command.ts';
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
  listFiles(folders) {
    // Codex skips a changed hook until a person trusts it again, so an installed command without a fallback stays.
    const plain = JSON.stringify(createScriptCommand(folders.dataFolder, 'codex', 'call'));
    const isPlain = readOptionalText(getUserHookFile('codex', folders.env, folders.home)).includes(plain);
    return [createUserFile('codex', HOOKS, folders, isPlain ? createScriptCommand : createHookCommand)];
  },
  advise: () => 'Start Codex, and trust the hook when prompted. Until you do, Codex ignores your rules.',
};
