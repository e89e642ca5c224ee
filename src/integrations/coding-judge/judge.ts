import { findRisksInCode, listFilesReadByCode, translateToShell } from './code/effects.ts';
import { parseSource } from './code/source.ts';
import type { Context } from '../../judge/context.ts';
import { listFilesChangedByCommand, type FileChange } from './detect/changes.ts';
import { findCatalogueCommands } from './detect/commands.ts';
import { findDeletionByUnlistedProgram } from './detect/deletion.ts';
import { findRemoteActivity } from './detect/elsewhere.ts';
import { findGitRisks, findPush } from './detect/git.ts';
import { findMandateBypass } from './detect/guardrails.ts';
import { findRiskyHttpRequests } from './detect/http.ts';
import { findLeakedSecrets } from './detect/leaks.ts';
import { findLosses } from './detect/losses.ts';
import { findBroadKill, findMachineDamage } from './detect/machine.ts';
import { findMandateCommand } from './detect/mandate.ts';
import { findRiskyFileChanges, judgeShellWrite } from './detect/paths.ts';
import { findProductionChange } from './detect/production.ts';
import { listFilesReadByCommand, type FileRead } from './detect/reads.ts';
import { trackMoves } from './detect/removals.ts';
import { findUnseenText, findUnseenProgram } from './detect/script.ts';
import { findRiskyDatabaseCommands, sendsChangingSql } from './detect/sql.ts';
import { createBranchFinder, type BranchFinder, visitsFolders } from './git/current-branch.ts';
import type { Push } from './git/push-state.ts';
import { trackSwitch } from './git/switches.ts';
import { findRemovedWork } from './loss/removed-work.ts';
import { trackSources } from './loss/sources.ts';
import { findGitStart, findSite, type Site } from './projects/site.ts';
import { ruleMatch, type RuleMatch } from '../../judge/rules.ts';
import { getProgramName } from '../../judge/shell/arguments.ts';
import { Files } from './shell/files.ts';
import { Scope } from './shell/scope.ts';
import { UNCERTAIN } from './shell/switch-log.ts';
import { ScriptSimulator } from './shell/walker.ts';
import type { Invocation, Visitor } from './shell/visitor.ts';
import { translateWindowsScript } from './windows/translate.ts';

const DETECTORS: readonly ((invocation: Invocation, context: Context) => readonly RuleMatch[])[] = [
  findUnseenProgram,
  findRiskyFileChanges,
  findLosses,
  findMandateBypass,
  findMandateCommand,
  findGitRisks,
  findRiskyDatabaseCommands,
  findLeakedSecrets,
  findMachineDamage,
  findBroadKill,
  findRemoteActivity,
  findRiskyHttpRequests,
  findCatalogueCommands,
  findProductionChange,
  findDeletionByUnlistedProgram,
];

/** A program that a command runs, or a file that it writes (`>` and its path), with the findings. */
export interface JudgedCommand {
  readonly words: readonly string[];
  readonly findings: readonly RuleMatch[];
  readonly isWrite?: boolean;
  /** The files that it changes, with absolute paths. */
  readonly changes?: readonly FileChange[];
  /** The files whose content it shows or copies, with absolute paths. */
  readonly reads?: readonly FileRead[];
  readonly push?: Push | undefined;
  /** Returns whether it sends SQL that changes something. A hook never asks, so it's worked out on demand. */
  readonly changesDatabase?: () => boolean;
  /** Where it runs. Unset for the call of a tool that is no shell. */
  readonly site?: Site | undefined;
  /** Unset for the call of a tool that is no shell. */
  readonly findBranch?: BranchFinder | undefined;
  /** The commands that have started this one, such as `npm test`. */
  readonly callers?: readonly (readonly string[])[];
}

/** Judges each program that a shell command would run. */
export function judgeCommand(command: string, context: Context): readonly JudgedCommand[] {
  const judged: JudgedCommand[] = [];
  const redirected: FileRead[] = [];
  const sites = new Map<readonly string[] | undefined, Site>();
  // A part that cannot be read counts as running where the command before it does.
  let site: Site | undefined;
  let findBranch: BranchFinder | undefined;
  const enter = (words: readonly string[], scope: Scope): void => {
    site = findSite(words, scope, sites.get(simulator.callers.at(-1)));
    sites.set(words, site);
    findBranch = simulator.callers.some(visitsFolders) ? UNCERTAIN : createBranchFinder(words, scope, context);
  };
  const record = (
    words: readonly string[],
    findings: readonly RuleMatch[],
    files?: Pick<JudgedCommand, 'isWrite' | 'changes' | 'reads' | 'push' | 'changesDatabase' | 'findBranch'>,
  ): void => {
    const reads = [...redirected.splice(0), ...(files?.reads ?? [])];
    judged.push({ words, findings, findBranch, ...files, reads, site, callers: simulator.callers });
  };
  const visitor: Visitor = {
    onProgram: (invocation) => {
      enter(invocation.writtenWords, invocation.scope);
      const findings = DETECTORS.flatMap((detect) => detect(invocation, context));
      const reads = listReads(invocation);
      trackSources(invocation, [...redirected, ...reads]);
      trackMoves(invocation, context);
      trackSwitch(invocation, context);
      record(invocation.writtenWords, findings, {
        changes: listChanges(invocation, context),
        reads,
        push: findPush(invocation, context),
        changesDatabase: () => sendsChangingSql(invocation),
      });
    },
    onFileWrite: (write) => {
      enter([], write.scope);
      const path = write.scope.resolvePath(write.path);
      const lost = write.appends ? [] : findRemovedWork([{ path, how: 'overwrite' }], write.scope, context);
      record(['>', write.path], [...judgeShellWrite(write, context), ...lost], {
        isWrite: true,
        changes: [{ path, how: write.appends ? 'append' : 'overwrite' }],
      });
    },
    onFileRead: (path) => void redirected.push({ path }),
    onUnreadablePart: (why) => record([], [ruleMatch('unreadable', why)]),
    // The shell does not run a script with a syntax error.
    onSyntaxError: () => undefined,
    onCode: (language, text, scope) => {
      enter([], scope);
      record([language], findUnseenText(text));
      if (language === 'powershell' || language === 'cmd') {
        const { script, renamed } = translateWindowsScript(text, language);
        // The renamed commands have lost their place in the script, so any switch may come before them.
        const findFinalBranch: BranchFinder = (file) => createBranchFinder([], scope, context)(file);
        // A line may name `Remove-Item` as well as the `rm` that it becomes.
        for (const words of renamed) record(words, [], { findBranch: findFinalBranch });
        simulator.simulateScript(script, scope);
        return;
      }
      const source = parseSource(text, language);
      const reads = listFilesReadByCode(source, scope).map((path) => ({ path: scope.resolvePath(path) }));
      record([language], findRisksInCode(source, language, scope), { reads });
      for (const each of translateToShell(source, language, scope)) simulator.simulateScript(each, scope.fork());
    },
    onForkBomb: () =>
      record([], [ruleMatch('damage-machine', 'the command has a function that starts itself endlessly')]),
  };
  const simulator = new ScriptSimulator(visitor, new Files(context));
  simulator.simulateScript(command, new Scope(context.folder ?? context.project, context.home, context.platform));
  if (redirected.length === 0) return judged;
  // zsh prints the file of a bare `< .env`.
  const last = judged.pop() ?? { words: [], findings: [] };
  return [...judged, { ...last, reads: [...(last.reads ?? []), ...redirected] }];
}

function listChanges({ words, scope }: Invocation, { exists }: Context): readonly FileChange[] {
  const isFolder = (path: string): boolean => exists?.(`${scope.resolvePath(path)}/`) ?? false;
  return listFilesChangedByCommand(words, isFolder)
    .filter(({ path }) => path !== '')
    .map(({ path, how }) => ({ path: scope.resolvePath(path), how }));
}

function listReads({ words, input, scope }: Invocation): readonly FileRead[] {
  const folder = getProgramName(words[0] ?? '') === 'git' ? findGitStart(words, scope) : scope.folder;
  return (
    listFilesReadByCommand(words, scope.isInFile)
      // At the end of a pipe, `rg TODO` searches its input and not the folder.
      .filter(({ path }) => path !== '' && (path !== '.' || input === '' || words.includes('.')))
      .map((read) => ({ ...read, path: scope.resolvePath(read.path, folder) }))
  );
}

export function judgePowerShell(command: string, context: Context): readonly JudgedCommand[] {
  return judgeCommand(`pwsh -Command '${command.replaceAll("'", `'\\''`)}'`, context);
}
