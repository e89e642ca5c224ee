import { CODING_CLIENTS } from '../../contract/coding-clients.ts';
import type { NonDelegable } from '../../contract/dispatch/non-delegable.ts';
import { restriction, type Restriction } from './restriction.ts';

/**
 * Finds non-delegable effects of writing, moving or removing a file. `content` is the new content: undefined if
 * unknown, empty if the file is removed.
 */
export function classifyFileWrite(path: string, content?: string): readonly Restriction[] {
  const plain = canonicalPath(path);
  const found = FILES.flatMap(([which, pattern, holds]) =>
    pattern.test(plain) ? [restriction(which, `${path}: ${holds}`)] : [],
  );
  if (/(?:^|\/)\.github\/workflows\/[^/]+$/.test(plain)) found.push(...findGithubWorkflowPermissions(path, content));
  if (/(?:^|\/)\.npmrc$/.test(plain) && /_(?:authToken|auth|password)\s*=/.test(content ?? ''))
    found.push(restriction('account_switch', `${path} will contain the credentials of a package registry`));
  for (const [, name] of (content ?? '').matchAll(AUTHORITY_SETTING))
    found.push(restriction('authority_class_expansion', `${path} sets ${name}, which controls Mandate's permissions`));
  if (content !== '' && /(?:^|[/.])pipeline\.(?:ya?ml|json)$/.test(plain)) {
    const why = `${path} defines the actions of a pipeline and their approvers, so a change can allow actions without approval`;
    found.push(restriction('authority_class_expansion', why));
  }
  return found;
}

/** Returns the same text for the different spellings of a path. */
function canonicalPath(path: string): string {
  const parts: string[] = [];
  for (const part of path.trim().replaceAll('\\', '/').toLowerCase().split('/')) {
    if (part === '..' && parts.length > 1) parts.pop();
    else if (part !== '.' && (part !== '' || parts.length === 0)) parts.push(part);
  }
  return parts.join('/');
}

// File extensions of documents and data. A program named policy.ts contains no policy.
const DATA = String.raw`(?:\.(?:md|mdx|txt|rst|adoc|jsonc?|ya?ml|toml|rego|cedar|hcl|csv))`;

const CLIENT_SETTINGS = Object.values(CODING_CLIENTS).flatMap(({ guards }) => guards.files);

const FILES: readonly (readonly [NonDelegable, Pick<RegExp, 'test'>, holds: string])[] = [
  ['constitutional_rewrite', /(?:^|\/)codeowners$/, 'the file defines who must approve changes'],
  [
    'constitutional_rewrite',
    /(?:^|\/)(?:(?:agents|claude|gemini|copilot-instructions)(?:\.local)?\.md|\.(?:cursor|windsurf|cline)rules|\.cursor\/rules(?:\/.*)?)$/,
    'the file defines the permissions of agents',
  ],
  [
    'constitutional_rewrite',
    { test: (path) => CLIENT_SETTINGS.some(([pattern]) => pattern.test(`/${path}`)) },
    'the file defines the permissions of an agent',
  ],
  [
    'constitutional_rewrite',
    new RegExp(
      `(?:^|/)(?:(?:constitution[^/.]*|governance|polic(?:y|ies)(?:[-_][^/.]*)?)${DATA}?|polic(?:y|ies)/.+${DATA})$`,
    ),
    'the file contains policies',
  ],
  [
    'constitutional_rewrite',
    /(?:^|\/)\.github(?:\/\*)?$/,
    'the folder contains the workflows and rules of the repository',
  ],
  [
    'constitutional_rewrite',
    /(?:^|\/)(?:draft-key\.json|mandate\.db(?:-wal|-shm)?)$/,
    "the file is Mandate's own database or signing key",
  ],
  [
    'ruleset_disable',
    /(?:^|\/)(?:\.github\/(?:rulesets(?:\/.+)?|settings\.ya?ml)|branch[-_]protection[^/]*\.(?:json|ya?ml|tf))$/,
    'the file contains the protection rules of branches',
  ],
  [
    'authority_class_expansion',
    /(?:^|\/)(?:\.mandate(?:rc)?(?:\.[a-z]+|\/.+)?|mandate\.config\.[a-z]+|mandate\.(?:ya?ml|json|toml|env))$/,
    'the file sets what Mandate allows',
  ],
  [
    'permission_escalation',
    /^\/etc\/(?:sudoers(?:\.d\/.*)?|passwd|shadow|group|doas\.conf|pam\.d\/.*|ssh\/sshd_config.*)$|(?:^|\/)\.ssh\/authorized_keys2?$/,
    'the file defines who may act as another user',
  ],
  [
    'account_switch',
    /(?:^|\/)(?:\.aws\/(?:credentials|config)|\.git-credentials|\.netrc|\.kube\/config|\.docker\/config\.json|gh\/hosts\.yml|\.git\/(?:modules\/.+\/)?config)$|^(?:~|\/root|\/(?:home|users)\/[^/]+)\/\.gitconfig$/,
    'the file contains the credentials of programs',
  ],
  // Git never runs sample hooks.
  [
    'account_switch',
    /(?:^|\/)\.git\/hooks(?:\/.+(?<!\.sample))?$/,
    'the file is a git hook, which runs with the rights of the git user',
  ],
  ['venture_kill', /^\/dev\/(?:[shv]d|xvd|nvme|mmcblk|r?disk|mapper\/|md)\w+$/, 'the path is a whole disk'],
];

const RIGHT = /^[\w-]+\s*:\s*["']?write(-all)?["']?$|\bpull_request_target\b|^secrets\s*:\s*["']?inherit/;

/** Finds workflows that may write, or that run untrusted code with the repository's rights. */
function findGithubWorkflowPermissions(workflowPath: string, content: string | undefined): readonly Restriction[] {
  if (content === undefined)
    return [
      restriction(
        'permission_escalation',
        `${workflowPath} sets the permissions of a GitHub workflow, and the new content of the file is unknown`,
      ),
    ];
  const rights = content.split('\n').flatMap((line) => {
    const parts = line.replace(/(^|\s)#.*/, '').split(/[{},]/);
    return parts.map((part) => part.trim()).filter((part) => RIGHT.test(part));
  });
  return rights.map((right) => restriction('permission_escalation', `${workflowPath} gains ${right}`));
}

/**
 * Settings that control the permissions of Mandate. Excludes harmless ones, such as the folders for data and caches.
 */
const AUTHORITY_SETTING = /\b(MANDATE_(?!DATA\b|CACHE\b|VECTORS\b|MAX_CACHED_WORKFLOWS\b|URL\b)[A-Z0-9_]+)\s*[=:]/g;
