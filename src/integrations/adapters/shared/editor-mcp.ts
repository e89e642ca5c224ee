import { sep } from 'node:path';
import { z } from 'zod';
import { mapTexts, type Launch } from '../../../contract/mcp.ts';
import { PROJECT_NAME, PROJECT_PATH } from '../../../contract/mcp-settings.ts';
import { getHomeFolder } from '../../../files/home.ts';
import {
  COMMON_FIELDS,
  isSseAddress,
  LOCAL_FIELDS,
  readFields,
  REMOTE_FIELDS,
  Scopes,
  withEnv,
  withOAuth,
  type McpAdapter,
  type McpEntry,
} from './mcp.ts';

/** Begins the variables in which an editor passes on what only it knows, such as `${input:token}`. */
export const EDITOR_VALUE = 'EDITOR_VALUE_';

const EXPRESSION = /\$\{([^}"]+)\}/g;

const KEPT = [...COMMON_FIELDS, 'gallery', 'version', 'dev'];
const LOCAL = {
  ...LOCAL_FIELDS,
  type: z.literal('stdio').optional(),
  // Null removes a variable.
  env: z
    .record(
      z.string(),
      z.union([z.string(), z.number(), z.boolean(), z.null()]).transform((value) => String(value ?? '')),
    )
    .default({}),
  envFile: z.string().exactOptional(),
  sandboxEnabled: z.literal(false, "the editor's sandbox would keep it from reaching Mandate").optional(),
  // With `debug`, the editor would debug Mandate.
  dev: z.strictObject({ watch: z.unknown().optional() }).optional(),
};
const REMOTE = {
  ...REMOTE_FIELDS,
  type: z.enum(['http', 'streamable-http', 'sse']).optional(),
  oauth: z.strictObject({ clientId: z.string().optional(), scopes: Scopes }).optional(),
  // Cursor's `CLIENT_ID` is registered with a redirect that opens Cursor.
  auth: z.strictObject({ scopes: Scopes }).optional(),
};

/** The format of VS Code and Cursor. */
export const editorMcp: McpAdapter = {
  kept: KEPT,
  read(entry) {
    const known: Readonly<Record<string, string>> = {
      workspaceFolder: PROJECT_PATH,
      workspaceRoot: PROJECT_PATH,
      cwd: PROJECT_PATH,
      workspaceFolderBasename: PROJECT_NAME,
      userHome: getHomeFolder(),
      pathSeparator: sep,
      '/': sep,
    };
    return mapTexts(readLaunch(entry), (text) =>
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

function readLaunch(entry: McpEntry): Launch {
  if (entry['url'] === undefined) {
    const { type: _type, sandboxEnabled: _sandbox, dev: _dev, ...local } = readFields(entry, LOCAL, KEPT);
    return local;
  }
  const { url, headers, type, oauth, auth } = readFields(entry, REMOTE, KEPT);
  const isSse = type === undefined ? isSseAddress(url) : type === 'sse';
  return { url, headers, isSse, ...withOAuth({ ...oauth, ...auth }, 'http://127.0.0.1:33418/') };
}

function nameVariable(expression: string): string | undefined {
  if (/^env:\w+$/.test(expression)) return expression.slice('env:'.length);
  if (!/^(?:env|input|config|command|workspaceFolder(?:Basename)?):/.test(expression)) return undefined;
  // `api-key` and `api_key` must not share a variable.
  return EDITOR_VALUE + expression.replaceAll(/[^a-z\d]/gi, (sign) => `_${sign.charCodeAt(0).toString(16)}_`);
}
