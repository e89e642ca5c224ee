import path from 'node:path';
import { parse, stringify } from 'yaml';
import { readOptionalText } from '../files/read-file.ts';
import { listTokenFiles, SETTINGS_FILES } from './sandbox-tokens.ts';
import { mayBeSecret, removeSecrets, type ToolSetting } from './tool-settings.ts';

const YAML_FILE = /(?:\.ya?ml|\.condarc|\.gemrc|\.bundle\/config)$/;
const SECTION = /^\s*\[+([^\]]+)\]+\s*(?:#.*)?$/;
// Yarn 1 has a space in place of the equals sign, and pip accepts a colon.
const ENTRY = /^(\s*["']?([\w@-][\w@.:-]*?)["']?(?:\[\])?(?:\s*=\s*|:?\s+))(\S.*?)(?:\s+[#;].*)?\s*$/;

/** Returns what the sandbox has in place of the settings files with tokens, by their paths in the home folder. */
export function readFilesWithoutTokens(home: string): Map<string, Buffer> {
  const names = listTokenFiles(home).filter((name) => SETTINGS_FILES.includes(name));
  const texts = names.map((name) => [name, removeTokens(name, readSettingsFile(home, name))] as const);
  return new Map(texts.filter(([, text]) => text !== '').map(([name, text]) => [name, Buffer.from(text)]));
}

/** Returns the settings in the files of package managers that have a line of their own. */
export function listFileSettings(home: string): ToolSetting[] {
  return SETTINGS_FILES.flatMap((name) => readSettingsFile(home, name).split(/\r?\n/)).flatMap((line) => {
    const [, , name, value] = ENTRY.exec(line) ?? [];
    return name === undefined || value === undefined ? [] : [[name, value] as const];
  });
}

function readSettingsFile(home: string, name: string): string {
  return readOptionalText(path.join(home, name)).replace(/^\uFEFF/, '');
}

/** Keeps only what it has understood, so a secret in an unknown form is left out too. */
function removeTokens(name: string, text: string): string {
  if (YAML_FILE.test(name)) return filterYaml(text);
  if (name.endsWith('settings.xml')) return keepMirrors(text);
  if (/nuget|hex/i.test(name)) return '';
  // A project's own properties may have any name.
  return filterLines(name.endsWith('.properties') ? (text.match(/^org\.gradle\..*/gm) ?? []).join('\n') : text);
}

function filterLines(text: string): string {
  // A line within a long text would look like a setting.
  if (/"""|'''/.test(text)) return '';
  const kept: string[] = [];
  let isPrivate = false;
  for (const line of text.split(/\r?\n/)) {
    const section = SECTION.exec(line)?.[1];
    if (section !== undefined) isPrivate = section === 'env' || mayBeSecret(section);
    if (isPrivate) continue;
    const [, start = '', name = '', given] = ENTRY.exec(line) ?? [];
    const value = given === undefined || !isComplete(given) ? undefined : removeSecrets([name, given]);
    if (section !== undefined) kept.push(`${line.replace(/\s*#.*/, '')}\n`);
    else if (value !== undefined) kept.push(`${start}${value}\n`);
  }
  return kept.join('');
}

function isComplete(value: string): boolean {
  return value.split(/[[{]/).length === value.split(/[\]}]/).length && !value.endsWith('\\');
}

function filterYaml(text: string): string {
  try {
    const kept = filterValue('', parse(text, { logLevel: 'silent' }));
    return typeof kept === 'object' ? stringify(kept) : '';
  } catch {
    return '';
  }
}

function filterValue(name: string, value: unknown): unknown {
  if (mayBeSecret(name) || /:\S*@/.test(name) || value === null) return undefined;
  if (typeof value === 'string') return removeSecrets([name, value]);
  if (Array.isArray(value)) return value.map((each) => filterValue(name, each)).filter((each) => each !== undefined);
  if (typeof value !== 'object') return value;
  const entries = Object.entries(value)
    .map(([key, each]) => [key, filterValue(key, each)])
    .filter(([, each]) => each !== undefined);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

/** Maven's profiles and servers may have a secret under any name. */
function keepMirrors(text: string): string {
  const mirrors = text.replaceAll(/<!--.*?-->/gs, '').match(/<mirror>.*?<\/mirror>/gs) ?? [];
  const copy = (mirror: string, name: string): string => {
    const value = new RegExp(`<${name}>([^<]*)<`).exec(mirror)?.[1] ?? '';
    return `<${name}>${name === 'url' ? (removeSecrets([name, value]) ?? '') : value}</${name}>`;
  };
  const kept = mirrors.map(
    (each) => `<mirror>${['id', 'mirrorOf', 'url'].map((name) => copy(each, name)).join('')}</mirror>`,
  );
  return kept.length === 0 ? '' : `<settings><mirrors>${kept.join('')}</mirrors></settings>`;
}
