import path from 'node:path';
import { proposeCommands } from '../../integrations/tasks/runtime/propose.ts';
import { CodingAdapter } from '../../contract/run/pipeline.ts';
import { expandHome } from '../../files/home.ts';
import { escapeControls, quoteForShell, quoteInvalidValue } from '../../values/plain-text.ts';
import { opensAllPorts } from '../../policy/sandbox-access.ts';
import { CommandError, usageError } from '../errors.ts';
import { printToStderr } from '../output.ts';
import { askYesOrNo } from '../confirm.ts';
import { isInteractive, type DoOptions } from './options.ts';
import { Saved, type SavedValues } from './saved.ts';
import type { Task } from './task-pipeline.ts';

/** The options that git's configuration can hold, as `mandate.NAME`. */
const SETTINGS = {
  setup: 'text',
  check: 'list',
  checkTimeout: 'text',
  agent: 'text',
  model: 'text',
  program: 'text',
  remote: 'text',
  base: 'text',
  approver: 'list',
  trust: 'list',
  signoff: 'flag',
  hooks: 'flag',
  budget: 'text',
  plan: 'flag',
  allowHost: 'list',
  copy: 'list',
  env: 'list',
} as const satisfies Partial<Record<keyof DoOptions, string>>;
type Name = keyof typeof SETTINGS;
const NAMES = Object.keys(SETTINGS) as Name[];
// They would not fit another client.
const OF_THE_AGENT: readonly Name[] = ['model', 'program'];

/** Returns whether the command line has an option. */
export type IsGiven = (name: string) => boolean;

interface Applied {
  readonly options: DoOptions;
  /** Writes the options of `--save`, once the task has proved valid. */
  readonly save: (task: Task) => Promise<void>;
}

/** Completes the options of a command with the saved ones, or with commands that the user accepts. */
export async function applySettings(given: DoOptions, isGiven: IsGiven): Promise<Applied> {
  const saved = await Saved.open(process.cwd());
  if (saved === undefined) return { options: given, save: () => Promise.resolve() };
  const isOtherAgent = isGiven('agent') && given.agent !== saved.values['agent']?.at(-1);
  const isWanted = (name: Name): boolean =>
    given.saved && !isGiven(name) && !(isOtherAgent && OF_THE_AGENT.includes(name));
  const taken = selectValues(NAMES.filter(isWanted), (name) => {
    const values = (saved.values[name.toLowerCase()] ?? []).filter((value) => isSavable(name, value));
    return SETTINGS[name] === 'list' ? values : values.slice(-1);
  });
  await requireConfirmed(taken, saved, given);
  if (Object.keys(taken).length > 0) printToStderr(`Saved options: ${formatOptions(taken)}`);
  const completed = { ...given, ...toOptions(taken, saved.root) };
  const options = { ...completed, ...(await askAboutCommands(completed, saved)) };

  async function save(task: Task): Promise<void> {
    if (saved === undefined || given.save !== true) return;
    // A model belongs to the client that was chosen.
    const chosen = { ...options, agent: task.agent.adapter, copy: task.copies };
    const names = NAMES.filter((name) => isGiven(name) || (name === 'agent' && isGiven('model')));
    const all = selectValues(names, (name) =>
      [chosen[name] ?? []].flat().map((value) => toSavedValue(name, String(value))),
    );
    const kept = selectValues(names, (name) => all[name]?.filter((value) => isSavable(name, value)) ?? []);
    const replaced = NAMES.filter((name) => !isWanted(name) && (isGiven(name) || name.toLowerCase() in saved.values));
    await saved.write({ ...Object.fromEntries(replaced.map((name) => [name, []])), ...kept });
    const leftOut = [
      !given.sandbox && '--no-sandbox',
      given.branch !== undefined && '--branch',
      ...names.flatMap((name) =>
        (all[name] ?? [])
          .filter((value) => !isSavable(name, value))
          .map((value) => formatOption(name, value.replace(/=.*/s, '=...'))),
      ),
    ].filter(Boolean);
    const never = leftOut.length === 0 ? '' : `\nNever saved: ${leftOut.join(' ')}`;
    printToStderr(`Saved for this repository: ${formatOptions(kept) || 'no options'}${never}`);
  }
  return { options, save };
}

function selectValues(names: readonly Name[], read: (name: Name) => readonly string[]): SavedValues {
  return Object.fromEntries(names.map((name) => [name, read(name)] as const).filter(([, values]) => values.length > 0));
}

/** Neither what lifts the sandbox nor the value of a variable is saved. */
function isSavable(name: Name, value: string): boolean {
  return name === 'allowHost' ? !opensAllPorts(value) : name !== 'env' || !value.includes('=');
}

function toSavedValue(name: Name, value: string): string {
  return name === 'program' ? path.resolve(expandHome(value)) : value;
}

async function requireConfirmed(taken: SavedValues, saved: Saved, given: DoOptions): Promise<void> {
  const foreign = selectValues(NAMES, (name) =>
    taken[name]?.every((value) => saved.isConfirmed(name, value)) === false ? taken[name] : [],
  );
  const [first] = Object.keys(foreign);
  if (first === undefined) return;
  const message = `Git's configuration has options that --save did not write: ${formatOptions(foreign)}`;
  if (isInteractive(given)) {
    printToStderr(message);
    if (await ask('Use them from now on? [y/N] ', false)) return saved.confirm(foreign);
  }
  throw new CommandError('UnconfirmedSettings', message, {
    hint: `If they are yours, pass them again with --save. Otherwise add --no-saved, or remove each: git config --unset-all mandate.${first}`,
  });
}

function toOptions(taken: SavedValues, root: string): Partial<DoOptions> {
  const entries = NAMES.flatMap((name) => {
    const values = taken[name]?.map((value) =>
      name === 'copy' && !value.startsWith('~') ? path.resolve(root, value) : value,
    );
    if (values === undefined) return [];
    const [value = ''] = values;
    if (name === 'agent' && !CodingAdapter.safeParse(value).success)
      throw refuseValue(name, value, CodingAdapter.options);
    return [[name, SETTINGS[name] === 'list' ? values : SETTINGS[name] === 'text' ? value : parseFlag(name, value)]];
  });
  return Object.fromEntries(entries) as Partial<DoOptions>;
}

function parseFlag(name: Name, value: string): boolean {
  if (/^(?:true|yes|on|1)$/i.test(value)) return true;
  if (/^(?:false|no|off|0|)$/i.test(value)) return false;
  throw refuseValue(name, value, ['true', 'false']);
}

function refuseValue(name: Name, value: string, allowed: readonly string[]): CommandError {
  return usageError(
    `The setting mandate.${name} is ${quoteInvalidValue(value)}, but must be one of: ${allowed.join(', ')}.`,
    {
      field: name,
      hint: `Remove it: git config --unset-all mandate.${name}`,
    },
  );
}

/** Proposes a set-up and a check for a task that has neither, once for each repository. */
async function askAboutCommands(options: DoOptions, saved: Saved): Promise<Partial<DoOptions>> {
  const hasCommands = options.setup !== undefined || options.check.length > 0;
  if (hasCommands || !options.saved || !isInteractive(options) || saved.hasDeclined) return {};
  const commands = proposeCommands(saved.root);
  if (commands === undefined) return {};
  const values = { ...(commands.setup !== undefined && { setup: [commands.setup] }), check: commands.check };
  printToStderr(`This repository has no saved checks. Its files suggest: ${formatOptions(values)}`);
  if (await ask('Use and save them? [Y/n] ', true)) {
    await saved.write(values);
    return commands;
  }
  await saved.decline();
  return {};
}

function formatOptions(values: SavedValues): string {
  return NAMES.flatMap((name) => (values[name] ?? []).map((value) => formatOption(name, value))).join(' ');
}

function formatOption(name: Name, value: string): string {
  const option = name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  if (SETTINGS[name] === 'flag') return parseFlag(name, value) ? `--${option}` : `--no-${option}`;
  return `--${option} ${escapeControls(quoteForShell(value))}`;
}

/** Throws if the user ends the input, as with Ctrl-C. */
async function ask(prompt: string, byDefault: boolean): Promise<boolean> {
  const answer = await askYesOrNo(prompt, byDefault);
  if (answer === undefined) throw usageError('Nothing was started, because the prompt was not answered.');
  return answer;
}
