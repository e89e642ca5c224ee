import { getOptionValue, getProgramName } from '../../../judge/shell/arguments.ts';
import { formatPlaceholders } from '../../../judge/shell/marks.ts';

export interface SentHttpRequest {
  readonly method: string;
  readonly url: string;
  readonly body: unknown;
}

const LOCAL_ADDRESS =
  /^(?:https?:\/\/|wss?:\/\/)?(?:[^/@]*@)?(?:localhost|127(?:\.\d+){3}|0\.0\.0\.0(?!\/\d)|\[::1\]|host\.docker\.internal|[\w-]+\.(?:localhost|local|test))(?::\d+)?(?:[/?#]|$)/i;

export function isHarmlessAddress(address: string): boolean {
  return LOCAL_ADDRESS.test(address) && !/^\S+\.(?:local|test)$/.test(address);
}

const URL_LIKE = /^(?:https?:\/\/|[\w.-]+\.[a-z]{2,}(?::\d+)?\/)\S*$/i;
const METHOD = /^(?:GET|POST|PUT|PATCH|DELETE|HEAD)$/i;

/** Returns the HTTP requests that a command sends, judged by its arguments. */
export function listHttpRequests(words: readonly string[], input: string): readonly SentHttpRequest[] {
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  if (/^(?:gh|glab)$/.test(name)) return args[0] === 'api' ? parseGitHostApiCall(name, args.slice(1)) : [];
  if (/^(?:http|https|xh|xhs)$/.test(name)) {
    const url = args.find((arg) => URL_LIKE.test(arg) || isHarmlessAddress(arg));
    const fields = args
      .filter((arg) => /^[\w.-]+:?=/.test(arg))
      .map((arg) =>
        arg
          .replace(/^([\w.-]+):?=/, '$1=')
          .split(/=(.*)/s)
          .slice(0, 2),
      );
    const method = args.find((arg) => METHOD.test(arg)) ?? (fields.length > 0 ? 'POST' : 'GET');
    return url === undefined
      ? []
      : [{ method: method.toUpperCase(), url, body: Object.fromEntries(fields) as unknown }];
  }
  if (name !== 'curl' && name !== 'wget') return [];
  const data = args
    .filter(
      (arg, index) =>
        /^(?:-d|--data(?:-\w+)?|--json|-F|--form|--post-data|--body-data)$/.test(args[index - 1] ?? '') ||
        /^--(?:post|body)-data=/.test(arg),
    )
    .map((text) => (/^@(?:-|\/dev\/stdin)$/.test(text) ? input : text.replace(/^--\w+-data=/, '')))
    .join('&');
  const isGet = args.some((arg) => /^(?:-G|--get|-I|--head)$/.test(arg));
  const method = getOptionValue(args, '-X', '--request', '--method') ?? (data === '' || isGet ? 'GET' : 'POST');
  return args
    .filter(
      (arg, index) =>
        URL_LIKE.test(formatPlaceholders(arg)) && !/^(?:-H|--header|-d|--data|-e|-A|-o)$/.test(args[index - 1] ?? ''),
    )
    .map((url) => ({
      method: method.toUpperCase(),
      url: formatPlaceholders(url),
      body: normalizeBody(data),
    }));
}

function parseGitHostApiCall(name: string, args: readonly string[]): readonly SentHttpRequest[] {
  const fields = args.filter((_, index) => /^(?:-[fF]|--(?:raw-)?field)$/.test(args[index - 1] ?? ''));
  const method = getOptionValue(args, '-X', '--method') ?? (fields.length > 0 ? 'POST' : 'GET');
  const path = args.find(
    (arg, index) =>
      !arg.startsWith('-') &&
      !/^-(?:[XfFHqtp]|-(?:method|field|raw-field|header|jq|template|input|cache|hostname))$/.test(
        args[index - 1] ?? '',
      ),
  );
  if (path === undefined) return [];
  const host = name === 'gh' ? 'api.github.com' : 'gitlab.com/api/v4';
  const body = Object.fromEntries(fields.map((field) => field.split(/=(.*)/s).slice(0, 2))) as unknown;
  return [
    {
      method: method.toUpperCase(),
      url: /^https?:/.test(path) ? path : `https://${host}/${path.replace(/^\//, '')}`,
      body,
    },
  ];
}

function normalizeBody(data: string): unknown {
  return /^\s*[{[]/.test(data) ? data : Object.fromEntries(new URLSearchParams(data));
}
