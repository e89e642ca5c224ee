import { CODING_CLIENTS, type AgentClient } from '../../contract/coding-clients.ts';
import type { Context } from '../../judge/context.ts';
import { judgeCommand, judgePowerShell, type JudgedCommand } from './judge.ts';
import { hasPosixSyntax, isPowerShellScript, mayBeCmdScript } from './windows/recognize.ts';
import { translateWindowsScript, type WindowsShell } from './windows/translate.ts';

interface ShellTool {
  readonly tool: string;
  readonly client?: AgentClient | undefined;
}

// `ls` becomes `find`, and `echo` becomes `printf`. A line about these programs is not meant for such a call.
const STAND_INS = /^(?:find|printf|grep|sort|:)$/;

/**
 * Judges the command of a shell tool. The platform and the client say which shells may run it. If several may, the
 * results of all count, because no client tells its hook which shell the user has configured.
 */
export function judgeShellCall(call: ShellTool, command: string, context: Context): readonly JudgedCommand[] {
  if (/^powershell$/i.test(call.tool)) return judgePowerShell(command, context);
  const readAs = (shell: WindowsShell): readonly JudgedCommand[] =>
    judgeCommand(translateWindowsScript(command, shell).script, context);
  if (hasPosixShell(call, context)) {
    const judged = judgeCommand(command, context);
    // PowerShell can be a user's login shell on any platform.
    return isPowerShellScript(command) ? addReading(judgePowerShell(command, context), judged) : judged;
  }
  if (isPowerShellScript(command)) return judgePowerShell(command, context);
  const byGitBash = judgeCommand(command, context);
  // Read as PowerShell, the lines of a here-document would count as commands.
  if (hasPosixSyntax(command)) return byGitBash;
  const judged = addReading(byGitBash, readAs('powershell').map(dropUnresolved));
  return mayBeCmdScript(command) ? addReading(judged, readAs('cmd')) : judged;
}

function hasPosixShell({ tool, client }: ShellTool, { platform }: Context): boolean {
  if (platform !== 'windows') return true;
  return client !== undefined && CODING_CLIENTS[client].gitBashTools?.includes(tool) === true;
}

/** `$TEMP` is empty in PowerShell, but not in Git Bash, whose reading has already found the variables without a value. */
function dropUnresolved(command: JudgedCommand): JudgedCommand {
  return { ...command, findings: command.findings.filter(({ rule }) => rule !== 'delete-unresolved-path') };
}

/** Adds what another shell would do differently with the same command. */
function addReading(first: readonly JudgedCommand[], second: readonly JudgedCommand[]): readonly JudgedCommand[] {
  const known = new Set(first.map(describeCommand));
  const added = second.filter((command) => !known.has(describeCommand(command)) && !isStandIn(command));
  return [...first, ...added];
}

function describeCommand({ words, findings, changes = [], reads = [], site }: JudgedCommand): string {
  // Each `rm` of PowerShell becomes `rm -rf --`, which a line that allows the written command would not cover.
  const name = words[0] === 'rm' ? 'rm' : words;
  return JSON.stringify([name, findings, changes, reads, site?.folders]);
}

function isStandIn({ words: [program = ''], findings, reads = [] }: JudgedCommand): boolean {
  return STAND_INS.test(program) && findings.length === 0 && reads.length === 0;
}
