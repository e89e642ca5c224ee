// A configuration names the approvers, and so do its pipelines, which apply without a restart. Its modules run with
// Mandate's credentials. A hook can't load the schemas, and must also protect a project whose server isn't running.
import { posix } from 'node:path';
import { PROJECT_CONFIG, SERVER_FILE_NAME, TRUSTED_PROJECTS_FOLDER } from '../../../files/configuration.ts';
import { HOOK_FOLDER, SETTINGS_FILE } from '../../../files/hook/folder.ts';
import { loadYaml } from '../../../files/load-yaml.cjs';
import { cacheByObject } from '../../../judge/cache-by-object.ts';
import type { Context } from '../../../judge/context.ts';
import { tryParseJson } from '../../../values/json.ts';
import { isRecord } from '../../../values/own-value.ts';
import { listDataFolders } from '../hook/moves.ts';
import { resolvePath, Scope } from '../shell/scope.ts';
import { classifyPath, isBelow } from './place.ts';

/** A configuration file, or a file that one has Mandate load. */
export interface ConfiguredFile {
  readonly path: string;
  readonly what: string;
}

export const SECTIONS: ReadonlySet<string> = new Set(
  [
    ['approvals', 'operators', 'auditors', 'page', 'rules', 'trust', 'enforcement', 'hardening'],
    ['pipelines', 'events', 'workflows', 'kinds', 'mcp', 'model', 'models'],
    ['routes', 'alerts', 'retention', 'lockSeconds', 'heartbeatSeconds'],
  ].flat(),
);

const CONFIGURATION = "Mandate's configuration";
const PIPELINE = 'a pipeline that names its approvers';
const MODULE = 'a module that Mandate runs';
const RULES = 'the rules for agents';

/** The settings that name a file. `*` stands for each entry of a list or a map. */
const FILE_SETTINGS: Readonly<Record<string, string>> = {
  'pipelines.*.file': PIPELINE,
  'events.github.*.run': PIPELINE,
  'rules.file': RULES,
  'kinds.*.module': MODULE,
  'enforcement.handlers.*.module': MODULE,
  'model.module': MODULE,
  'models.*.module': MODULE,
};

/** Returns what a file is to Mandate, if it's part of a configuration. */
export function describeConfiguredFile(path: string, context: Context): string | undefined {
  // Some file systems ignore case.
  const forms = addRealPath(path, context).map((each) => each.toLowerCase());
  return listConfiguredFiles([path], context).find((file) => forms.includes(file.path.toLowerCase()))?.what;
}

/**
 * Returns the files of the configurations that this user runs, and of those above the session or one of the paths. It
 * may leave out files that none of the paths can reach.
 */
export function listConfiguredFiles(paths: readonly string[], context: Context): readonly ConfiguredFile[] {
  const forms = paths.flatMap((path) => addRealPath(path, context));
  const inUse = listFilesInUse(context);
  const top = resolvePath(context.project, PROJECT_CONFIG, context.platform);
  const certain = [top, ...inUse.flatMap(({ path, what }) => (what === CONFIGURATION ? [path] : []))];
  const starts = [top, `${context.folder ?? context.project}/${PROJECT_CONFIG}`, ...forms];
  const above = [...new Set(starts)].flatMap((path) => findAbove(path, context));

  const files = [...new Set([...certain, ...above])].flatMap((path): ConfiguredFile[] => {
    const text = context.readFile?.(path) ?? '';
    const written =
      text !== '' && forms.some((each) => mayReach(each, text, context)) ? parseSections(text, context) : {};
    const names = Object.keys(written);
    // Payment APIs have a schema of the same name.
    if (!certain.includes(path) && names.length > 0 && !names.some((name) => SECTIONS.has(name))) return [];
    return [{ path, what: CONFIGURATION }, ...listNamedFiles(written, posix.dirname(path), context)];
  });
  return [...inUse, ...files].flatMap(({ path, what }) =>
    addRealPath(path, context).map((each) => ({ path: each, what })),
  );
}

/** Returns the files that the data folder records: those of trusted projects, and of its own server. */
const listFilesInUse = cacheByObject((context: Context): readonly ConfiguredFile[] => {
  const { readFile, listEntries, platform } = context;
  const readPaths = (file: string, field: string): string[] =>
    select(tryParseJson(readFile?.(file) ?? ''), [field]).map((path) => resolvePath('/', path, platform));

  return listDataFolders(context).flatMap((data) => {
    const marks = `${data}/${TRUSTED_PROJECTS_FOLDER}`;
    const projects = (listEntries?.(marks) ?? []).flatMap((mark) => readPaths(`${marks}/${mark}`, 'folder'));
    const [server, settings] = [`${data}/${SERVER_FILE_NAME}`, `${data}/${HOOK_FOLDER}/${SETTINGS_FILE}`];
    const configurations = [
      ...[data, ...projects].map((folder) => `${folder}/${PROJECT_CONFIG}`),
      ...[server, settings].flatMap((file) => readPaths(file, 'configFile')),
    ];
    return [
      ...configurations.map((path) => ({ path, what: CONFIGURATION })),
      ...readPaths(settings, 'rulesFile').map((path) => ({ path, what: RULES })),
      { path: server, what: "Mandate's own data" },
    ];
  });
});

/** Keeps the parser from loading for an ordinary source file. A listed pipeline may be a link to any YAML file. */
function mayReach(path: string, configuration: string, { exists }: Context): boolean {
  const isNamed = configuration.toLowerCase().includes(posix.basename(path).toLowerCase());
  return isNamed || /[*?[]|\.(?:ya?ml|json)$/i.test(path) || exists?.(`${path}/`) === true;
}

/** Leaves out projects in a temporary folder, such as one that a test creates. */
function findAbove(path: string, context: Context): readonly string[] {
  const folder = posix.dirname(path);
  if (folder === path) return [];
  const file = posix.join(folder, PROJECT_CONFIG);
  const isScratch = (): boolean =>
    !isBelow(context.project, folder) &&
    classifyPath(folder, new Scope(context.project, context.home, context.platform), context) === 'spare';
  const isFound = context.exists?.(file) !== false && !isScratch();
  return [...(isFound ? [file] : []), ...findAbove(folder, context)];
}

const getParsed = cacheByObject<Context, Map<string, Readonly<Record<string, unknown>>>>(() => new Map());

/** Returns as much of an invalid file as can be read, because a server may still run with its last version. */
function parseSections(text: string, context: Context): Readonly<Record<string, unknown>> {
  const parsed = getParsed(context);
  const sections = parsed.get(text) ?? tryParseYaml(text);
  parsed.set(text, sections);
  return sections;
}

function tryParseYaml(text: string): Readonly<Record<string, unknown>> {
  try {
    const options = { merge: true, uniqueKeys: false, logLevel: 'silent' } as const;
    const value: unknown = loadYaml().parseDocument(text, options).toJS();
    return isRecord(value) ? value : {};
  } catch {
    // An alias has no anchor, or expands too often.
    return {};
  }
}

function listNamedFiles(written: unknown, folder: string, { home, platform }: Context): readonly ConfiguredFile[] {
  const expandHome = (file: string): string => file.replace(/^~(?=[/\\])/, () => home);
  return Object.entries(FILE_SETTINGS).flatMap(([setting, what]) =>
    select(written, setting.split('.')).map((file) => ({
      path: resolvePath(folder, expandHome(file), platform),
      what,
    })),
  );
}

function select(value: unknown, [name, ...rest]: readonly string[]): string[] {
  if (name === undefined) return typeof value === 'string' ? [value] : [];
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, each]) => (name === '*' || name === key ? select(each, rest) : []));
}

function addRealPath(path: string, { resolveLinks }: Context): readonly string[] {
  return [...new Set([path, resolveLinks?.(path) ?? path])];
}
