import path from 'node:path';
import { PLACEHOLDER } from '../contract/dispatch/mcp-server.ts';
import { createFault, type Fault } from '../contract/issues.ts';
import { isRecord } from '../values/own-value.ts';
import { redactSecrets } from '../values/secrets.ts';

const WITHOUT_BRACES = /(?:^|[\s=:/"'])\$[A-Z_][A-Z\d_]+(?![a-z])|^%[A-Z_][A-Z\d_]+%/;
const EDITOR_VARIABLE = /\$\{(?:workspaceFolder|workspaceFolderBasename|userHome|pathSeparator)\}/;
const SHELL = /^(?:ba|da|z)?sh$/;
// As in GOOGLE_APPLICATION_CREDENTIALS: ./key.json, or USE_TOKEN: 'true'.
const NO_SECRET = /^(?:[.~]{0,2}\/.*|true|false|yes|no|[01])$/i;

interface Setting {
  readonly segments: Fault['segments'];
  readonly text: string;
  /** What stands before the text and may show that it's a secret, such as `TOKEN=` or `--token `. */
  readonly label: string;
  readonly isForShell?: boolean;
}

/** Warns about the servers in a valid configuration, as it was written. No warning repeats a value. */
export function listServerWarnings(written: unknown): Fault[] {
  const servers = isRecord(written) && isRecord(written['mcp']) ? Object.entries(written['mcp']) : [];
  return servers.flatMap(([name, server]) =>
    listSettings(server).flatMap((setting) => {
      const problem = findProblem(setting);
      return problem === undefined ? [] : [createFault(['mcp', name, ...setting.segments], problem)];
    }),
  );
}

function listSettings(server: unknown): Setting[] {
  if (!isRecord(server)) return [];
  const { command = [], args = [], env = {}, url, headers = {}, oauth } = server as WrittenServer;
  const isForShell = SHELL.test(path.basename([command].flat()[0] ?? ''));
  const listWords = (field: string, words: readonly string[]): Setting[] =>
    words.map((text, index) => {
      const option = /^--[\w-]+$/.exec(words[index - 1] ?? '');
      return { segments: [field, index], text, label: option === null ? '' : `${option[0]} `, isForShell };
    });
  return [
    ...(typeof command === 'string'
      ? [{ segments: ['command'], text: command, label: '' }]
      : listWords('command', command)),
    ...listWords('args', args),
    ...Object.entries(env).map(([name, text]) => ({ segments: ['env', name], text, label: `${name}=` })),
    ...(url === undefined ? [] : [{ segments: ['url'], text: url, label: '' }]),
    ...Object.entries(headers).map(([name, text]) => ({ segments: ['headers', name], text, label: `${name}: ` })),
    ...Object.entries(typeof oauth === 'object' ? oauth : {}).map(([name, text]) => ({
      segments: ['oauth', name],
      text,
      label: `${name}=`,
    })),
  ];
}

interface WrittenServer {
  readonly command?: string | readonly string[];
  readonly args?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly url?: string;
  readonly oauth?: boolean | Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
}

function findProblem({ text, label, isForShell = false }: Setting): string | undefined {
  if (EDITOR_VARIABLE.test(text))
    return "an editor's variables aren't set here. Write the path relative to this file, or in full.";
  if (WITHOUT_BRACES.test(text))
    return isForShell ? undefined : 'the server gets the name of this variable, not its value. Write it as "${NAME}".';

  const literal = label + text.replaceAll(PLACEHOLDER, '');
  if (NO_SECRET.test(text) || redactSecrets(literal) === literal) return undefined;
  return 'this looks like a secret, which anyone who reads this file can use. Set it in Mandate\'s environment, and write "${NAME}" here.';
}
