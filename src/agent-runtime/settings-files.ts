import path from 'node:path';
import { getStaticTOMLValue, parseTOML } from 'toml-eslint-parser';
import { parse, stringify } from 'yaml';
import { z } from 'zod';
import { readOptionalText } from '../files/read-file.ts';
import { MAVEN_SETTINGS } from './sandbox-proxy.ts';
import { listTokenFiles, SETTINGS_FILES } from './sandbox-tokens.ts';
import { adaptSetting, listRegistryUrls, mayBeSecret, removeSecrets, type ToolSetting } from './tool-settings.ts';

type Adapt = (setting: ToolSetting) => string | undefined;

const YAML_FILE = /(?:\.ya?ml|\.condarc|\.gemrc|\.bundle\/config)$/;
const TOML_FILE = /(?:\.toml|\.cargo\/config)$/;
const SECTION = /^\s*\[([\w:.-]+)\]\s*$/;
// Yarn 1 has a space in place of the equals sign, and pip accepts a colon.
const ENTRY = /^(\s*["']?([\w@-][\w@.:-]*?)["']?(?:\[\])?(?:\s*=\s*|:?\s+))(\S.*?)(?:\s+[#;].*)?\s*$/;
// A default registry without a login is kept as it is, even if its path looks like a token.
const NPM_REGISTRY = /^\s*registry\s*=\s*"?https?:\/\/[^\s"@?]+"?\s*$/;

const Optional = z.string().optional().catch(undefined);
/** Where uv, Bun and Cargo name their default registries. */
const TomlRegistries = z
  .object({
    'index-url': Optional,
    index: z.array(z.object({ url: Optional })),
    install: z.object({
      registry: z.union([z.string(), z.object({ url: z.string() }).transform(({ url }) => url)]).optional(),
    }),
    source: z.record(z.string(), z.object({ 'replace-with': Optional, registry: Optional })),
    registries: z.record(z.string(), z.object({ index: Optional })),
  })
  .partial()
  .catch({});

/** Returns what the sandbox has in place of the settings files with tokens, by their paths in the home folder. */
export function readFilesWithoutTokens(home: string): Map<string, Buffer> {
  const names = listTokenFiles(home).filter((name) => SETTINGS_FILES.includes(name));
  const texts = names.map((name) => [name, removeTokens(name, readOptionalText(path.join(home, name)))] as const);
  return new Map(texts.filter(([, text]) => text !== '').map(([name, text]) => [name, Buffer.from(text)]));
}

/** Returns the addresses of the default registries in the files of package managers. */
export function listFileRegistries(home: string): string[] {
  return SETTINGS_FILES.flatMap((name) => {
    const text = readOptionalText(path.join(home, name));
    if (text === '') return [];
    if (name === MAVEN_SETTINGS) return listMirrors(text).map(({ url }) => url);
    if (TOML_FILE.test(name)) return listTomlRegistries(text);
    const entries = text.split(/\r?\n/).map((line) => ENTRY.exec(line) ?? []);
    return listRegistryUrls(entries.map(([, , key = '', value = '']) => [key, value]));
  });
}

function listTomlRegistries(text: string): string[] {
  const { 'index-url': ofUv, index = [], install, source = {}, registries = {} } = TomlRegistries.parse(readToml(text));
  const mirror = source['crates-io']?.['replace-with'] ?? '';
  // Cargo's other form is a git repository, whose host may take pushes too.
  const [, ofCargo] = /^sparse\+(.+)/.exec(source[mirror]?.registry ?? registries[mirror]?.index ?? '') ?? [];
  return [ofUv, ...index.map(({ url }) => url), install?.registry, ofCargo].filter((url) => url !== undefined);
}

/** Keeps only what it has understood, so a secret in an unknown form is left out too. */
function removeTokens(name: string, text: string): string {
  if (YAML_FILE.test(name)) return filterYaml(text);
  if (TOML_FILE.test(name)) return filterToml(text);
  if (name === MAVEN_SETTINGS) return keepMirrors(text);
  if (/nuget|hex/i.test(name)) return '';
  // A project's own properties may have any name.
  return filterLines(name.endsWith('.properties') ? (text.match(/^org\.gradle\..*/gm) ?? []).join('\n') : text);
}

function filterLines(text: string): string {
  const kept = text.split(/\r?\n/).flatMap((line) => {
    if (SECTION.test(line) || NPM_REGISTRY.test(line)) return [line];
    const [, start = '', name = '', given] = ENTRY.exec(line) ?? [];
    const value = given === undefined || given.endsWith('\\') ? undefined : adaptSetting([name, given]);
    return value === undefined ? [] : [start + value];
  });
  return kept.map((line) => `${line}\n`).join('');
}

function filterYaml(text: string): string {
  try {
    const kept = filterValue('', parse(text, { logLevel: 'silent' }), adaptSetting);
    return typeof kept === 'object' ? stringify(kept) : '';
  } catch {
    return '';
  }
}

/** Paths stay, because a table such as a local source is invalid without its own. */
function filterToml(text: string): string {
  return listTomlEntries(filterValue('', readToml(text), removeSecrets) ?? {})
    .map((entry) => `${entry}\n`)
    .join('');
}

function readToml(text: string): unknown {
  try {
    return getStaticTOMLValue(parseTOML(text));
  } catch {
    return {};
  }
}

function listTomlEntries(table: object): string[] {
  return Object.entries(table).map(([name, value]) => `${JSON.stringify(name)} = ${formatToml(value)}`);
}

function formatToml(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(formatToml).join(', ')}]`;
  return typeof value === 'object' && value !== null
    ? `{ ${listTomlEntries(value).join(', ')} }`
    : JSON.stringify(value);
}

function filterValue(name: string, value: unknown, adapt: Adapt): unknown {
  // A name can be an address with a login, and `env` has variables of any name.
  const withScheme = name.replace(/^\/\//, 'https://');
  const isPlainName = !mayBeSecret(name) && removeSecrets(['', withScheme]) === withScheme;
  if (!isPlainName || name === 'env' || value === null) return undefined;
  if (typeof value === 'string') return adapt([name, value]);
  if (value instanceof Date) return value.toISOString();
  if (Array.isArray(value)) {
    const items = value.map((each) => filterValue(name, each, adapt));
    // The rest of a command line could mean something else.
    return items.includes(undefined) ? undefined : items;
  }
  if (typeof value !== 'object') return value;
  const entries = Object.entries(value)
    .map(([key, each]) => [key, filterValue(key, each, adapt)])
    .filter(([, each]) => each !== undefined);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

/** Maven's profiles and servers may have a secret under any name. */
function keepMirrors(text: string): string {
  const kept = listMirrors(text).map(
    ({ id, mirrorOf, url }) => `<mirror><id>${id}</id><mirrorOf>${mirrorOf}</mirrorOf><url>${url}</url></mirror>`,
  );
  return kept.length === 0 ? '' : `<settings><mirrors>${kept.join('')}</mirrors></settings>`;
}

function listMirrors(text: string): Readonly<Record<'id' | 'mirrorOf' | 'url', string>>[] {
  const mirrors = text.replaceAll(/<!--.*?-->/gs, '').match(/<mirror>.*?<\/mirror>/gs) ?? [];
  return mirrors.flatMap((mirror) => {
    const read = (name: string): string => new RegExp(`<${name}>([^<]*)<`).exec(mirror)?.[1]?.trim() ?? '';
    const url = removeSecrets(['url', read('url')]);
    return !url || read('blocked') === 'true' ? [] : [{ id: read('id'), mirrorOf: read('mirrorOf'), url }];
  });
}
