import { existsSync } from 'node:fs';
import type { AgentClient } from '../../../contract/coding-clients.ts';
import { getUserHookFile, type Env } from '../../../files/client-places.ts';
import { readRegularFile } from '../../../files/read-file.ts';
import { createHookCommand, type HookKind } from './hook-command.ts';
import { addHooks, removeHooks, requireStrictJson, type Addition, type JsonHook } from './json-hooks.ts';

/** How `init` installs the hook of a client. */
export interface HookAdapter {
  /** Returns the files to write. The first has the hook that runs wherever the client starts. */
  listFiles(folders: SetupFolders & ClientVariables): readonly [HookFile, ...HookFile[]];
  /** Returns the files that get the hook if the first of `listFiles` is read-only. */
  listFallbackFiles?(folders: SetupFolders): readonly HookFile[];
  /** Returns what people must know after a change of these files. */
  advise?(folders: SetupFolders): string | undefined;
}

/** A file that `init` writes for a client. */
export interface HookFile {
  readonly file: string;
  /** Whether it is in the home folder, and so serves all repositories. */
  readonly isUsers: boolean;
  /** The command that asks Mandate about a call. */
  readonly command: string;
  /** Returns the file's text with the hook. Throws an Error for a text that is not JSON. */
  readonly addHook: (text: string | undefined) => string;
  /** Returns the text without the hook, or undefined if nothing else is left. */
  readonly removeHook: (text: string, addition?: Addition) => string | undefined;
}

export interface SetupFolders {
  readonly project: string;
  readonly home: string;
  readonly dataFolder: string;
  /** Whether the hook is in the repository, for the whole team. */
  readonly isShared: boolean;
}

/** The user's variables, which can move the settings of a client. */
interface ClientVariables {
  readonly env: Env;
}

// Clients show this fixed text while the hook runs, which people notice only when a call waits.
export const STATUS = 'Mandate: a call that stays here waits for your approval. See: mandate status';
export const CALL = { timeout: 900, onFailure: 'block', statusMessage: STATUS };

/** The hooks in the JSON settings of a client. */
export interface JsonHooks {
  /** The first judges calls. At the end of a turn, the hook waits up to 2 minutes for a decision. */
  readonly hooks: readonly JsonHook[];
  /** Set if the settings have a version, and list hooks without groups. */
  readonly isFlat?: true;
  /** Set if the client ignores settings with a comment or a trailing comma. */
  readonly isStrict?: true;
}

export function createJsonFile(settings: JsonHooks, file: string, createCommand: (kind: HookKind) => string): HookFile {
  const hooks = settings.hooks.map((hook, index) => ({
    ...hook,
    entry: { type: 'command', command: createCommand(index === 0 ? 'call' : 'event'), ...hook.entry },
  }));
  return {
    file,
    isUsers: false,
    command: createCommand('call'),
    addHook(text = '') {
      const hooked = addHooks(text, hooks, settings.isFlat === true);
      if (settings.isStrict === true) requireStrictJson(hooked);
      return hooked;
    },
    removeHook: (text, addition) => removeHooks(text, hooks, addition),
  };
}

/** Describes the JSON settings in the user's folder of a client. */
export function createUserFile(
  client: AgentClient,
  settings: JsonHooks,
  { home, dataFolder, env }: SetupFolders & ClientVariables,
  createCommand = createHookCommand,
): HookFile {
  const file = getUserHookFile(client, env, home);
  return { ...createJsonFile(settings, file, (kind) => createCommand(dataFolder, client, kind)), isUsers: true };
}

/** Describes a file in the home folder that has nothing but Mandate's text. */
export function createOwnFile(file: string, command: string, text: string): HookFile {
  return { file, isUsers: true, command, addHook: () => text, removeHook: () => undefined };
}

/** Returns the text of a file, or undefined if it is missing. Throws for a pipe, a device or a huge file. */
export function readSettings(file: string): string | undefined {
  return existsSync(file) ? readRegularFile(file).toString() : undefined;
}

/** Returns whether settings contain the hook for the whole team. A personal hook first looks in its owner's folder. */
export function hasSharedHook(text: string): boolean {
  return text.includes(String.raw`for data in \"$MANDATE_DATA\"`);
}
