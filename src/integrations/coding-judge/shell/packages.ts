import { toGlobRegExpSource } from '../../../values/glob.ts';
import { quoteForShell } from '../../../values/plain-text.ts';
import {
  countArgumentsBeforeOperands,
  getOptionValue,
  getProgramName,
  listOperands,
  listOptionValues,
  splitLeadingAssignments,
} from '../../../judge/shell/arguments.ts';
import type { NestedCommand } from './carriers.ts';
import type { Files } from './files.ts';
import type { Scope } from './scope.ts';
import { listEnclosingPackages, selectWorkspaces, type Package } from './workspaces.ts';

const OPTIONS_WITH_VALUE =
  '-C --prefix --dir --cwd --filter --filter-prod -F --workspace --registry --loglevel --userconfig --cache --reporter --workspace-concurrency --env-file --include --exclude --from -j --jobs --scope --concurrency';
const SHARED_COMMANDS =
  /^(?:install|i|add|remove|rm|update|upgrade|publish|pack|link|unlink|list|why|outdated|audit|config|info|login|logout|version|init|create|patch|help)$/;
// A manager's own command wins over a script of the same name.
const OWN_COMMANDS: Readonly<Record<string, RegExp>> = {
  npm: /^(?!(?:test|start|stop|restart)$)/,
  pnpm: /^(?:up|un|uninstall|ls|unpublish|deprecate|view|whoami|owner|team|access|token|dist-tag|import|rebuild|dedupe|prune|fetch|store|cache|licenses|doctor|env|setup|self-update|root|bin|deploy|set)$/,
  yarn: /^(?:up|npm|set|cache|check|global|bin|import|licenses|node|owner|team|tag|plugin|policies|dedupe|rebuild|stage|constraints|search|workspaces)$/,
  bun: /^(?:test|build|pm|repl)$/,
};
// No package installs these programs, so after a manager's name they are scripts.
const SYSTEM_PROGRAMS = /^(?:format|shutdown|reboot|halt|poweroff|init|kill|mailx?|sendmail|shred|ssh|fdisk|parted)$/;

/** Returns the commands that a package manager runs: programs of packages, or scripts of `package.json`. */
export function findPackageCommands(words: readonly string[], scope: Scope, files: Files): readonly NestedCommand[] {
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  if (/^(?:npx|pnpx|bunx|uvx|corepack)$/.test(name)) return readRunnerCommand(args);
  if (/^(?:npm|pnpm|yarn|bun)$/.test(name)) return readManagerCall(name, args, scope, files);
  if (/^(?:run-s|run-p|npm-run-all)$/.test(name)) {
    const [nearest] = listEnclosingPackages(scope.folder, files);
    const pattern = new RegExp(`^(?:${listOperands(args).map(toGlobRegExpSource).join('|')})$`);
    const scripts = Object.keys(nearest?.scripts ?? {}).filter((script) => pattern.test(script));
    return nearest === undefined ? [] : scripts.flatMap((script) => readScripts(nearest, script, []));
  }
  if (name === 'turbo' || (name === 'lerna' && args[0] === 'run')) {
    const workspaces = selectWorkspaces(scope.folder, listOptionValues(args, '--filter', '-F', '--scope'), files);
    const scripts = listOperands(args, OPTIONS_WITH_VALUE);
    return workspaces.flatMap((each) => scripts.flatMap((script) => readScripts(each, script, [])));
  }
  if (/^(?:uv|poetry|pipenv|pdm|rye|hatch|pipx|conda|micromamba|mamba|bundle|composer|asdf|rbenv)$/.test(name)) {
    const at = args.findIndex((arg) => /^(?:run|exec)$/.test(arg));
    return at < 0 || at > 2 ? [] : readRunnerCommand(args.slice(at + 1));
  }
  if (!/^(?:python[\d.]*|py|php|ruby)$/.test(name)) return [];
  // `python -m twine upload` and `python backend/manage.py flush`
  const rest = args.slice(countArgumentsBeforeOperands(args, '-W -X -d'));
  const isProgram = args[args.length - rest.length - 1] === '-m' || FRAMEWORK_PROGRAM.test(rest[0] ?? '');
  return isProgram && rest.length > 0 ? [{ words: rest }] : [];
}

const FRAMEWORK_PROGRAM = /(?:^|[/\\])(?:manage\.py|artisan|console|rails|rake)$/;

function readManagerCall(name: string, args: readonly string[], scope: Scope, files: Files): readonly NestedCommand[] {
  const { options, command, rest, isRun } = parseManagerCall(name, args);
  const folder = scope.resolvePath(getOptionValue(options, '-C', '--prefix', '--dir', '--cwd') ?? '.');
  const packages = selectPackages(name, options, folder, files);
  if (!isRun && /^(?:exec|x|dlx)$/.test(command)) {
    const folders = packages.length === 0 || options.length === 0 ? [folder] : packages.map((each) => each.folder);
    return folders.flatMap((each) => readRunnerCommand(rest).map((found) => ({ ...found, folder: each })));
  }
  const script = !isRun && /^(?:t|tst)$/.test(command) ? 'test' : command;
  if (script === '') return [];
  if (!isRun && (SHARED_COMMANDS.test(script) || OWN_COMMANDS[name]?.test(script) === true))
    return args[0] === 'workspace' ? [{ words: [name, command, ...rest] }] : [];
  const extra = rest.filter((arg) => arg !== '--');
  const scripts = packages.flatMap((each) => readScripts(each, script, extra));
  // Without such a script, other managers than npm run a package's program of this name.
  const isProgram = name !== 'npm' && !(name === 'pnpm' && isRun) && !SYSTEM_PROGRAMS.test(script);
  return scripts.length === 0 && isProgram ? [{ words: [script, ...rest], folder }] : scripts;
}

interface ManagerCall {
  /** The manager's own options. Yarn's commands for workspaces appear as the options of pnpm. */
  readonly options: readonly string[];
  readonly command: string;
  readonly rest: readonly string[];
  readonly isRun: boolean;
}

function parseManagerCall(name: string, args: readonly string[]): ManagerCall {
  const valued = name === 'npm' ? `${OPTIONS_WITH_VALUE} -w` : OPTIONS_WITH_VALUE;
  const options: string[] = [];
  let rest = args;
  let isRun = false;
  for (;;) {
    const at = countArgumentsBeforeOperands(rest, valued);
    options.push(...rest.slice(0, at));
    const command = rest[at] ?? '';
    rest = rest.slice(at + 1);
    if (!isRun && /^(?:run|run-script)$/.test(command)) isRun = true;
    else if (!isRun && /^(?:workspaces|foreach|recursive)$/.test(command)) options.push('-r');
    else if (!isRun && command === 'workspace') {
      options.push('--filter', rest[0] ?? '');
      rest = rest.slice(1);
    } else if (name !== 'npm' || /^(?:exec|x)$/.test(command)) return { options, command, rest, isRun };
    else {
      // npm takes its own options from everywhere before `--`.
      const own = rest.includes('--') ? rest.slice(0, rest.indexOf('--')) : rest;
      const passed = [...listOperands(own, valued), ...rest.slice(own.length)];
      return { options: [...options, ...own], command, rest: passed, isRun };
    }
  }
}

function selectPackages(name: string, options: readonly string[], folder: string, files: Files): readonly Package[] {
  const names = ['--filter', '--filter-prod', '-F', '--workspace', '--include', ...(name === 'npm' ? ['-w'] : [])];
  const filters = listOptionValues(options, ...names);
  const enclosing = listEnclosingPackages(folder, files);
  const root = enclosing.filter(({ workspaces }) => workspaces.length > 0).slice(0, 1);
  if (filters.length > 0 || options.some((option) => /^(?:-r|--recursive|-ws|--ws|--workspaces)$/.test(option)))
    return [...(options.includes('--include-workspace-root') ? root : []), ...selectWorkspaces(folder, filters, files)];
  return options.some((option) => /^(?:-w|--workspace-root)$/.test(option)) ? root : enclosing.slice(0, 1);
}

function readRunnerCommand(args: readonly string[]): readonly NestedCommand[] {
  const valued = '-p --package -c --call --from --spec --with --python -n --name -w --workspace --project --env-file';
  const at = countArgumentsBeforeOperands(args, valued);
  const script = getOptionValue(args.slice(0, at), '-c', '--call');
  if (script !== undefined) return [{ script }];
  const { variables, rest } = splitLeadingAssignments(args.slice(at));
  return rest.length === 0 ? [] : [{ words: rest, variables }];
}

function readScripts({ folder, scripts }: Package, name: string, args: readonly string[]): readonly NestedCommand[] {
  if (typeof scripts[name] !== 'string') return [];
  return [`pre${name}`, name, `post${name}`].flatMap((each) => {
    const text = scripts[each];
    if (typeof text !== 'string') return [];
    const script = each === name ? [text, ...args.map(quoteForShell)].join(' ') : text;
    return [{ script, folder, source: { file: `${folder}/package.json`, name: each } }];
  });
}
