import { replaceHiddenCharacters } from '../../values/joiner.ts';

export type FileFlag = 'test' | 'CI' | 'lock file' | 'hidden characters';

const PATHS: readonly (readonly [FileFlag, RegExp])[] = [
  ['test', /(^|\/)(tests?|specs?|e2e|cypress|testdata|__(tests|snapshots|mocks)__)\//i],
  ['test', /(^|[/._-])(tests?|specs?)\.[^/]+$|(^|\/)test[_-][^/]+$|\.(snap|feature)$/i],
  ['test', /[a-z\d](Tests?|Spec)\.\w+$|\.Tests?\//],
  // These decide which tests run.
  [
    'test',
    /(^|\/)((jest|vitest|playwright|cypress|karma)\.conf[^/]*|\.mocharc[^/]*|conftest\.py|(pytest|tox)\.ini|phpunit\.xml[^/]*)$/,
  ],
  [
    'CI',
    /(^|\/)(\.(github|gitea|forgejo)\/(workflows|actions)|\.(ci|circleci|buildkite|woodpecker|gitlab|teamcity))\//,
  ],
  [
    'CI',
    /(^|\/)(Jenkinsfile[^/]*|\.?(gitlab-ci|travis|drone|woodpecker|cirrus|appveyor|cloudbuild|buildspec|(azure|bitbucket)-pipelines)\.ya?ml)$/,
  ],
  [
    'lock file',
    /\.(lock|lockb|lockfile)$|[.-]lock\.(json|ya?ml|hcl)$|(^|\/)(npm-shrinkwrap\.json|go\.sum|Package\.resolved)$/,
  ],
];

/** Returns why a file needs a closer look: it decides what the checks prove, or what is installed. */
export function flagsOfPath(path: string): FileFlag[] {
  return [...new Set(PATHS.filter(([, pattern]) => pattern.test(path)).map(([flag]) => flag))];
}

// Letters and selectors that have no width, and unusual spaces. The selector after an emoji is harmless.
const INVISIBLE =
  /(?!(?<=\p{Extended_Pictographic})\uFE0F|\uFE0F\u20E3|\p{C})(?:\p{Default_Ignorable_Code_Point}|\u2800|[^\P{Zs} ])/gu;

export function isPlainAscii(line: string): boolean {
  return /^[\t\x20-\x7E]*$/.test(line);
}

/** Replaces the characters that a reader cannot see in a line of code by their codes. Keeps tabs. */
export function revealHidden(line: string): string {
  if (isPlainAscii(line)) return line;
  const code = (character: string): string =>
    character === '\t'
      ? character
      : `<U+${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}>`;
  return replaceHiddenCharacters(line, code).replaceAll(INVISIBLE, code);
}
