// Claude Code's settings write a permission as `Tool(pattern)`, and people copy these into a rules file.

const PERMISSION = /^([A-Za-z]\w*)\((.*)\)$/s;

const KINDS: readonly (readonly [RegExp, 'run' | 'read' | 'write'])[] = [
  [/^(?:bash|shell|powershell|run_shell_command)$/i, 'run'],
  [/^(?:read|grep|notebookread)$/i, 'read'],
  [/^(?:write|edit|multiedit|notebookedit)$/i, 'write'],
];

/** Returns `Bash` and `git push:*` for `Bash(git push:*)`, or undefined for a text of another form. */
export function splitPermission(text: string): { readonly tool: string; readonly pattern: string } | undefined {
  const [, tool, pattern = ''] = PERMISSION.exec(text.trim()) ?? [];
  return tool === undefined ? undefined : { tool, pattern: pattern.trim() };
}

/** Returns the kind of line that a permission such as `Read(.env)` stands for. */
export function findPermissionKind(text: string): 'run' | 'read' | 'write' | undefined {
  const { tool = '' } = splitPermission(text) ?? {};
  return KINDS.find(([tools]) => tools.test(tool))?.[1];
}

/** Returns the pattern in a permission for commands or files, and any other text as it is. */
export function unwrapPermission(text: string): string {
  return findPermissionKind(text) === undefined ? text.trim() : (splitPermission(text)?.pattern ?? text);
}

/** Returns a pattern in Mandate's own spelling: `git push` for `Bash(git push:*)` and for `git push *`. */
export function toPlainPattern(text: string): string {
  return (
    unwrapPermission(text)
      // `git push *:*` and `git push origin :*` are about the colon.
      .replace(/(?<=[^\s*]|[/.~]\*|\w\*):\*$|\s\*$/, '')
      .replaceAll(/\$HOME\b|\$\{HOME\}/g, '~')
      .replace(/^\/\//, '/')
      .trimEnd()
  );
}
