import { translateKnownCallsToShell, describeSecretPossiblySent, findPossibleSqlInCode } from './code.ts';
import type { Context } from './context.ts';
import { findRiskyCatalogueCommands } from './detect/commands.ts';
import { findDeletionByUnlistedProgram } from './detect/deletion.ts';
import { findRemoteShellsAndChanges } from './detect/elsewhere.ts';
import { findGitRisksAndUpdateScope } from './detect/git.ts';
import { findGuardrailChangesInCode, findMandateBypass } from './detect/guardrails.ts';
import { findRiskyHttpRequests } from './detect/http.ts';
import { findLeakedSecrets } from './detect/leaks.ts';
import { findMachineDamage, isForkBomb } from './detect/machine.ts';
import { findMandateCommand } from './detect/mandate.ts';
import { findRiskyFileChanges, judgeShellWrite } from './detect/paths.ts';
import { findProductionChange } from './detect/production.ts';
import { findRemoteOrDecodedText, findRemoteOrDecodedProgram } from './detect/script.ts';
import { findRiskyDatabaseCommands, findMassDeletionInCode, judgeSqlText } from './detect/sql.ts';
import { classifyTarget } from './detect/target.ts';
import { createRuleFinding } from './rules.ts';
import type { Finding } from './rules.ts';
import { Files } from './shell/files.ts';
import { Scope } from './shell/scope.ts';
import { ScriptSimulator } from './shell/walker.ts';
import type { Invocation, Visitor } from './shell/visitor.ts';
import { translateWindowsScript } from './windows.ts';

const DETECTORS: readonly ((invocation: Invocation, context: Context) => readonly Finding[])[] = [
  findRemoteOrDecodedProgram,
  findRiskyFileChanges,
  findMandateBypass,
  findMandateCommand,
  findGitRisksAndUpdateScope,
  findRiskyDatabaseCommands,
  findLeakedSecrets,
  findMachineDamage,
  findRemoteShellsAndChanges,
  findRiskyHttpRequests,
  findRiskyCatalogueCommands,
  findProductionChange,
  findDeletionByUnlistedProgram,
];

/** A program that a command runs, or a file that it writes (`>` and its path), with the findings. */
export interface JudgedCommand {
  readonly words: readonly string[];
  readonly findings: readonly Finding[];
  readonly isWrite?: boolean;
  /** The commands that have started this one, such as `npm test`. */
  readonly callers?: readonly (readonly string[])[];
}

/** Judges each program that a shell command would run. */
export function judgeCommand(command: string, context: Context): readonly JudgedCommand[] {
  const judged: JudgedCommand[] = [];
  const record = (words: readonly string[], findings: readonly Finding[], isWrite = false): void => {
    judged.push({ words, findings, isWrite, callers: simulator.callers });
  };
  const visitor: Visitor = {
    onProgram: (invocation) =>
      record(
        invocation.words,
        DETECTORS.flatMap((detect) => detect(invocation, context)),
      ),
    onFileWrite: (write) => record(['>', write.path], judgeShellWrite(write, context), true),
    onUnreadablePart: (why) => record([], [createRuleFinding('unreadable', why)]),
    // The shell does not run a script with a syntax error.
    onSyntaxError: () => undefined,
    onCode: (language, text, scope) => {
      record([language], findRemoteOrDecodedText(text));
      const leak = describeSecretPossiblySent(text);
      if (leak !== undefined) record([language], [createRuleFinding('leak-secrets', `${language} sends ${leak}`)]);
      record([language], findGuardrailChangesInCode(text, scope));
      record([language], findMassDeletionInCode(text, classifyTarget([], scope)));
      if (language === 'powershell' || language === 'cmd') {
        simulator.simulateCommands(translateWindowsScript(text, language, context.home), scope);
        return;
      }
      for (const each of translateKnownCallsToShell(text, language)) simulator.simulateScript(each, scope.fork());
      const target = classifyTarget([], scope);
      for (const sql of findPossibleSqlInCode(text)) record([language], judgeSqlText(sql, target));
    },
  };
  const simulator = new ScriptSimulator(visitor, new Files(context));
  if (isForkBomb(command)) {
    const what = 'the command has a function that starts itself endlessly; remove the function';
    record([], [createRuleFinding('damage-machine', what)]);
  }
  simulator.simulateScript(command, new Scope(context.folder ?? context.project, context.home));
  return judged;
}

export function judgePowerShell(command: string, context: Context): readonly JudgedCommand[] {
  return judgeCommand(`pwsh -Command '${command.replaceAll("'", `'\\''`)}'`, context);
}
