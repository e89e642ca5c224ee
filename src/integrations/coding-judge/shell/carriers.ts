import { posix } from 'node:path';
import { hasDrive } from '../windows/paths.ts';
import {
  hasOption,
  splitLeadingAssignments,
  listOperands,
  getOptionValue,
  getProgramName,
  countArgumentsBeforeOperands,
  splitAssignment,
} from '../../../judge/shell/arguments.ts';
import { listPathPatternsPrintedByFind } from './find.ts';
import { createPlaceholder } from '../../../judge/shell/marks.ts';
import type { RemotePlace, Scope } from './scope.ts';

/** A command that another program runs, from its arguments or its input: one of `words`, `script` and `code`. */
export interface NestedCommand {
  readonly words?: readonly string[];
  readonly script?: string;
  /** The file that `script` comes from, and its name in that file. */
  readonly source?: { readonly file: string; readonly name?: string };
  /** Code of another language, such as `python`. */
  readonly code?: { readonly language: string; readonly text: string };
  /** `$0`, `$1` … of the script. */
  readonly args?: readonly string[];
  readonly input?: string;
  readonly folder?: string;
  readonly place?: RemotePlace;
  readonly variables?: readonly (readonly [string, string])[];
  readonly stopsAtUnset?: boolean;
}

type NestedCommandReader = (args: readonly string[], input: string, scope: Scope) => readonly NestedCommand[];

/** Creates a function that skips options and some operands, and returns the command after them. */
function createCommandReader(
  optionsWithValue = '',
  operandsBeforeCommand = 0,
): (args: readonly string[]) => readonly NestedCommand[] {
  return (args) => {
    const rest = args.slice(countArgumentsBeforeOperands(args, optionsWithValue) + operandsBeforeCommand);
    const { variables, rest: words } = splitLeadingAssignments(rest[0] === '--' ? rest.slice(1) : rest);
    return words.length === 0 ? [] : [{ words, variables }];
  };
}

const readCommandAfterDashes = (args: readonly string[]): readonly NestedCommand[] => {
  const at = args.indexOf('--');
  return at < 0 || at === args.length - 1 ? [] : [{ words: args.slice(at + 1) }];
};

const readOperandsAsScripts: NestedCommandReader = (args) =>
  listOperands(args, '-n -c -k --names').map((script) => ({ script }));

const joinArgumentsToScript: NestedCommandReader = (args) => {
  const script = args.slice(countArgumentsBeforeOperands(args, '-n -q --interval')).join(' ');
  return script === '' ? [] : [{ script }];
};

const NESTED_COMMAND_READERS: Readonly<Record<string, NestedCommandReader | undefined>> = {
  sudo: createCommandReader('-u -g -h -p -C -r -t -T -U -D -R --user --group --host --prompt --chdir'),
  doas: createCommandReader('-u -C'),
  pkexec: createCommandReader('--user'),
  gosu: createCommandReader('', 1),
  'su-exec': createCommandReader('', 1),
  runuser: (args) =>
    hasOption(args.slice(0, 1), '-u', '--user')
      ? createCommandReader('-u --user')(args)
      : (readCommandOption(args) ?? []),
  su: (args) => readCommandOption(args) ?? [],
  env: (args) => {
    const options = args.slice(0, countArgumentsBeforeOperands(args, '-u -C -S --unset --chdir --split-string'));
    const text = getOptionValue(options, '-S', '--split-string');
    const folder = getOptionValue(options, '-C', '--chdir');
    const [found] = createCommandReader('-u -C --unset --chdir')(args);
    if (text !== undefined) return [{ script: text }];
    return found === undefined ? [] : [{ ...found, ...(folder === undefined ? {} : { folder }) }];
  },
  'cross-env': createCommandReader(),
  'cross-env-shell': (args) => [{ script: splitLeadingAssignments(args).rest.join(' ') }],
  timeout: createCommandReader('-s -k --signal --kill-after', 1),
  gtimeout: createCommandReader('-s -k', 1),
  nice: createCommandReader('-n --adjustment'),
  ionice: createCommandReader('-c -n -p'),
  taskset: createCommandReader('', 1),
  nohup: createCommandReader(),
  setsid: createCommandReader(),
  stdbuf: createCommandReader('-i -o -e'),
  time: createCommandReader('-f -o'),
  command: (args) => (hasOption(args, '-v', '-V') ? [] : createCommandReader()(args)),
  builtin: createCommandReader(),
  exec: createCommandReader('-a'),
  noglob: createCommandReader(),
  unbuffer: createCommandReader(),
  caffeinate: createCommandReader('-t -w'),
  strace: createCommandReader('-o -e -p -s'),
  chroot: createCommandReader('', 1),
  flock: (args) => {
    const [found] = createCommandReader('-w -E', 1)(args);
    const isScript = /^(?:-c|--command)$/.test(args[countArgumentsBeforeOperands(args, '-w -E') + 1] ?? '');
    return isScript ? (readCommandOption(args) ?? []) : found === undefined ? [] : [found];
  },
  busybox: createCommandReader(),
  dotenv: (args) => {
    const found = args.includes('--') ? readCommandAfterDashes(args) : createCommandReader('-e -c -v')(args);
    // The name of the file, such as `.env.test`, tells the mode of the application.
    const mode = getOptionValue(args.slice(0, countArgumentsBeforeOperands(args, '-e -c -v')), '-e', '-c') ?? '';
    return found.map((each) => ({ ...each, variables: [['ENV', mode], ...(each.variables ?? [])] }));
  },
  sail: (args) =>
    /^(?:artisan|art|php)$/.test(args[0] ?? '')
      ? [{ words: [args[0] === 'php' ? 'php' : 'artisan', ...args.slice(1)] }]
      : [],
  ddev: (args) => (args[0] === 'exec' ? [{ words: args.slice(1) }] : args[0] === 'artisan' ? [{ words: args }] : []),
  spring: createCommandReader(),
  symfony: (args) => (args[0] === 'console' ? [{ words: args }] : []),
  doppler: readCommandAfterDashes,
  op: readCommandAfterDashes,
  infisical: readCommandAfterDashes,
  'aws-vault': (args) => createCommandReader('-d --duration', 2)(args),
  direnv: (args) => (args[0] === 'exec' ? [{ words: args.slice(2) }] : []),
  mise: readCommandAfterDashes,
  lxc: readCommandAfterDashes,
  rtk: createCommandReader(),
  eval: (args) => [{ script: args.join(' ') }],
  watch: joinArgumentsToScript,
  trap: ([script]) => (script === undefined || script.startsWith('-') ? [] : [{ script }]),
  concurrently: readOperandsAsScripts,
  hyperfine: readOperandsAsScripts,
  nodemon: (args) => readScriptFromOption(args, '--exec', '-x'),
  entr: createCommandReader(),
  expect: (args) =>
    readScriptFromOption(args, '-c').map(({ script = '' }) => ({ script: script.replaceAll(/\bspawn\b/g, '') })),
  tmux: (args) => args.filter((arg) => /\s/.test(arg)).map((script) => ({ script })),
  screen: (args) => args.filter((arg) => /\s/.test(arg)).map((script) => ({ script })),
  script: (args) => readCommandOption(args) ?? [],
  at: (_args, input) => (input === '' ? [] : [{ script: input }]),
  batch: (_args, input) => (input === '' ? [] : [{ script: input }]),
  'nix-shell': (args) => readScriptFromOption(args, '--run', '--command'),
  nix: (args) => {
    const at = args.findIndex((arg) => /^(?:-c|--command)$/.test(arg));
    return at < 0 ? [] : [{ words: args.slice(at + 1) }];
  },
  // `make -f -` reads recipes from standard input.
  make: (args, input) =>
    getOptionValue(args, '-f') === '-'
      ? [
          {
            script: input
              .split('\n')
              .filter((line) => line.startsWith('\t'))
              .join('\n'),
          },
        ]
      : [],
  git: (args) => [
    ...args.flatMap((arg) => {
      const script = /^(?:alias\.[\w-]+=!|(?:core\.(?:pager|editor|sshcommand)|sequence\.editor)=)(.+)$/is.exec(
        arg,
      )?.[1];
      return script === undefined ? [] : [{ script }];
    }),
    ...readScriptFromOption(args, '-x', '--exec').filter(() => args.includes('rebase')),
    ...(args.includes('foreach')
      ? [
          {
            script: args
              .slice(args.indexOf('foreach') + 1)
              .join(' ')
              .replace(/^(?:-\S+ )+/, ''),
          },
        ]
      : []),
    ...(args[0] === 'bisect' && args[1] === 'run' ? [{ words: args.slice(2) }] : []),
  ],
  xargs: readCommandsRunByXargs,
  parallel: (args, input, scope) => {
    const at = args.indexOf(':::');
    return at < 0
      ? readCommandsRunByXargs(args, input, scope)
      : readCommandsRunByXargs(args.slice(0, at), args.slice(at + 1).join('\n'), scope);
  },
  find: readCommandsRunByFind,
  fd: (args) => {
    const at = args.findIndex((arg) => /^(?:-x|-X|--exec|--exec-batch)$/.test(arg));
    return at < 0 ? [] : [{ words: [...args.slice(at + 1).filter((arg) => arg !== '{}'), `./**/*${args[0] ?? ''}`] }];
  },
  wsl: (args) => createCommandReader('-d -u')(args),
};

function readCommandOption(args: readonly string[]): readonly NestedCommand[] | undefined {
  const script = getOptionValue(args, '-c', '--command');
  return script === undefined ? undefined : [{ script }];
}

function readScriptFromOption(args: readonly string[], ...names: readonly string[]): readonly NestedCommand[] {
  const script = getOptionValue(args, ...names);
  return script === undefined ? [] : [{ script }];
}

/** Returns the commands that a program such as `sudo` or `xargs` runs on the same machine. */
export function findWrappedCommands(words: readonly string[], input: string, scope: Scope): readonly NestedCommand[] {
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  return Object.hasOwn(NESTED_COMMAND_READERS, name) ? (NESTED_COMMAND_READERS[name]?.(args, input, scope) ?? []) : [];
}

// Further items of `xargs` are ignored, to limit the time.
const MAX_ITEMS = 100;

/** Returns the commands that `xargs` or `parallel` runs with the items of its input. */
function readCommandsRunByXargs(args: readonly string[], input: string, scope: Scope): readonly NestedCommand[] {
  const at = countArgumentsBeforeOperands(
    args,
    '-I -n -P -L -d -a -s -E -J -R -j --replace --max-args --max-procs --delimiter --arg-file --jobs',
  );
  const file = getOptionValue(args.slice(0, at), '-a', '--arg-file');
  const text = input === '' || file !== undefined ? createPlaceholder('output', file ?? 'xargs') : input;
  const isByLine = hasOption(args.slice(0, at), '-0', '--null', '-d', '-I', '--replace', '--delimiter');
  const items = text.split(isByLine ? /[\n\0]+/ : /\s+/).filter((item) => item !== '');
  const words = args.slice(at).length === 0 ? ['echo'] : args.slice(at);
  const replace = args.slice(0, at).some((arg) => /^-I|^-i$|^--replace/.test(arg))
    ? (getOptionValue(args.slice(0, at), '-I', '-J', '--replace') ?? '{}')
    : words.some((word) => word.includes('{}'))
      ? '{}'
      : undefined;
  if (replace === undefined || replace === '') return [{ words: [...words, ...items] }];
  const commands = items.slice(0, MAX_ITEMS).map((item) => ({
    words: words.map((word) => word.replaceAll(replace, () => item)),
    folder: scope.folder,
  }));
  const others = items.slice(MAX_ITEMS);
  const wordsForAll = words.flatMap((word) => (word === replace ? others : [word]));
  return others.length === 0 ? commands : [...commands, { words: wordsForAll, folder: scope.folder }];
}

function readCommandsRunByFind(args: readonly string[], _input: string, scope: Scope): readonly NestedCommand[] {
  const found = listPathPatternsPrintedByFind(args, scope);
  const carried: NestedCommand[] = [];
  for (const [index, arg] of args.entries()) {
    if (arg === '-delete') carried.push({ words: ['rm', '-r', ...found] });
    if (!/^-(?:exec|execdir|ok|okdir)$/.test(arg)) continue;
    const rest = args.slice(index + 1);
    const end = rest.findIndex((each) => /^(?:;|\\;|\+)$/.test(each));
    const words = end < 0 ? rest : rest.slice(0, end);
    if (words.length > 0)
      carried.push(...found.map((path) => ({ words: words.map((word) => word.replaceAll('{}', () => path)) })));
  }
  return carried;
}

const CONTAINER_OPTIONS =
  '-v --volume -e --env --env-file -w --workdir --name -p --publish --network --net -u --user --entrypoint --mount -l --label --platform --memory -m --cpus --add-host -h --hostname --restart --gpus --shm-size --ulimit --device --cap-add --cap-drop --security-opt --tmpfs --link --pull -f --file --project-directory --profile --index -c --context -n --namespace --cidfile --ip --dns --log-driver --log-opt --volumes-from --ipc --pid --userns';

/**
 * Returns the commands that run in a container or on another machine, for example those of `docker run`, `kubectl exec`
 * and `ssh`.
 */
export function findCarriedCommands(words: readonly string[], input: string, scope: Scope): readonly NestedCommand[] {
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  if (/^(?:docker|podman|nerdctl|docker-compose)$/.test(name)) return readContainerCommand(name, args, input, scope);
  if (/^(?:kubectl|oc)$/.test(name) && listOperands(args, CONTAINER_OPTIONS)[0] === 'exec') {
    const pod = listOperands(args, CONTAINER_OPTIONS)[1] ?? 'pod';
    const rest = args.includes('--')
      ? args.slice(args.indexOf('--') + 1)
      : listOperands(args, CONTAINER_OPTIONS).slice(2);
    return rest.length === 0 ? [] : [{ words: rest, input, place: { container: pod } }];
  }
  return readRemoteCommand(name, args, input);
}

function readContainerCommand(
  name: string,
  args: readonly string[],
  input: string,
  scope: Scope,
): readonly NestedCommand[] {
  let at = countArgumentsBeforeOperands(args, '-H --host --context -f --file -p --project-name --env-file --profile');
  if (args[at] === 'compose' || args[at] === 'container')
    at += 1 + countArgumentsBeforeOperands(args.slice(at + 1), CONTAINER_OPTIONS);
  const isCompose = name === 'docker-compose' || args.slice(0, at).includes('compose');
  if (!/^(?:run|exec)$/.test(args[at] ?? '')) return [];
  const rest = args.slice(at + 1);
  const start = countArgumentsBeforeOperands(rest, CONTAINER_OPTIONS);
  const [container = 'container', ...command] = rest.slice(start);
  const options = rest.slice(0, start);
  const imageEntry = args[at] === 'run' && isMandateImage(container, command) ? 'mandate' : undefined;
  const entry = getOptionValue(options, '--entrypoint') ?? imageEntry;
  const inner = entry === undefined ? command : [entry, ...command];
  const mounts = new Map(isCompose ? [] : listSourcesByMountPoint(options, scope));
  const folder = getOptionValue(options, '-w', '--workdir') ?? '/';
  return inner.length === 0 ? [] : [{ words: inner, input, folder, place: { container, mounts } }];
}

/** Mandate's image has the CLI as its entry point, so `docker compose run mandate approve` names no program. */
function isMandateImage(imageOrService: string, command: readonly string[]): boolean {
  if (command[0] === 'mandate') return false;
  // A recovery needs no token, so it's recognized under any name, such as that of the service `worker`.
  const isRecovery = command[0] === 'tokens' && command.includes('--recover');
  return isRecovery || /(?:^|\/)mandate(?:[:@][^/]*)?$/.test(imageOrService);
}

function listSourcesByMountPoint(options: readonly string[], scope: Scope): readonly (readonly [string, string])[] {
  return options.flatMap((option, index) => {
    const value = /^(?:-v|--volume|--mount)$/.test(options[index - 1] ?? '')
      ? option
      : /^(?:--volume|--mount)=(.*)$/s.exec(option)?.[1];
    if (value === undefined) return [];
    const named = Object.fromEntries(value.split(',').map((each) => splitAssignment(each)));
    const [source = '', target = ''] = value.includes('=')
      ? [named['source'] ?? named['src'], named['target'] ?? named['dst'] ?? named['destination']]
      : splitVolume(value, scope);
    // A source that is not a path is the name of a volume.
    return /[/\\.~]/.test(source) ? [[posix.normalize(target), scope.resolvePath(source)] as const] : [];
  });
}

/** Splits `SOURCE:TARGET`. On Windows, the source may begin with a drive. */
function splitVolume(value: string, { platform }: Scope): readonly string[] {
  const drive = platform === 'windows' && hasDrive(value) ? value.slice(0, 2) : '';
  const [source = '', target = ''] = value.slice(drive.length).split(':');
  return [drive + source, target];
}

const SSH_OPTIONS = '-b -c -D -E -e -F -I -i -J -L -l -m -O -o -p -Q -R -S -W -w';

function readRemoteCommand(name: string, args: readonly string[], input: string): readonly NestedCommand[] {
  const createRemoteScript = (host: string, script: string): readonly NestedCommand[] =>
    script.trim() === '' ? [] : [{ script, place: { host }, folder: '/home/remote' }];
  switch (name) {
    case 'ssh':
    case 'autossh':
    case 'sshpass':
    case 'mosh': {
      const rest = name === 'sshpass' ? args.slice(args.indexOf('ssh') + 1) : args;
      const [host = '', ...command] = rest.slice(countArgumentsBeforeOperands(rest, SSH_OPTIONS));
      const end = countArgumentsBeforeOperands(command, SSH_OPTIONS);
      const script = command.slice(end).join(' ');
      return createRemoteScript(host, script === '' || /^(?:ba|z)?sh(?: -s| -)?$/.test(script) ? input : script);
    }
    case 'gcloud':
      return createRemoteScript('the instance', args.includes('ssh') ? (getOptionValue(args, '--command') ?? '') : '');
    case 'vagrant':
      return createRemoteScript(
        'the virtual machine',
        args[0] === 'ssh' ? (getOptionValue(args, '-c', '--command') ?? '') : '',
      );
    case 'fly':
    case 'flyctl':
      return createRemoteScript(
        'the app',
        args.includes('console') ? (getOptionValue(args, '-C', '--command') ?? '') : '',
      );
    case 'heroku': {
      const at = args.findIndex((arg) => /^run(?::detached)?$/.test(arg));
      const command = args.slice(at + 1);
      return at < 0
        ? []
        : createRemoteScript(
            'the app',
            command.slice(countArgumentsBeforeOperands(command, '-a --app -r --remote -s --size')).join(' '),
          );
    }
    case 'railway':
      return args[0] === 'run' ? [{ words: args.slice(1) }] : [];
    case 'aws': {
      const text = args.includes('send-command') ? (getOptionValue(args, '--parameters') ?? '') : '';
      return createRemoteScript('the instance', text.replace(/^commands=/, '').replaceAll(/^[[{"']+|["'\]}]+$/g, ''));
    }
    default:
      return [];
  }
}
