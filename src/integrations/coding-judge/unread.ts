import { isRehearsal } from './catalogue/match.ts';

/** Commands whose effect depends on files or on values at run time. */
const UNREAD: readonly (readonly [pattern: RegExp, does: string])[] = [
  [
    /^(?:\.|source) \S|^\S+\.(?:sh|bash|zsh|fish)(?: |$)/,
    'the command runs a script file, which Mandate does not check',
  ],
  [
    /^(?:python|node|deno|bun|perl|ruby|php|lua|osascript|pwsh)[\d.]*(?: -\S+)* (?:-\w*[cepr]|--eval|eval|-)(?: |$)/,
    'the command runs code in a language that Mandate does not check',
  ],
  [/^[gm]?awk .*(?:system ?\(|\| ?"|getline)/, 'the command calls a shell, which Mandate does not check'],
  [
    /^g?sed (?:.* )?(?:-f|--file|\d+e|s(\W).*\1\w*e)(?: |$)/,
    'the command runs a sed script, which Mandate does not check',
  ],
  [/^n?vim? (?:.* )?(?:-[cS]|--cmd|\+[^\d/])/, 'the command runs editor commands, which Mandate does not check'],
  [
    /^(?:patch|git (?:apply|am)) (?!.*--(?:dry-run|check|stat|abort|skip|quit|continue))/,
    'the command applies a patch, which Mandate does not check',
  ],
  [
    /^(?:git|gh|aws|gcloud|az|kubectl|docker|npm|terraform) [$`]/,
    'the subcommand is known only at run time; write the subcommand in full',
  ],
  [
    /^(?:https?|xhs?) |^wget .*--(?:post|method|body)/,
    'the command sends an HTTP request, which Mandate does not check',
  ],
  [/^crontab (?!-[lre])/, 'the command schedules other commands, which Mandate does not check'],
  [
    /^git (?:.* )?(?:-c|config)(?: set| --global| --add)* (?:alias|include)\./,
    'the command adds aliases or files to the git configuration',
  ],
  [
    /^git (?:.* )?(?:submodule foreach|bisect run|rebase .*(?:-x|--exec))/,
    'the command runs other commands, which Mandate does not check',
  ],
  [/^git (?:.* )?push (?:.* )?[$`]/, 'the branch to push is known only at run time; write the name of the branch'],
  [
    /^rm (?=.*-\w*[rR]).* (?:\$\{?\w+\}?\/?\*?|\*|[./]*\.\.?\/?\*?)(?: |$)/,
    'the path to delete is known only at run time; write the path in full',
  ],
];

/** A shell that reads a file or unknown input. */
const SHELL = /^(?:sh|bash|zsh|dash|ksh|fish|eval)(?= |$)(?!.* (?:-n|--version|--help)(?: |$))/;

/**
 * Returns why the effect of a program does not show in its arguments. `isCarrier` means that the commands that it runs
 * are classified separately.
 */
export function listUnreadParts(name: string, args: readonly string[], isCarrier: boolean): readonly string[] {
  const line = [name, ...args].join(' ');
  if (isRehearsal(args)) return [];
  return [
    ...(SHELL.test(line) && !isCarrier ? [`${name} runs a script that Mandate does not check`] : []),
    ...UNREAD.flatMap(([pattern, does]) => (pattern.test(line) ? [`${name}: ${does}`] : [])),
  ];
}
