const CMDLET =
  /(?:Remove|Get|Set|New|Copy|Move|Clear|Invoke|Stop|Start|Restart|Format|Test|Join|Out|Add|Write|Select|Where|ForEach|Push|Resolve|Initialize)-(?:Item|ChildItem|Content|Location|WebRequest|RestMethod|Expression|Process|Computer|Volume|Disk|Path|File|Host|Output|Object|String)(?![\w.-])/;
const ALIAS =
  /(?:rd|rmdir|del|erase) +\/[sqf] |(?:rm|ri|del|rd|rmdir) [^;|\n]{0,300} -(?:Recurse|Force)\b|(?:irm|iwr|iex) |\[(?:System\.)?IO\./;
// For text in lower case: the flag `i` would cost each hook milliseconds for compiling.
const COMMAND = new RegExp(String.raw`(?:^|[;|({\n]|&&)[ \t]*(?:${CMDLET.source}|${ALIAS.source})`.toLowerCase());
const VARIABLE = /(?:^|[;\n])[ \t]*\$[\w:]+ += |\$[eE]nv:[A-Z]\w/;

// Git Bash needs `cmd //c`, and WSL `cmd.exe`, so these quotes reach PowerShell, which has no escape with a backslash.
const CMD_WITH_ESCAPES = /^\s*cmd \/c "[^"]*\\"/i;

/** Returns whether a command is PowerShell, judged by what stands outside of quotes and here-documents. */
export function isPowerShellScript(command: string): boolean {
  const code = command.replace(/<<[^]*/, '').replaceAll(/\\\n|'[^']*'|"(\$env:\w+)?[^"]*"/g, ' $1');
  return COMMAND.test(code.toLowerCase()) || VARIABLE.test(code) || CMD_WITH_ESCAPES.test(command);
}

const QUOTED = /@(['"])\r?\n[^]*?\n\1@|'[^']*'|"(?!\$\(cat <<)[^"]*"|(?<!\S)#.*/g;
// A here-document, an escape, an assignment, a test, and the body of a loop or a condition.
const POSIX_SYNTAX = /<<|(?<!\S)\\[\n(;]|(?:^|[;&\n])\s*(?:(?:export )?[A-Z][A-Z\d_]+=|\[\[? |(?:do|then) (?!\s*\{))/;

/** Returns whether a command has syntax that only a POSIX shell accepts. */
export function hasPosixSyntax(command: string): boolean {
  return POSIX_SYNTAX.test(command.replaceAll(QUOTED, "''"));
}

/** Returns whether `cmd` would find a variable or a further command where PowerShell finds none. */
export function mayBeCmdScript(command: string): boolean {
  return /%[A-Za-z_]\w+%|\w["\\]? & /.test(command);
}
