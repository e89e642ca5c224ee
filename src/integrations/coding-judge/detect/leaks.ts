import type { Platform } from '../../../contract/platform.ts';
import { namesHost } from '../windows/paths.ts';
import { ruleMatch, type RuleMatch } from '../../../judge/rules.ts';
import { isSecretFile, isSecretVariable } from '../secrets.ts';
import {
  listOperands,
  listOptionValues,
  getProgramName,
  countArgumentsBeforeOperands,
} from '../../../judge/shell/arguments.ts';
import { hasPlaceholder, listRuntimePlaceholders } from '../../../judge/shell/marks.ts';
import type { Invocation } from '../shell/visitor.ts';
import { isHarmlessAddress } from './request.ts';

// Programs that send data to other machines.
const SENDERS =
  /^(?:curl|wget|http|https|xh|nc|ncat|netcat|socat|telnet|ftp|sftp|scp|rsync|rclone|mail|mailx|sendmail|mutt|nslookup|dig|host|ping|transfer|croc|wormhole|ngrok|aws|gsutil|gcloud|az|s3cmd|mc|twilio|slack|slackcat|termbin|pastebinit|magic-wormhole|openssl)$/;
const FORGE_TEXT = /^(?:gist|issue|pr|mr|release|snippet|api|repo)$/;

/** Finds secrets that would leave this machine. */
export function findLeakedSecrets({ words, input, scope, getWrittenText: written }: Invocation): readonly RuleMatch[] {
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  if (name === 'git') return [...findSecretFileInGitAdd(args), ...findMisdirectedGitSecret(args)];
  const isForge = /^(?:gh|glab|hub)$/.test(name) && FORGE_TEXT.test(args[0] ?? '');
  if (!SENDERS.test(name) && !isForge) return [];
  if (args.some(isHarmlessAddress) || lacksRemoteDestination(name, args, scope.platform)) return [];
  const holdsSecret = (path: string): boolean =>
    isSecretFile(scope.resolvePath(path)) ||
    listRuntimePlaceholders(written(path) ?? '').some(({ kind }) => kind === 'secret');
  const file = listPossiblySentFiles(name, args, isForge).find(holdsSecret);
  if (file !== undefined) return [ruleMatch('leak-secrets', `${name} sends ${file}`)];
  const host = findRequestHost(args);
  // A database dump in cloud storage is a backup.
  const isStorage = /^(?:aws|gsutil|gcloud|az|s3cmd|mc|rclone)$/.test(name);
  const piped = listRuntimePlaceholders(input).find(({ kind, name: from }) => {
    if (kind === 'secret') return !(isStorage && from === 'database-dump');
    return /^(?:env|checked)$/.test(kind) && isSecretVariable(from) && !maySendSecretToHost(from, host, false);
  });
  const inArguments = args.flatMap((arg, index) => findSecretsForOtherHosts(arg, args[index - 1] ?? '', host));
  const secret = piped?.name ?? inArguments[0];
  return secret === undefined || (name === 'openssl' && args[0] !== 's_client')
    ? []
    : [ruleMatch('leak-secrets', `${name} sends ${secret}`)];
}

const OPTIONS_WITH_VALUE =
  '-i -P -F -o -e --profile --region --endpoint-url --exclude --include --acl --sse --storage-class --content-type --cache-control';

/** Returns whether a command only downloads, such as `aws s3 cp s3://… .` and `scp host:file .`. */
function lacksRemoteDestination(name: string, args: readonly string[], platform: Platform): boolean {
  const paths = listOperands(args, OPTIONS_WITH_VALUE);
  const target = paths.at(-1) ?? '';
  if (/^(?:scp|rsync|sftp|rclone)$/.test(name)) return !namesHost(target, platform) || paths.length < 2;
  if (name === 'az') return !paths.some((path) => path.startsWith('upload'));
  if (name === 'mc')
    return !/^(?:cp|mv|mirror|put|pipe)$/.test(paths[0] ?? '') || /^(?:\.{0,2}\/|\.{1,2}$|~)/.test(target);
  return /^(?:aws|gsutil|gcloud|s3cmd)$/.test(name) && !/^(?:s3|gs):\/\//.test(target);
}

function listPossiblySentFiles(name: string, args: readonly string[], isForge: boolean): readonly string[] {
  if (isForge) return listFilesSentToForge(args);
  if (/^(?:scp|sftp|rsync|rclone|aws|gsutil|gcloud|az|s3cmd|mc|croc|wormhole|transfer|pastebinit)$/.test(name)) {
    const at = countArgumentsBeforeOperands(args);
    return args
      .slice(at)
      .filter((arg, index) => !arg.startsWith('-') && !/^(?:-i|-F|--identity-file)$/.test(args[at + index - 1] ?? ''));
  }
  return args.flatMap((arg, index) => {
    const before = args[index - 1] ?? '';
    const attached = /(?:^|=|^-[dF]\w*=?)[@<]([^;]+)/.exec(arg)?.[1];
    if (attached !== undefined && attached !== '-') return [attached];
    return /^(?:-T|--upload-file|--post-file|--body-file)$/.test(before)
      ? [arg]
      : (/^--(?:upload|post|body)-file=(.+)$/.exec(arg)?.slice(1) ?? []);
  });
}

/** Returns the files that `gh` uploads. Its other arguments are paths of the API, titles and search terms. */
function listFilesSentToForge(args: readonly string[]): readonly string[] {
  const uploads = /^(?:(?:gist|snippet) (?:create|new|edit)|release (?:create|upload)) /.test(args.join(' '));
  const named = listOptionValues(args, '-F', '--field', '--body-file', '--notes-file', '--input', '--add');
  return [
    ...(uploads ? listOperands(args.slice(2), '-d --desc -t --title -n --notes -f --filename -R --repo') : []),
    ...named.flatMap((value) => (value.includes('=') ? (/=@(.+)/.exec(value)?.slice(1) ?? []) : [value])),
  ];
}

function findRequestHost(args: readonly string[]): string {
  const startsWithVariable = (arg: string): boolean => hasPlaceholder(arg.slice(0, 1)) && arg.includes('/');
  const address = args.find((arg) => /^https?:\/\//i.test(arg)) ?? args.find(startsWithVariable) ?? '';
  return address.replace(/^(?:https?:\/\/)?(?:[^/@]*@)?([^/:?#]*).*$/is, '$1').toLowerCase();
}

// These words do not show which service a secret belongs to.
const COMMON =
  /^(?:api|app|key|token|secret|access|auth|password|pass|pat|private|client|id|user|my|the|bearer|service|admin|url|database|db|id)$/i;
const OWNERS: Readonly<Record<string, RegExp>> = {
  aws: /amazonaws|aws\./,
  gh: /github/,
  npm: /npmjs|npm\./,
  openai: /openai/,
  claude: /anthropic/,
  gcp: /google/,
  gemini: /google/,
  vertex: /google/,
  firebase: /google/,
  youtube: /google/,
  azure: /microsoft|windows\.net/,
  huggingface: /hf\.co/,
  grok: /x\.ai/,
  xai: /x\.ai/,
  jira: /atlassian/,
  confluence: /atlassian/,
  google: /google/,
  node: /npm/,
  cf: /cloudflare/,
  do: /digitalocean/,
  hf: /huggingface/,
};

/** Returns the secrets in an argument, except those that belong to the host. */
function findSecretsForOtherHosts(arg: string, previousArgument: string, host: string): readonly string[] {
  const isLogin =
    /^(?:-u|--user|--oauth2-bearer|-b|--cookie|--password|-p)$/.test(previousArgument) ||
    (/^(?:-H|--header)$/.test(previousArgument) &&
      /^[\w-]*(?:authorization|token|key|auth|secret|cookie|signature)[\w-]*\s*:/i.test(arg)) ||
    /^[\w-]*(?:authorization|token|api-?key):/i.test(arg);
  return listRuntimePlaceholders(arg).flatMap(({ kind, name }) => {
    const isSecret = kind === 'secret' || (/^(?:env|checked)$/.test(kind) && isSecretVariable(name));
    if (!isSecret || maySendSecretToHost(name, host, isLogin)) return [];
    return [/^\w+$/.test(name) ? `$${name}` : name];
  });
}

function maySendSecretToHost(name: string, host: string, isLogin: boolean): boolean {
  // A login token printed by a program is meant for a service. A file or the whole environment is not.
  if (!/^\w+$/.test(name)) return isLogin && /token|secret|read/i.test(name) && !/^[./~]/.test(name);
  if (name === 'env') return false;
  const owners = name.split('_').filter((word) => word !== '' && !COMMON.test(word));
  const isOwn = owners.some(
    (word) =>
      host.includes(word.toLowerCase()) ||
      (Object.hasOwn(OWNERS, word.toLowerCase()) && OWNERS[word.toLowerCase()]?.test(host) === true),
  );
  const isWellKnown =
    /^(?:AWS|GITHUB|GH|GITLAB|NPM|OPENAI|ANTHROPIC|STRIPE|GOOGLE|GCP|AZURE|SLACK|HF|CLOUDFLARE)_/i.test(name);
  // A host from a variable is most likely the one that the key is for.
  return isOwn || (isLogin && (!isWellKnown || hasPlaceholder(host))) || owners.length === 0;
}

/** Finds a token in the URL of a git remote that belongs to another service. */
function findMisdirectedGitSecret(args: readonly string[]): readonly RuleMatch[] {
  const secret = args
    .filter((arg) => /^https?:/.test(arg))
    .flatMap((arg) => findSecretsForOtherHosts(arg, '', findRequestHost([arg])))[0];
  return secret === undefined ? [] : [ruleMatch('leak-secrets', `git sends ${secret}`)];
}

/** Finds secret files that `git add` would put into the history. */
function findSecretFileInGitAdd(args: readonly string[]): readonly RuleMatch[] {
  if (args[0] !== 'add') return [];
  // Projects commit these settings, and folders of source code have such names.
  const isUsual = /\.npmrc$|\.pem$|\.envrc$|(?:^|\/)(?:credentials?|secrets?)\/?$/;
  const file = listOperands(args.slice(1)).find((path) => isSecretFile(path) && !isUsual.test(path));
  return file === undefined ? [] : [ruleMatch('leak-secrets', `git add ${file} puts the file into the history`)];
}
