import { sep } from 'node:path';
import { mapTexts } from '../../contract/mcp.ts';
import { PROJECT_NAME, PROJECT_PATH } from '../../contract/mcp-settings.ts';
import { getHomeFolder } from '../../files/home.ts';
import { readCommon, withEnv, type McpAdapter } from './mcp.ts';

/** Begins the variables in which an editor passes on what only it knows, such as `${input:token}`. */
export const EDITOR_VALUE = 'EDITOR_VALUE_';

const EXPRESSION = /\$\{([^}"]+)\}/g;

/** The format of VS Code and Cursor. */
export const editorMcp: McpAdapter = {
  read(entry) {
    if (entry['sandboxEnabled'] === true) throw new Error("the editor's sandbox would keep it from reaching Mandate");
    const { type, url, auth, oauth = auth, env } = entry;
    const isSse = type === 'sse' || (type === undefined && /\/sse\/?(?:\?|$)/.test(String(url)));
    // Null removes a variable.
    const own = env instanceof Object ? Object.entries(env).map(([name, value]) => [name, value ?? '']) : undefined;
    const known: Readonly<Record<string, string>> = {
      workspaceFolder: PROJECT_PATH,
      workspaceRoot: PROJECT_PATH,
      cwd: PROJECT_PATH,
      workspaceFolderBasename: PROJECT_NAME,
      userHome: getHomeFolder(),
      pathSeparator: sep,
      '/': sep,
    };
    return mapTexts(readCommon({ ...entry, oauth, env: own ? Object.fromEntries(own) : env }, isSse), (text) =>
      text.replaceAll(EXPRESSION, (whole, expression: string) => {
        const variable = nameVariable(expression);
        if (variable !== undefined) return `\${${variable}:-}`;
        return Object.hasOwn(known, expression) ? (known[expression] ?? whole) : whole;
      }),
    );
  },
  write({ words: [command, ...args], env }, entry = {}) {
    const passed = [...JSON.stringify(entry).matchAll(EXPRESSION)].flatMap(([whole, expression = '']) => {
      const variable = nameVariable(expression);
      return variable === undefined ? [] : [[variable, whole] as const];
    });
    return {
      type: 'stdio',
      command,
      // An editor may start its servers in another folder.
      args: [...args, '--project', '${workspaceFolder}'],
      ...withEnv('env', { ...Object.fromEntries(passed), ...env }),
    };
  },
};

function nameVariable(expression: string): string | undefined {
  if (/^env:\w+$/.test(expression)) return expression.slice('env:'.length);
  if (!/^(?:env|input|config|command|workspaceFolder(?:Basename)?):/.test(expression)) return undefined;
  // `api-key` and `api_key` must not share a variable.
  return EDITOR_VALUE + expression.replaceAll(/[^a-z\d]/gi, (sign) => `_${sign.charCodeAt(0).toString(16)}_`);
}
