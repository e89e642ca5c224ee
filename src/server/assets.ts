import { readFileSync } from 'node:fs';
import { CODE_FOLDER } from '../code-folder.ts';
import { foldText } from '../values/search-words.ts';

const FOLDER = new URL('server/assets/', CODE_FOLDER);

// Later files override earlier ones.
const STYLES = [
  'base',
  'controls',
  'frame',
  'lists',
  'results',
  'sign-in',
  'inbox',
  'request',
  'review',
  'plan',
  'plan-table',
  'step-editor',
  'markdown',
  'run',
  'records',
  'stop',
  'agents',
  'overview',
  'rules',
  'live',
];
const SCRIPTS = [
  'match',
  'merge',
  'drafts',
  'forms',
  'page',
  'keys',
  'decide',
  'batch',
  'plan',
  'plan-search',
  'step-editor',
  'comments',
  'steady',
  'live-holds',
  'changes',
  'live',
];

// Latin letters of @fontsource-variable/inter and /jetbrains-mono. A name has its version, so browsers can keep the file.
const FONTS = ['inter-5.3.2.woff2', 'jetbrains-mono-5.3.1.woff2'];

interface Asset {
  readonly type: string;
  readonly content: string | Uint8Array<ArrayBuffer>;
  /** The value of `Cache-Control`. */
  readonly cache: string;
}

/** Files that browsers load, by name. Style sheets and scripts are joined from several source files. */
export const ASSETS: Readonly<Record<string, Asset>> = {
  'style.css': joinFiles(
    'text/css',
    STYLES.map((name) => `${name}.css`),
  ),
  'page.js': joinFiles(
    'text/javascript',
    SCRIPTS.map((name) => `${name}.js`),
    // Searches within a page match like those of the server.
    `const foldText = ${foldText.toString()};\n`,
  ),
  'notifications.js': joinFiles('text/javascript', ['notifications.js']),
  ...Object.fromEntries(FONTS.map((name) => [name, readFont(name)])),
};

/** The SVG symbols that icons refer to. They are part of every page. */
export const ICONS = readAsset('icons.svg');

function joinFiles(type: string, names: readonly string[], start = ''): Asset {
  return {
    type: `${type}; charset=utf-8`,
    content: start + names.map(readAsset).join('\n'),
    cache: 'public, max-age=300',
  };
}

function readFont(name: string): Asset {
  const content = new Uint8Array(readFileSync(new URL(`fonts/${name}`, FOLDER)));
  return { type: 'font/woff2', content, cache: 'public, max-age=31536000, immutable' };
}

function readAsset(name: string): string {
  return readFileSync(new URL(name, FOLDER), 'utf8');
}
